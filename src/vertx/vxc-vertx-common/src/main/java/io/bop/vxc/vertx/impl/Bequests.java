package io.bop.vxc.vertx.impl;

import io.vertx.core.DeploymentOptions;
import io.vertx.core.json.JsonObject;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/** What outlives stopped HA verticles and their descendants, until their next copies take it over. Thread-safe. */
final class Bequests {
    private final Map<Object, Set<Bequest>> byKey = new HashMap<>();

    private static final class Bequest {
        final String verticleName;
        final boolean ha;
        final JsonObject config;
        final Object thing;

        Bequest(Deployment deployment, Object thing) {
            DeploymentOptions options = deployment.options();
            verticleName = deployment.verticleName();
            ha = options.isHa();
            config = options.getConfig();
            this.thing = thing;
        }
    }

    /** Returns a task that removes it. */
    synchronized Runnable add(Object key, Deployment from, Object thing) {
        Bequest bequest = new Bequest(from, thing);
        byKey.computeIfAbsent(key, none -> new LinkedHashSet<>()).add(bequest);
        return () -> remove(key, bequest);
    }

    synchronized boolean contains(Object key) {
        return byKey.containsKey(key);
    }

    /**
     * An HA verticle restarts with the same configuration. That of a descendant may differ, for example by a generated
     * id, so an equal one is only preferred.
     */
    synchronized Object take(Object key, Deployment heir) {
        Bequest wanted = new Bequest(heir, null);
        Bequest found = null;
        for (Bequest each : byKey.getOrDefault(key, Collections.emptySet())) {
            if (each.verticleName.equals(wanted.verticleName) && each.ha == wanted.ha) {
                if (Objects.equals(each.config, wanted.config)) {
                    found = each;
                    break;
                }
                found = found == null && !each.ha ? each : found;
            }
        }
        remove(key, found);
        return found == null ? null : found.thing;
    }

    private synchronized void remove(Object key, Bequest bequest) {
        byKey.computeIfPresent(key, (same, all) -> all.remove(bequest) && all.isEmpty() ? null : all);
    }
}
