package io.bop.vxc.vertx.node;

import io.bop.vxc.vertx.config.ServerConfig;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.regex.Pattern;

/** Warns, at most once, that the embedded server does not suit the application's deployment. Thread-safe. */
final class ServerWarning {
    /** These make vxcd a cluster member without server.discover. */
    private static final List<String> CLUSTER_VARIABLES = Arrays.asList("VERTX_CLUSTER_INITIAL_CLUSTER",
            "VERTX_CLUSTER_JOIN");
    /** What an application still has if only its dependency on another cluster manager was replaced. */
    private static final List<String> FORMER_SETTINGS = Arrays.asList("cluster.xml", "infinispan.xml", "ignite.json",
            "ignite.xml", "zookeeper.json", "vertx.hazelcast.config", "vertx.infinispan.config", "vertx.jgroups.config",
            "vertx.zookeeper.config");
    /** Names are not resolved: a machine's name is meant for others, even if /etc/hosts maps it to loopback. */
    private static final Pattern LOOPBACK = Pattern.compile(
            "(?i)(.+[.]|ip6-)?localhost([.]localdomain)?[.]?|127[.][0-9.]+|\\[?[0:]+:0*1(%\\w+)?]?");

    private final ServerConfig server;
    private final Container container;
    private final Consumer<String> log;
    private final AtomicReference<String> text = new AtomicReference<>();

    /** @param server null if the application has no embedded server */
    ServerWarning(ServerConfig server, Container container, Consumer<String> log) {
        this.server = server;
        this.container = container;
        this.log = log;
    }

    /** Reads local files. */
    void serverStarted(Path data) {
        String evidence = isAloneByDefault() ? container.evidence() : null;
        if (evidence != null) {
            warnAlone("in a container (" + evidence + ")");
        }
        for (String name : FORMER_SETTINGS) {
            if (isAloneByDefault()
                    && (System.getProperty(name) != null || ServerWarning.class.getResource("/" + name) != null)) {
                warnAlone("and ignores " + name + ", which configures another cluster manager");
            }
        }
        String storage = server.isMember() ? container.temporaryStorage(data) : null;
        if (storage != null) {
            warn("the data directory of this cluster member, " + data + ", is " + storage + ", so replacing the"
                    + " container loses the member. Mount a persistent volume, and set server.directory"
                    + " (VERTX_CLUSTER_DATA) to a subdirectory of it");
        }
    }

    void eventBusAdvertised(String host) {
        if (isAloneByDefault() && !LOOPBACK.matcher(host).matches()) {
            warnAlone("although its event bus advertises " + host + " to other machines");
        }
    }

    /** Returns the warning with its remedy, or null. */
    String text() {
        return text.get();
    }

    private boolean isAloneByDefault() {
        return server != null && server.isStandaloneByDefault()
                && CLUSTER_VARIABLES.stream().noneMatch(container::isSet);
    }

    private void warnAlone(String circumstance) {
        warn("this application runs a standalone vxcd " + circumstance + ": replicas do not see each other, and each"
                + " one holds every lock. Set endpoints (VERTX_CLUSTER_ENDPOINTS) to use separate servers, or"
                + " server.discover (VERTX_CLUSTER_DISCOVER) to form a cluster; see docs/developers/embedded-server.md."
                + " For a single instance, set server.standalone (VERTX_CLUSTER_STANDALONE) to true");
    }

    private void warn(String warning) {
        if (text.compareAndSet(null, warning)) {
            log.accept(warning);
        }
    }
}
