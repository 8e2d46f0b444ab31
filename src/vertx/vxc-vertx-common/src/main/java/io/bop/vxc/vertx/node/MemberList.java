package io.bop.vxc.vertx.node;

import java.util.AbstractList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.RandomAccess;

/**
 * The members in join order. A change and a snapshot take amortized constant time; a snapshot is built only when it is
 * read. Not thread-safe, but snapshots are.
 */
final class MemberList {
    private static final int CAPACITY_MIN = 16;

    private static final class Member {
        final String id;
        volatile long leftAt = Long.MAX_VALUE; // the value of departures after it left

        Member(String id) {
            this.id = id;
        }
    }

    private final Map<String, Member> present = new HashMap<>();
    private Member[] log = new Member[CAPACITY_MIN]; // append-only, because snapshots share it
    private int length;
    private long departures;

    boolean contains(Object id) {
        return present.containsKey(id);
    }

    /** Returns whether the node was absent. */
    boolean add(String id) {
        if (contains(id)) {
            return false;
        }
        if (length == log.length) {
            Member[] kept = Arrays.stream(log).filter(each -> each.leftAt > departures).toArray(Member[]::new);
            length = kept.length;
            log = Arrays.copyOf(kept, Math.max(CAPACITY_MIN, 2 * length));
        }
        Member member = new Member(id);
        log[length++] = member;
        present.put(id, member);
        return true;
    }

    /** Returns whether the node was present. */
    boolean remove(String id) {
        Member member = present.remove(id);
        if (member != null) {
            member.leftAt = ++departures;
        }
        return member != null;
    }

    /** Immutable. */
    List<String> snapshot() {
        return new Snapshot(log, length, departures, present.size());
    }

    private static final class Snapshot extends AbstractList<String> implements RandomAccess {
        private final Member[] log;
        private final int length;
        private final long departures;
        private final int size;
        private volatile String[] ids;

        Snapshot(Member[] log, int length, long departures, int size) {
            this.log = log;
            this.length = length;
            this.departures = departures;
            this.size = size;
        }

        @Override
        public String get(int index) {
            if (ids == null) {
                ids = Arrays.stream(log, 0, length).filter(each -> each.leftAt > departures).map(each -> each.id)
                        .toArray(String[]::new);
            }
            return ids[index];
        }

        @Override
        public int size() {
            return size;
        }
    }
}
