import io.bop.vxc.vertx.BopClusterManager;
import io.bop.vxc.vertx.data.FencedLock;
import io.bop.vxc.vertx.data.LockTimeoutException;
import io.vertx.core.Vertx;
import io.vertx.core.spi.cluster.NodeListener;
import java.util.Scanner;

/**
 * Holder NAME OTHER: a Vert.x application that holds the lock NAME. For each line of its input, it checks that lock and
 * the application OTHER, and prints the line with the result. What must never happen is printed as "violation".
 */
public final class Holder implements NodeListener {
    private static final long LOCK_WAIT_MS = 50;

    private final BopClusterManager manager = new BopClusterManager();
    private final Vertx vertx = Vertx.builder().withClusterManager(manager).buildClustered().await();
    private final FencedLock lock;

    private Holder(String name) {
        manager.nodeListener(this);
        lock = (FencedLock) vertx.sharedData().getLock(name).await();
        lock.lost().onSuccess(reason -> System.out.println("violation: the lock is lost: " + reason));
        vertx.eventBus().consumer(name, message -> message.reply(name)).completion().await();
        System.out.println("holding " + lock.fencingToken());
    }

    public static void main(String[] arguments) {
        Holder holder = new Holder(arguments[0]);
        Scanner steps = new Scanner(System.in);
        while (steps.hasNextLine()) {
            String step = steps.nextLine();
            try {
                System.out.println(step + ": " + holder.check(arguments[1]));
            } catch (Exception e) {
                System.out.println(step + ": failed: " + e.getMessage());
            }
        }
    }

    private String check(String other) {
        try {
            vertx.sharedData().getLockWithTimeout(other, LOCK_WAIT_MS).await();
            return "violation: acquired the lock of " + other;
        } catch (LockTimeoutException expected) {
            // The cluster accepts this write only with the lock's current token.
            lock.sharedData().getAsyncMap("fenced").compose(map -> map.put(other, "")).await();
            return "held=" + lock.isHeld() + " token=" + lock.fencingToken() + " nodes=" + manager.getNodes().size()
                    + " reply=" + vertx.eventBus().request(other, "").await().body();
        }
    }

    @Override
    public void nodeAdded(String nodeId) {
        // check() counts the nodes
    }

    @Override
    public void nodeLeft(String nodeId) {
        System.out.println("violation: node " + nodeId + " has left");
    }
}
