package io.bop.vxc.vertx.config;

import io.vertx.core.VertxException;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.stream.Stream;

/** The settings of an embedded server. Immutable; instances with the same settings are equal. */
public final class ServerConfig {
    /** The default port of a cluster member. It must be fixed, because the members find each other by host. */
    static final int MEMBER_PORT = 7400;
    /** The key that has the unique id of a {@link PrivateServer}. It is not in the schema. */
    static final String PRIVATE = "private";
    /** The keys that are options of vxcd under the same name, and are omitted unless set. */
    private static final List<String> OPTIONS = Arrays.asList("host", "advertise", "discover", "expect", "tls",
            "secretFile", "requireAuth");
    /** Matches the arguments that can make vxcd a cluster member. */
    private static final String CLUSTER_ARGUMENT = "--(discover|initial-cluster|join|config)(=.*)?";
    /** These make vxcd a cluster member too. */
    private static final List<String> CLUSTER_VARIABLES = Arrays.asList("VERTX_CLUSTER_INITIAL_CLUSTER",
            "VERTX_CLUSTER_JOIN");
    private static final String PREFIX = Variables.PREFIX;

    private final JsonObject json = new JsonObject();
    private final BundledNode bundled; // null: the program is binary()

    /**
     * @param binary a path, or a name to look up in {@code PATH}
     * @param directory the data directory, or {@code null} for a temporary one
     * @param port the port, or 0 for any free port
     * @param arguments additional arguments for vxcd
     * @hidden
     */
    public ServerConfig(String binary, String directory, int port, List<String> arguments) {
        this(new JsonObject().put("binary", Objects.requireNonNull(binary, "binary")).put("directory", directory)
                .put("port", port).put("arguments", new JsonArray(new ArrayList<>(arguments))), null);
    }

    /** @param available the artifact io.bop:vxc-node, or {@code null} */
    ServerConfig(JsonObject given, BundledNode available) {
        bundled = given.containsKey("binary") ? null : available;
        boolean member = given.getValue("discover") != null;
        if (bundled == null) {
            json.put("binary", given.getString("binary", "vxcd"));
        }
        // No key stands for the user's default directory, and null for a temporary one.
        if (given.containsKey("directory")) {
            json.put("directory", given.getString("directory"));
        }
        int port = given.getInteger("port", 0);
        json.put("port", port == 0 && member ? MEMBER_PORT : port);
        json.put("arguments", given.getJsonArray("arguments", new JsonArray()).copy());
        for (String key : OPTIONS) {
            copy(given, key);
        }
        copy(given, "unpackDirectory");
        copy(given, "standalone");
        copy(given, PRIVATE);
        if (given.getBoolean("portable", false)) {
            json.put("portable", true);
        }
    }

    private void copy(JsonObject given, String key) {
        Object value = given.getValue(key);
        if (value instanceof JsonArray) {
            value = String.join(",", VxcConfig.strings((JsonArray) value));
        }
        if (value != null) {
            json.put(key, value);
        }
    }

    /** The keys that a variable can set. */
    static List<String> keysWithVariables() {
        List<String> keys = new ArrayList<>(Arrays.asList("directory", "port", "standalone", "portable"));
        keys.addAll(OPTIONS);
        return keys;
    }

    static String variableOf(String key) {
        return PREFIX + optionOf(key).replace('-', '_').toUpperCase(Locale.ROOT);
    }

    private static String optionOf(String key) {
        return key.equals("directory") ? "data" : key.replaceAll("[A-Z]", "-$0").toLowerCase(Locale.ROOT);
    }

    JsonObject toJson() {
        return json.copy();
    }

    /** Returns the program's path or name, which is "vxcd" for the bundled one. */
    public String binary() {
        return json.getString("binary", "vxcd");
    }

    /** Returns the configured data directory, or {@code null} for a temporary one or the user's default. */
    public String directory() {
        return json.getString("directory");
    }

    public int port() {
        return json.getInteger("port");
    }

    public List<String> arguments() {
        return Collections.unmodifiableList(VxcConfig.strings(json.getJsonArray("arguments")));
    }

