package io.bop.vxc;

import java.util.concurrent.CompletionStage;

/** A subscription to changes. It lasts until {@link #close} or until the session closes or expires. Thread-safe. */
public final class Watch {
    private final VxcClient client;
    private final long id;

    Watch(VxcClient client, long id) {
        this.client = client;
        this.id = id;
    }

    long id() {
        return id;
    }

    /** Cancels the watch. No events are delivered after the stage completes. */
    public CompletionStage<Void> close() {
        return client.unwatch(id);
    }
}
