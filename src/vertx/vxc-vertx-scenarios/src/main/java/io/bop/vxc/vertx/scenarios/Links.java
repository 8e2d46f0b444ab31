package io.bop.vxc.vertx.scenarios;

import io.bop.vxc.testing.Proxy;
import io.bop.vxc.testing.Vxcd;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/** An application's own network to each server, which a test can partition. */
final class Links implements AutoCloseable {
    private final List<Proxy> proxies = new ArrayList<>();

    Links(Vxcd... servers) {
        for (Vxcd server : servers) {
            proxies.add(new Proxy(0, server.endpoint(), Proxy.Cut.NEVER));
        }
    }

    JsonObject config() {
        return Scenario.config(proxies.stream().map(Proxy::endpoint).collect(Collectors.joining(",")))
                .put("onlyGivenEndpoints", true);
    }

    void partition(boolean silent) {
        proxies.forEach(silent ? Proxy::cutSilently : Proxy::cutLoudly);
    }

    void heal() {
        proxies.forEach(Proxy::heal);
    }

    @Override
    public void close() {
        proxies.forEach(Proxy::close);
    }
}
