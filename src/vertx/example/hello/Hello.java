import io.bop.vxc.vertx.BopClusterManager;
import io.vertx.core.Vertx;
import io.vertx.core.shareddata.Counter;

public class Hello {
    public static void main(String[] args) {
        Vertx vertx = Vertx.builder().withClusterManager(new BopClusterManager()).buildClustered().await();
        try {
            Counter runs = vertx.sharedData().getCounter("runs").await();
            System.out.println("Hello, run " + runs.incrementAndGet().await());
        } finally {
            vertx.close().await();
        }
    }
}
