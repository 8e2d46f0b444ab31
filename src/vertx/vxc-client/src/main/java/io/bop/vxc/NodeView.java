package io.bop.vxc;

import java.util.Collections;
import java.util.List;

/**
 * The application nodes of a namespace at one Raft log position, as a base for {@linkplain WatchEvent#isDelta deltas}.
 */
public final class NodeView {
    private final List<String> nodeIds;
    private final long index;
    private final long epoch;

    /** @param epoch {@code Long.MAX_VALUE} if the view includes all changes of its index */
    NodeView(List<String> nodeIds, long index, long epoch) {
        this.nodeIds = Collections.unmodifiableList(nodeIds);
        this.index = index;
        this.epoch = epoch;
    }

    /** Returns the node ids in join order. */
    public List<String> nodeIds() {
        return nodeIds;
    }

    /** Whether the view already reflects a node event. Events of later changes can arrive before the view does. */
    public boolean includes(WatchEvent event) {
        return event.index() < index || event.index() == index && event.number() <= epoch;
    }
}
