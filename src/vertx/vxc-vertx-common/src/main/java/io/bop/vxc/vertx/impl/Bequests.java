package io.bop.vxc.vertx.impl;

import io.vertx.core.DeploymentOptions;
import io.vertx.core.json.JsonObject;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/** What outlives stopped HA verticles and their descendants, until their next copies take it over. Thread-safe. */
final class Bequests {
    private final Map<Object, Set<Bequest>> byKey = new HashMap<>();

    /** Something that a verticle is opening on the current thread. */
    static final class Bequest {
        private final Object key;
        private final Object thing;
        private final String verticleName;
        private final boolean ha;
        private final JsonObject config;
        private final List<StackTraceElement> calls; // of the application, innermost first

        Bequest(Object key, Object thing, Deployment deployment) {
            DeploymentOptions options = deployment.options();
            this.key = key;
            this.thing = thing;
            verticleName = deployment.verticleName();
            ha = options.isHa();
            config = options.getConfig();
            calls = Arrays.stream(new Throwable().getStackTrace())
                    .filter(call -> !call.getClassName().matches("io[.]bop[.]vxc[.]vertx[.](impl|node|data)[.].*"))
                    .collect(Collectors.toList());
        }

        private boolean hasConfigOf(Bequest other) {
            return Objects.equals(config, other.config);
        }

        private int commonCalls(Bequest other) {
            int count = 0;
            while (count < Math.min(calls.size(), other.calls.size())
                    && calls.get(count).equals(other.calls.get(count))) {
                count++;
            }
            return count;
        }
    }

    synchronized void add(Bequest bequest) {
        byKey.computeIfAbsent(bequest.key, none -> new LinkedHashSet<>()).add(bequest);
    }

    synchronized void remove(Bequest bequest) {
        byKey.computeIfPresent(bequest.key, (same, all) -> all.remove(bequest) && all.isEmpty() ? null : all);
    }

    synchronized boolean contains(Object key) {
        return byKey.containsKey(key);
    }

    /**
     * Removes and returns the thing that is most like the wanted one, or {@code null}. An HA verticle restarts with the
     * same configuration. That of a descendant may differ, for example by a generated id, so an equal one is only
     * preferred. The calls distinguish things that one helper method has opened for different purposes.
     */
    synchronized Object take(Bequest wanted) {
        Optional<Bequest> found = byKey.getOrDefault(wanted.key, Collections.emptySet()).stream()
                .filter(each -> each.verticleName.equals(wanted.verticleName) && each.ha == wanted.ha
                        && (!each.ha || each.hasConfigOf(wanted)))
                .max(Comparator.comparing(wanted::hasConfigOf).thenComparingInt(wanted::commonCalls));
        found.ifPresent(this::remove);
        return found.map(each -> each.thing).orElse(null);
    }
}
