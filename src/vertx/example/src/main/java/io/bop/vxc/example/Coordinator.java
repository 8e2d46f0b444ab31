package io.bop.vxc.example;

import io.bop.vxc.vertx.node.Leadership;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import java.util.function.Consumer;

/** The singleton verticle, which runs on one instance at a time. A real one would schedule jobs, for example. */
public final class Coordinator extends VerticleBase {
    static final String ELECTION = "leader";

    private final Leadership leadership;
    private final Consumer<String> out;

    Coordinator(Leadership leadership, Consumer<String> out) {
        this.leadership = leadership;
        this.out = out;
    }

    @Override
    public Future<?> start() {
        out.accept("this node is the leader, fencing token " + leadership.fencingToken());
        return Future.succeededFuture();
    }

    @Override
    public Future<?> stop() {
        out.accept("no longer the leader");
        return Future.succeededFuture();
    }
}