    BundledNode bundled() {
        return bundled;
    }

    /** Whether the bundled node runs in a child JVM, by choice or because there is no native one for the platform. */
    boolean isPortable() {
        return json.containsKey("portable") || bundled != null && !bundled.hasNativeProgram();
    }

    String unpackDirectory() {
        return json.getString("unpackDirectory");
    }

    boolean isTemporary() {
        return json.containsKey("directory") && directory() == null;
    }

    /** Returns whether {@code discover} makes the server a cluster member. */
    public boolean isMember() {
        return discover() != null;
    }

    boolean isStandalone() {
        return json.getBoolean("standalone", false);
    }

    /**
     * Returns whether the bundled server runs alone although no setting asks for that or for a temporary server.
     *
     * @hidden
     */
    public boolean isStandaloneByDefault() {
        return bundled != null && !isMember() && !isStandalone() && !isTemporary()
                && arguments().stream().noneMatch(argument -> argument.matches(CLUSTER_ARGUMENT));
    }

    /**
     * Fails if a deployed application would run alone only by default. It reads local files.
     *
     * @param eventBusHost the host that the event bus advertises, or {@code null} if it is not known yet
     * @throws VertxException with the evidence and the remedy
     * @hidden
     */
    public void checkDeployment(String eventBusHost) {
        if (!isStandaloneByDefault()
                || CLUSTER_VARIABLES.stream().map(System::getenv).anyMatch(text -> text != null && !text.isEmpty())) {
            return;
        }
        String evidence = new RuntimeEnvironment(System::getenv, System::getProperty).deployment(eventBusHost);
        if (evidence != null) {
            throw new VertxException("cannot join the cluster: none is configured, and this application is deployed ("
                    + evidence + "). With a vxcd of its own, each replica would hold every lock. Set endpoints"
                    + " (VERTX_CLUSTER_ENDPOINTS) to use separate servers, or server.discover (VERTX_CLUSTER_DISCOVER)"
                    + " to form a cluster. For a single instance, set server.standalone (VERTX_CLUSTER_STANDALONE) to"
                    + " true; see docs/developers/embedded-server.md", true);
        }
    }

    String discover() {
        return json.getString("discover");
    }

    String host() {
        return json.getString("host");
    }

    String advertise() {
        return json.getString("advertise");
    }

    /** The flags of vxcd for the keys that are set, other than the directory and the port. */
    List<String> options() {
        List<String> flags = new ArrayList<>();
        for (String key : OPTIONS) {
            if (json.containsKey(key)) {
                flags.add("--" + optionOf(key) + "=" + json.getValue(key));
            }
        }
        return flags;
    }

    /** Returns a key whose option is also in the arguments, or null. The manager always passes the first two. */
    String keyRepeatedInArguments() {
        return Stream.concat(Stream.of("directory", "port"), OPTIONS.stream().filter(json::containsKey))
                .filter(key -> arguments().stream().anyMatch(each -> each.matches("--" + optionOf(key) + "(=.*)?")))
                .findFirst().orElse(null);
    }

    /** Whether the variables of vxcd apply. A standalone {@code server.binary} has always been isolated from them. */
    boolean readsVariables() {
        return !json.containsKey(PRIVATE) && (bundled != null || isMember());
    }

    /** Whether vxcd inherits a variable. Those with a key have become flags, or were overridden. */
    boolean inherits(String variable) {
        return !variable.startsWith(PREFIX) || readsVariables() && !variable.equals(PREFIX + "LOG_FORMAT")
                && !variable.equals(VxcConfig.NEAR_CACHE_VARIABLE) && !variable.equals(VxcConfig.EPHEMERAL_VARIABLE)
                && keysWithVariables().stream().map(ServerConfig::variableOf).noneMatch(variable::equals);
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof ServerConfig && toString().equals(other.toString());
    }

    @Override
    public int hashCode() {
        return toString().hashCode();
    }

    @Override
    public String toString() {
        return json.encode();
    }
}
