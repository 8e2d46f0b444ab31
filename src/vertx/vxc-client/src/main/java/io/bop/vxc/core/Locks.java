package io.bop.vxc.core;

import io.bop.vxc.wire.Kind;
import io.bop.vxc.wire.Message;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** The locks that the session holds, as far as this client acquired them. */
final class Locks {
    static final class Held {
        final byte[] name;
        final long token;
        final long sequence; // of the acquire

        Held(byte[] name, long token, long sequence) {
            this.name = name;
            this.token = token;
            this.sequence = sequence;
        }
    }

    private final Map<Long, Held> byToken = new LinkedHashMap<>();
    private final Map<Long, Held> bySequence = new HashMap<>();
    private final Set<Long> usable = ConcurrentHashMap.newKeySet(); // the tokens that no submitted call can release

    void granted(Held lock, boolean isUsable) {
        byToken.put(lock.token, lock);
        bySequence.put(lock.sequence, lock);
        if (isUsable) {
            usable.add(lock.token);
        }
    }

    /** Thread-safe. Once false for a granted lock, it stays false. */
    boolean isUsable(long token) {
        return usable.contains(token);
    }

    boolean hasUsable() {
        return !usable.isEmpty();
    }

    void disable(long token) {
        usable.remove(token);
    }

    void disableAll() {
        usable.clear();
    }

    /** Returns the tokens of the locks that a call releases explicitly. */
    List<Long> releasedBy(Call call) {
        if (call.kind != Kind.LOCK_RELEASE && call.kind != Kind.LOCK_CANCEL) {
            return Collections.emptyList();
        }
        Message request = call.request();
        if (call.kind == Kind.LOCK_CANCEL) {
            Held held = bySequence.get(request.number("acquire_sequence"));
            return held == null ? Collections.emptyList() : Collections.singletonList(held.token);
        }
        return request.number("token") != 0 ? Collections.singletonList(request.number("token"))
                : tokens(held -> Arrays.equals(held.name, request.bytes("lock")));
    }

    private List<Long> tokens(Predicate<Held> filter) {
        return byToken.values().stream().filter(filter).map(held -> held.token).collect(Collectors.toList());
    }

    boolean isEmpty() {
        return byToken.isEmpty();
    }

    /** Takes it off; {@code null} when it is not held under this token. */
    Held take(long token) {
        disable(token);
        Held lock = byToken.remove(token);
        if (lock != null) {
            bySequence.remove(lock.sequence);
        }
        return lock;
    }

    /** Takes all off. */
    Held[] takeAll() {
        Held[] all = byToken.values().toArray(new Held[0]);
        disableAll();
        byToken.clear();
        bySequence.clear();
        return all;
    }
}
