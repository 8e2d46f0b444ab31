package example;

import io.bop.vxc.HeldLock;
import io.bop.vxc.VxcClient;
import io.bop.vxc.VxcOptions;

/** Acquires a cluster-wide lock with a fencing token. */
public final class Locks {
    private Locks() {
    }

    public static void main(String[] arguments) {
        try (VxcClient client = VxcClient.create(new VxcOptions(arguments[0]))) {
            client.openSession(20_000);
            client.lock("deploy").acquire(10_000).thenCompose(granted -> {
                HeldLock lock = granted.orElseThrow(() -> new IllegalStateException("another deployment is running"));
                lock.lost().thenAccept(reason -> System.out.println("stop: " + reason));
                System.out.println("deploying under token " + lock.token());
                return lock.release();
            }).toCompletableFuture().join();
        }
    }
}
