package io.bop.vxc.vertx.config;

import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * Decides from the configuration alone whether a manager starts a vxcd. An application that was meant for an existing
 * cluster must never get a node of its own: it would run alone and hold every lock.
 */
final class ServerChoice {
    /** The settings of the vxcd to start; null if there is none. */
    final ServerConfig server;
    /** The variables that contributed to the server's settings. */
    final List<String> sources = new ArrayList<>();
    /** For an application that reaches no server: how to get the bundled one, or why it has not. */
    final String advice;

    /**
     * @param files the {@code server} object of the configuration files, or null
     * @param given that of the system properties and the application, or null
     * @param disabled whether {@code server} was explicitly set to null
     * @param empty whether a source set {@code server} to an empty object
     * @param endpointsSource the source that set {@code endpoints}, or null
     * @param connectionKey a setting that only makes sense for an existing server, or null
     */
    ServerChoice(JsonObject files, JsonObject given, boolean disabled, boolean empty, String endpointsSource,
            String connectionKey, UnaryOperator<String> environment) {
        BundledNode bundled = BundledNode.find();
        boolean requested = files != null || given != null;
        boolean discovers = variable("discover", environment) != null;
        // An empty object asks for a throwaway server. Forcing the portable node must not make it persistent.
        boolean throwaway = requested && empty && !discovers
                && merge(files, given).fieldNames().stream().allMatch("portable"::equals);
        JsonObject lowest = throwaway ? merge(files).putNull("directory") : files;
        ServerConfig wanted = new ServerConfig(merge(lowest, given), bundled);
        String obstacle = disabled ? "\"server\" is null"
                : endpointsSource != null ? "\"endpoints\" is set in " + endpointsSource
                : connectionKey != null && !requested && !discovers ? "\"" + connectionKey + "\" is set, which refers"
                        + " to an existing server"
                : null;
        boolean starts = obstacle == null && (wanted.bundled() != null || requested);
        if (starts && (wanted.readsVariables() || discovers)) {
            wanted = new ServerConfig(merge(lowest, variables(environment), given), bundled);
        }
        server = starts ? wanted : null;
        advice = bundled != null ? "the bundled vxcd is not started because " + obstacle
                : requested ? "no vxcd is started because " + obstacle
                : "with the dependency io.bop:vxc-vertx5-embedded or vxc-vertx4-embedded and no endpoints, the"
                        + " application starts its own vxcd";
        if (starts) {
            check(merge(files, given).containsKey("binary"));
        } else if (discovers && obstacle == null) {
            throw ConfigException.ofSource(Variables.SOURCE + ServerConfig.variableOf("discover"), "has no effect,"
                    + " because io.bop:vxc-node is not on the class path; add the dependency"
                    + " io.bop:vxc-vertx5-embedded or vxc-vertx4-embedded, or set server.binary or endpoints", null);
        }
    }

    private void check(boolean hasBinary) {
        if (server.isPortable() && server.bundled() == null) {
            throw ConfigException.ofKey("the configuration", "server.portable", hasBinary
                    ? "server.binary names another program; set only one of them"
                    : "the portable vxcd is in io.bop:vxc-node, which is not on the class path; add the dependency"
                            + " io.bop:vxc-vertx5-embedded or vxc-vertx4-embedded");
        }
        if (server.bundled() == null && server.unpackDirectory() != null) {
            throw ConfigException.ofKey("the configuration", "server.unpackDirectory", "it has no effect, because the"
                    + " bundled vxcd is not used; remove it");
        }
        rejectTilde("server.directory", server.directory());
        rejectTilde("server.unpackDirectory", server.unpackDirectory());
        String repeated = server.keyRepeatedInArguments();
        if (repeated != null) {
            throw ConfigException.ofKey("the configuration", "server.arguments", "it repeats the option of server."
                    + repeated + "; set only that key");
        }
        if (server.isMember() && server.isStandalone()) {
            throw ConfigException.ofKey("the configuration", "server.standalone", "server.discover makes vxcd a cluster"
                    + " member; set only one of them");
        }
        if (server.isMember() && server.isTemporary()) {
            throw ConfigException.ofKey("the configuration", "server.directory", "a cluster member needs a persistent"
                    + " directory, not null");
        }
    }

    private static void rejectTilde(String key, String path) {
        if (path != null && path.startsWith("~")) {
            throw ConfigException.ofKey("the configuration", key, "only a shell expands ~; specify an absolute path,"
                    + " or ./" + path + " for a directory of that name in the working directory");
        }
    }

    private JsonObject variables(UnaryOperator<String> environment) {
        JsonObject all = new JsonObject();
        for (String key : ServerConfig.keysWithVariables()) {
            String text = variable(key, environment);
            if (text != null) {
                String source = Variables.SOURCE + ServerConfig.variableOf(key);
                all.mergeIn(Schema.parse(source, "server." + key, text).getJsonObject("server"));
                sources.add(source);
            }
        }
        return all;
    }

    /** A Kubernetes service named vertx-cluster sets VERTX_CLUSTER_PORT=tcp://… in every container. */
    private static String variable(String key, UnaryOperator<String> environment) {
        String text = environment.apply(ServerConfig.variableOf(key));
        return text == null || text.isEmpty() || key.equals("port") && text.startsWith("tcp://") ? null : text;
    }

    /** Later layers take precedence; null ones are skipped. */
    private static JsonObject merge(JsonObject... layers) {
        JsonObject merged = new JsonObject();
        Stream.of(layers).filter(layer -> layer != null).forEach(merged::mergeIn);
        return merged;
    }
}
