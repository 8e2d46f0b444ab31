package io.bop.vxc.vertx.data;

import io.bop.vxc.WatchEvent;
import io.bop.vxc.vertx.node.ClusterNode;
import io.vertx.core.Handler;
import java.util.function.Consumer;

/** The {@link SharedWatch} of a {@link SharedMap}. Thread-safe. */
public final class MapWatch extends SharedWatch {
    MapWatch(ClusterNode node, Consumer<WatchEvent> handler) {
        super(node, handler);
    }

    @Override
    public MapWatch exceptionHandler(Handler<Throwable> receiver) {
        super.exceptionHandler(receiver);
        return this;
    }
}
