package io.bop.vxc.example.quarkus;

import io.quarkus.runtime.Quarkus;
import io.quarkus.runtime.QuarkusApplication;
import io.quarkus.runtime.annotations.QuarkusMain;
import io.vertx.core.Vertx;
import jakarta.inject.Inject;
import java.util.concurrent.TimeUnit;

/**
 * Sends a request to any instance, prints the reply and keeps running. With {@code --once}, it sends as many requests
 * as there are instances and exits.
 */
@QuarkusMain
public class Main implements QuarkusApplication {
    private static final long ANSWER_SECONDS_MAX = 20;

    @Inject
    Vertx vertx;

    @Override
    public int run(String... arguments) throws Exception {
        boolean once = arguments.length == 1 && arguments[0].equals("--once");
        long calls = vertx.sharedData().getCounter("quarkus-instances").toCompletionStage().toCompletableFuture()
                .get(ANSWER_SECONDS_MAX, TimeUnit.SECONDS).incrementAndGet().toCompletionStage().toCompletableFuture()
                .get(ANSWER_SECONDS_MAX, TimeUnit.SECONDS);
        System.out.println("started as number " + calls + (vertx.isClustered() ? " of the cluster"
                : ", not clustered"));
        for (int i = 0; i < (once ? 2 : 1); i++) {
            System.out.println(vertx.eventBus().<String>request("greeter", "number " + calls).toCompletionStage()
                    .toCompletableFuture().get(ANSWER_SECONDS_MAX, TimeUnit.SECONDS).body());
        }
        if (!once) {
            Quarkus.waitForExit();
        }
        return 0;
    }
}
