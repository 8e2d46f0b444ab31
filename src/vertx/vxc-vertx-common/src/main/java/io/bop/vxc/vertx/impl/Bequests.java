package io.bop.vxc.vertx.impl;

import io.vertx.core.DeploymentOptions;
import io.vertx.core.json.JsonObject;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * What outlives its verticle until a later copy of that verticle opens the same thing. The copy may start after the
 * undeployment, and then takes the thing over, or before it. Thread-safe.
 */
final class Bequests {
    private final Map<Object, Set<Bequest>> byKey = new HashMap<>();

    /** Something that a verticle is opening on the current thread. */
    static final class Bequest {
        private final Object key;
        private final Class<?> handler;
        private final Object thing;
        private final String deploymentId;
        private final String verticleName;
        private final boolean ha;
        private final JsonObject config;
        private final List<StackTraceElement> calls; // of the application, innermost first
        // The following are guarded by the Bequests.
        private boolean offered; // its verticle has been undeployed
        private Bequest successor; // the latest one that a copy opened while this verticle was running; or null

        Bequest(Object key, Class<?> handler, Object thing, Deployment deployment) {
            DeploymentOptions options = deployment.options();
            this.key = key;
            this.handler = handler;
            this.thing = thing;
            deploymentId = deployment.id();
            verticleName = stableName(deployment.verticleName());
            ha = options.isHa();
            config = options.getConfig();
            calls = Arrays.stream(new Throwable().getStackTrace())
                    .filter(call -> !call.getClassName().matches("io[.]bop[.]vxc[.]vertx[.](impl|node|data)[.].*"))
                    .collect(Collectors.toList());
        }

        /** The class of a lambda gets another suffix in each class loader. */
        private static String stableName(String className) {
            return className.replaceFirst("[$][$]Lambda.*", "");
        }

        /**
         * An HA verticle restarts with the same configuration. Any other may get a new one, and may be redeployed in a
         * new class loader.
         */
        private boolean mayReplace(Bequest former) {
            boolean reloaded = handler.getClassLoader() != former.handler.getClassLoader()
                    && stableName(handler.getName()).equals(stableName(former.handler.getName()));
            return (handler == former.handler || reloaded) && !deploymentId.equals(former.deploymentId)
                    && verticleName.equals(former.verticleName) && ha == former.ha && (!ha || hasConfigOf(former));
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

    /**
     * Records a new thing. Returns the one of an undeployed verticle that is most like it, or {@code null}. The calls
     * distinguish things that one helper method has opened for different purposes.
     */
    synchronized Object add(Bequest opened) {
        Set<Bequest> all = byKey.computeIfAbsent(opened.key, none -> new LinkedHashSet<>());
        List<Bequest> formers = all.stream().filter(opened::mayReplace).collect(Collectors.toList());
        all.add(opened);
        Comparator<Bequest> likeness = Comparator.comparing(opened::hasConfigOf).thenComparingInt(opened::commonCalls);
        Optional<Bequest> inherited = formers.stream().filter(each -> each.offered).max(likeness);
        inherited.ifPresent(all::remove);
        formers.removeIf(each -> each.offered);
        formers.stream().max(likeness).ifPresent(best -> formers.stream()
                .filter(each -> likeness.compare(each, best) == 0).forEach(each -> each.successor = opened));
        return inherited.map(each -> each.thing).orElse(null);
    }

    /**
     * The verticle has been undeployed. Returns false if a running copy has replaced the thing.
     *
     * @param restarts whether the manager has stopped it, in which case the running copies are not its successors
     */
    synchronized boolean offer(Bequest bequest, boolean restarts) {
        bequest.offered = restarts || bequest.successor == null || !contains(bequest.successor);
        bequest.successor = null;
        return bequest.offered;
    }

    private boolean contains(Bequest bequest) {
        return byKey.containsKey(bequest.key) && byKey.get(bequest.key).contains(bequest);
    }

    synchronized void remove(Bequest bequest) {
        byKey.computeIfPresent(bequest.key, (same, all) -> all.remove(bequest) && all.isEmpty() ? null : all);
    }
}
