package app;

import io.bop.vxc.vertx.BopClusterManager;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.shareddata.Counter;
import java.util.concurrent.CompletionException;

/**
 * App NAME: a clustered application for Vert.x 4.5 and 5. In each round it increments a shared counter, prints the
 * result and publishes its name. It prints every name that it receives. With the name "once" it exits after one round.
 */
public final class App {
    private static final long ROUND_INTERVAL_MS = 200;

    private App() {
    }

    public static void main(String[] arguments) throws InterruptedException {
        String name = arguments[0];
        Vertx vertx = join();
        vertx.eventBus().<String>consumer("names", message -> System.out.println("received " + message.body()));
        Counter counter = await(vertx.sharedData().getCounter("rounds"));
        while (true) {
            try {
                System.out.println("count " + await(counter.incrementAndGet()));
                vertx.eventBus().publish("names", name);
            } catch (CompletionException e) {
                System.out.println("failed: " + e.getCause());
            }
            if (name.equals("once")) {
                await(vertx.close());
                return;
            }
            Thread.sleep(ROUND_INTERVAL_MS);
        }
    }

    private static Vertx join() {
        long startNs = System.nanoTime();
        try {
            BopClusterManager manager = new BopClusterManager();
            Vertx vertx = await(Vertx.builder().withClusterManager(manager).buildClustered());
            System.out.println("joined in " + (System.nanoTime() - startNs) / 1_000_000 + " ms");
            System.out.println("members " + manager.getNodes().size());
            return vertx;
        } catch (CompletionException e) {
            System.out.println("cannot join: " + e.getCause().getMessage());
            System.exit(1);
            throw e;
        }
    }

    private static <T> T await(Future<T> future) {
        return future.toCompletionStage().toCompletableFuture().join();
    }
}
