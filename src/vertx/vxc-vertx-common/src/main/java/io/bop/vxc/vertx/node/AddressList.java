package io.bop.vxc.vertx.node;

import io.bop.vxc.Registration;
import io.bop.vxc.WatchEvent;
import io.vertx.core.spi.cluster.RegistrationInfo;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** A copy of the server's registrations at one address. A delta costs time in proportion to its size. */
final class AddressList {
    /** What a change means for the event bus, which routes to nodes and weights them by their consumers. */
    enum Change { NONE, WEIGHTS, NODES }

    private final String self;
    private Set<RegistrationInfo> entries = new LinkedHashSet<>();
    private Map<String, Integer> countByNode = new HashMap<>(); // without this node

    AddressList(String self) {
        this.self = self;
    }

    int size() {
        return entries.size();
    }

    /** The other nodes that have consumers. */
    Set<String> nodes() {
        return countByNode.keySet();
    }

    Change apply(WatchEvent event) {
        return event.isDelta() ? apply(event.removed(), event.added()) : replace(event.registrations());
    }

    Change apply(List<Registration> removed, List<Registration> added) {
        Change change = Change.NONE;
        for (Registration row : removed) {
            if (entries.remove(info(row))) {
                change = max(change, count(row.nodeId(), -1));
            }
        }
        for (Registration row : added) {
            if (entries.add(info(row))) {
                change = max(change, count(row.nodeId(), 1));
            }
        }
        return change;
    }

    Change replace(List<Registration> rows) {
        AddressList next = new AddressList(self);
        next.apply(new ArrayList<>(), rows);
        return replace(next);
    }

    /** Takes over the contents of the argument, which must not be used afterwards. */
    Change replace(AddressList next) {
        Change change = !nodes().equals(next.nodes()) ? Change.NODES
                : countByNode.equals(next.countByNode) ? Change.NONE : Change.WEIGHTS;
        entries = next.entries;
        countByNode = next.countByNode;
        return change;
    }

    /**
     * The list for the event bus, in the server's order. This node knows its own consumers better than the server does:
     * some are local-only, and the writes of others may still be in flight.
     */
    List<RegistrationInfo> with(Set<RegistrationInfo> own) {
        List<RegistrationInfo> all = new ArrayList<>(entries.size());
        int found = 0;
        for (RegistrationInfo info : entries) {
            if (own.contains(info)) {
                found++;
            } else if (info.nodeId().equals(self)) {
                continue;
            }
            all.add(info);
        }
        if (found < own.size()) {
            own.stream().filter(info -> !entries.contains(info)).forEach(all::add);
        }
        return all;
    }

    private Change count(String node, int step) {
        if (node.equals(self)) {
            return Change.NONE;
        }
        int before = countByNode.size();
        countByNode.merge(node, step, (count, same) -> count + step == 0 ? null : count + step);
        return countByNode.size() == before ? Change.WEIGHTS : Change.NODES;
    }

    private static Change max(Change one, Change other) {
        return one.compareTo(other) > 0 ? one : other;
    }

    private static RegistrationInfo info(Registration row) {
        return new RegistrationInfo(row.nodeId(), row.seq(), false);
    }
}
