package io.bop.vxc;

/**
 * Receives the events of a watch on the client's executor, each once, in Raft log order and in order with responses. If
 * the full registration list of an address changes several times in quick succession, only the last list may be
 * delivered; deltas are never skipped. The events caused by a write are delivered before that write's stage completes.
 * Methods must not block on a stage of the same client.
 */
public interface WatchListener {
    void event(WatchEvent event);

    /**
     * Called when events were missed. Read the data again: the state at this index includes the missed changes, and
     * later events follow.
     */
    default void resync(long index) {
    }

    /** Called when the session is lost, and the watch with it. No further calls follow. */
    default void lost(String reason) {
    }
}
