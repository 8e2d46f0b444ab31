import io.bop.vxc.vertx.BopClusterManager;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import java.util.function.Supplier;

/** Prints the root cause of each way to start with a manager for the wrong Vert.x. */
public final class Mismatched {
    public static void main(String[] arguments) {
        attempt("discovered", () -> Vertx.clusteredVertx(new VertxOptions()));
        attempt("constructed", () -> Vertx.builder().withClusterManager(new BopClusterManager()).buildClustered());
        System.exit(0);
    }

    private static void attempt(String name, Supplier<Future<Vertx>> start) {
        try {
            start.get().toCompletionStage().toCompletableFuture().join();
        } catch (RuntimeException | Error e) {
            e.printStackTrace();
            Throwable cause = e;
            while (cause.getCause() != null) {
                cause = cause.getCause();
            }
            System.out.println(name + ": " + cause.getMessage());
        }
    }
}
