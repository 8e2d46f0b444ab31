package io.bop.vxc.example;

import io.bop.vxc.vertx.BopClusterManager;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.eventbus.Message;
import io.vertx.core.shareddata.Counter;
import java.util.function.Consumer;

/** Once a second, calls the {@link Greeter} of any instance, increments a shared counter and looks up the leader. */
public final class Caller extends VerticleBase {
    private static final long BETWEEN_ROUNDS_MS = 1000;
    private static final DeliveryOptions CALL = new DeliveryOptions().setSendTimeout(10_000);

    private final String node;
    private final Consumer<String> out;
    private Counter calls;

    Caller(String node, Consumer<String> out) {
        this.node = node;
        this.out = out;
    }

    @Override
    public Future<?> start() {
        return vertx.sharedData().getCounter("calls").onSuccess(calls -> this.calls = calls);
    }

    /** Repeats the call until the program exits. */
    void callForEver() {
        round().onComplete(done -> vertx.setTimer(BETWEEN_ROUNDS_MS, timer -> callForEver()));
    }

    /** Makes one call. A failure is printed, and the next round retries. */
    Future<Void> round() {
        return vertx.eventBus().<String>request(Greeter.ADDRESS, node, CALL)
                .map(Message::body)
                .compose(reply -> calls.incrementAndGet()
                        .compose(count -> leader().map(leader -> "call " + count + ": " + reply + "; " + leader)))
                .onSuccess(out::accept)
                .onFailure(failure -> out.accept("call failed: " + failure.getMessage()))
                .mapEmpty();
    }

    private Future<String> leader() {
        return BopClusterManager.of(vertx).election(Coordinator.ELECTION).leader().map(leader -> leader == null
                ? "no leader"
                : "leader " + Main.nameOf(leader.nodeId()) + ", fencing token " + leader.fencingToken());
    }
}
