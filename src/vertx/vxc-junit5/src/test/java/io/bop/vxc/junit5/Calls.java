package io.bop.vxc.junit5;

import io.bop.vxc.testing.Wait;
import io.bop.vxc.vertx.data.FencedLock;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.ReplyException;
import io.vertx.core.shareddata.Counter;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;

/** Blocking calls that work with Vert.x 4 and 5. */
final class Calls {
    /** Settings under which nothing times out on a busy machine, and a wait for a session's timeout fails. */
    static final String PATIENT = "{\"timeoutMs\": " + Wait.HANG_MS + ", \"sessionTimeoutMs\": " + Wait.NEVER_MS
            + ", \"closeGraceMs\": 0}";

    private Calls() {
    }

    static <T> T await(Future<T> future) {
        return Wait.of(future.toCompletionStage());
    }

    static long increment(Vertx vertx) {
        return await(vertx.sharedData().getCounter("counter").compose(Counter::incrementAndGet));
    }

    static FencedLock lock(Vertx vertx, long waitMs) {
        return (FencedLock) await(vertx.sharedData().getLockWithTimeout("lock", waitMs));
    }

    static String request(Vertx vertx, String address) {
        return await(vertx.eventBus().<String>request(address, "")).body();
    }

    /** Adds a consumer that replies with its address, and waits until the sender reaches it. */
    static void echo(Vertx vertx, String address, Vertx sender) {
        vertx.eventBus().consumer(address, message -> message.reply(address));
        Wait.until("the consumer is registered", () -> {
            try {
                return request(sender, address).equals(address);
            } catch (ReplyException e) {
                return false;
            }
        });
    }

    static List<String> ids(TestCluster cluster, int... indexes) {
        return Arrays.stream(indexes).mapToObj(index -> cluster.node(index).id()).collect(Collectors.toList());
    }
}
