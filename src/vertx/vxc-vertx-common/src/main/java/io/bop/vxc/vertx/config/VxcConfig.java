package io.bop.vxc.vertx.config;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bop.vxc.VxcOptions;
import io.bop.vxc.core.Endpoint;
import io.bop.vxc.net.Resolver;
import io.bop.vxc.vertx.data.AllowList;
import io.bop.vxc.vertx.data.Values;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.URL;
import java.net.URLConnection;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.nio.file.Paths;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;

/**
 * The configuration of a cluster manager. Immutable.
 *
 * <p>Each source overrides the earlier ones key by key, including within nested objects. Arrays are replaced whole.
 * <ol>
 * <li>the defaults, in {@code io/bop/vxc/vertx/config/vxc-default.json} in this jar
 * <li>{@code vxc.json} on the class path
 * <li>the file named by the system property {@code vxc.config}: a path, or {@code classpath:name}
 * <li>the environment variables {@code VERTX_CLUSTER_ENDPOINTS}, {@code VERTX_CLUSTER_CLIENT_TLS},
 *     {@code VERTX_CLUSTER_TLS_NAME}, {@code VERTX_CLUSTER_TOKEN_FILE}, {@code VERTX_CLUSTER_NAMESPACE},
 *     {@code VERTX_CLUSTER_NEAR_CACHE}, {@code VERTX_CLUSTER_EPHEMERAL}, and, for the bundled vxcd or a cluster member,
 *     the variables of vxcd, such as {@code VERTX_CLUSTER_DATA}
 * <li>the system properties {@code vxc.KEY}, such as {@code vxc.endpoints} and {@code vxc.server.discover}
 * <li>the JsonObject that the application passes
 * </ol>
 * A setting that is unknown, invalid, repeated or without effect throws a {@link ConfigException}. An empty variable or
 * property counts as unset, except that an empty property for a credential, such as {@code vxc.tls} or
 * {@code vxc.token}, is an error.
 *
 * <p>With io.bop:vxc-node on the class path, the manager starts the vxcd in that artifact unless a source sets {@code
 * endpoints} or sets {@code server} to null. Credentials or {@code onlyGivenEndpoints} without {@code server} also
 * prevent it. {@code endpoints} also takes precedence over {@code server.binary}.
 *
 * <table>
 * <caption>Keys</caption>
 * <tr><th>key</th><th>default</th><th>meaning</th></tr>
 * <tr><td>{@code endpoints}</td><td>127.0.0.1:7400</td><td>the vxcd nodes, as {@code "host:port,host:port"} or an array
 *     of strings; one member is enough to discover the others</td></tr>
 * <tr><td>{@code onlyGivenEndpoints}</td><td>false</td><td>connect only to {@code endpoints}, never to the addresses
 *     that the servers advertise</td></tr>
 * <tr><td>{@code tls}</td><td>null</td><td>enables TLS: a directory with {@code ca.crt} and optionally {@code tls.crt}
 *     and {@code tls.key}</td></tr>
 * <tr><td>{@code trustStore}</td><td>null</td><td>instead of {@code tls}: a PKCS #12 file with the CA certificates of
 *     the nodes</td></tr>
 * <tr><td>{@code keyStore}</td><td>null</td><td>a PKCS #12 file with the application's key and certificate; requires
 *     {@code trustStore}</td></tr>
 * <tr><td>{@code trustStorePasswordFile}, {@code keyStorePasswordFile}</td><td>null</td><td>files with the passwords of
 *     the stores</td></tr>
 * <tr><td>{@code tlsName}</td><td>node.vxc.internal</td><td>the name that node certificates must contain, or
 *     {@code address} for the endpoint's host</td></tr>
 * <tr><td>{@code token}</td><td>null</td><td>a file with the authentication token</td></tr>
 * <tr><td>{@code namespace}</td><td>""</td><td>isolates this Vert.x cluster from those in other namespaces</td></tr>
 * <tr><td>{@code clientName}</td><td>vertx</td><td>the name in the server's session list</td></tr>
 * <tr><td>{@code sessionTimeoutMs}</td><td>10000</td><td>how long this node may be unresponsive before the cluster
 *     removes it; 100 to 3600000</td></tr>
 * <tr><td>{@code closeGraceMs}</td><td>500</td><td>the shorter timeout after this node's connection closes, for example
 *     because it was killed; 0 means the session timeout</td></tr>
 * <tr><td>{@code closeGraceForLocks}</td><td>false</td><td>apply the grace period, of at least 3 s, also while this
 *     node holds a lock or leadership; by default, it then keeps the whole session timeout</td></tr>
 * <tr><td>{@code drainMs}</td><td>5000</td><td>the longest time that this node's consumers keep running when Vert.x
 *     closes, after other nodes have been told to stop sending to them; 0 disables draining</td></tr>
 * <tr><td>{@code timeoutMs}</td><td>5000</td><td>the timeout of a call</td></tr>
 * <tr><td>{@code joinTimeoutMs}</td><td>20000</td><td>the timeout for joining the cluster, including the start of an
 *     embedded server; with one, the default is 50000</td></tr>
 * <tr><td>{@code onExpired}</td><td>rejoin</td><td>what to do after the session expires: {@code rejoin}, or
 *     {@code close} Vert.x</td></tr>
 * <tr><td>{@code ephemeral}</td><td>[]</td><td>the maps, sets, multimaps and counters that are cleared when a newly
 *     started node joins an empty cluster: names, prefixes followed by {@code *}, or {@code *} for all</td></tr>
 * <tr><td>{@code clusterHost}</td><td>null</td><td>the host on which the event bus listens; by default, the local
 *     address of the connection to vxcd</td></tr>
 * <tr><td>{@code clusterPublicHost}</td><td>null</td><td>the host that the event bus advertises, if different</td></tr>
 * <tr><td>{@code serialization.allow}</td><td>[]</td><td>additional classes that Java serialization may write and read:
 *     {@code com.acme.Order}, {@code com.acme.*}, {@code com.acme.**}</td></tr>
 * <tr><td>{@code serialization.maxDepth}</td><td>256</td><td>the nesting limit of a Java-serialized value; 1 to
 *     10000</td></tr>
 * <tr><td>{@code nearCache}</td><td>null</td><td>the maps that have a near cache: an object whose keys are map names or
 *     prefixes followed by {@code *}, and whose values are objects with the optional keys {@code maxEntries} (10000),
 *     {@code maxBytes} (32 MiB) and {@code maxStalenessMs} (1000), or null for no cache</td></tr>
 * <tr><td>{@code defaultTtlMs}</td><td>null</td><td>the TTL of this node's map writes that have none: an object with
 *     keys as in {@code nearCache}, whose values are milliseconds, or null for no TTL</td></tr>
 * <tr><td>{@code server}</td><td>null</td><td>the settings of a vxcd that the manager starts</td></tr>
 * <tr><td>{@code server.binary}</td><td>the bundled one, or vxcd</td><td>a path, or a name to look up in
 *     {@code PATH}</td></tr>
 * <tr><td>{@code server.directory}</td><td></td><td>the data directory, or null for a temporary one; by default one in
 *     the user's state directory, or null if {@code server} is empty</td></tr>
 * <tr><td>{@code server.port}</td><td>0</td><td>the port; 0 means any free port, or 7400 in a cluster</td></tr>
 * <tr><td>{@code server.arguments}</td><td>[]</td><td>additional arguments for vxcd</td></tr>
 * <tr><td>{@code server.unpackDirectory}</td><td>null</td><td>the preferred directory for the bundled program</td></tr>
 * <tr><td>{@code server.standalone}</td><td>false</td><td>confirms that the vxcd is meant to run alone; otherwise
 *     a deployed application fails to join</td></tr>
 * <tr><td>{@code server.portable}</td><td>false</td><td>starts the portable vxcd, which is for development and tests,
 *     even where a native one is bundled</td></tr>
 * <tr><td>{@code server.discover}, {@code server.expect}, {@code server.host}, {@code server.advertise},
 *     {@code server.tls}, {@code server.secretFile}, {@code server.requireAuth}</td><td></td><td>the options of vxcd
 *     with these names; {@code discover} makes it a cluster member</td></tr>
 * </table>
 */
public final class VxcConfig {
    /** The name of the configuration file on the class path. */
    public static final String FILE = "vxc.json";
    public static final String CONFIG_PROPERTY = "vxc.config";
    public static final String ENDPOINTS_PROPERTY = "vxc.endpoints";
    public static final String ENDPOINTS_VARIABLE = "VERTX_CLUSTER_ENDPOINTS";
    public static final String TLS_PROPERTY = "vxc.tls";
    public static final String TLS_VARIABLE = "VERTX_CLUSTER_CLIENT_TLS";
    public static final String TLS_NAME_PROPERTY = "vxc.tlsName";
    public static final String TLS_NAME_VARIABLE = "VERTX_CLUSTER_TLS_NAME";
    public static final String TOKEN_PROPERTY = "vxc.token";
    public static final String TOKEN_VARIABLE = "VERTX_CLUSTER_TOKEN_FILE";
    public static final String NAMESPACE_PROPERTY = "vxc.namespace";
    public static final String NAMESPACE_VARIABLE = "VERTX_CLUSTER_NAMESPACE";
    public static final String NEAR_CACHE_PROPERTY = "vxc.nearCache";
    public static final String NEAR_CACHE_VARIABLE = "VERTX_CLUSTER_NEAR_CACHE";
    public static final String EPHEMERAL_VARIABLE = "VERTX_CLUSTER_EPHEMERAL";
    /** Maximum size of a configuration file in bytes. */
    public static final int FILE_SIZE_MAX = 1 << 20;

    private static final String CLASSPATH = "classpath:";

    /** What a node does after its session has expired. */
    public enum OnExpired {
        /** Rejoins the cluster under the same node id. */
        REJOIN,
        /** Closes its Vert.x instance. */
        CLOSE
    }

    private final JsonObject json = new JsonObject();
    private final List<String> sources = new ArrayList<>();
    private SSLContext sslContext; // null: none
    private String endpointsSource; // null: the default applies
    private String tlsNameSource; // null: there is none, or TLS was disabled afterward
    private boolean serverDisabled;
    private boolean serverEmpty; // in any source
    private boolean joinTimeoutGiven;
    private ServerChoice choice;

    private VxcConfig() {
    }

    /**
     * Loads the configuration from all sources.
     *
     * @param given the application's settings, or {@code null}
     * @throws ConfigException if a source is unreadable or invalid
     */
    public static VxcConfig load(JsonObject given) {
        return load(given, null);
    }

    /** Like {@link #load(JsonObject)}, with an SSLContext for TLS, which may be {@code null}. */
    public static VxcConfig load(JsonObject given, SSLContext sslContext) {
        Variables.check(System.getenv());
        return load(given, sslContext, System::getenv, SystemProperties.ofThisJvm());
    }

    /** Loads the configuration with the given environment and system properties. */
    static VxcConfig load(JsonObject given, UnaryOperator<String> environment, Map<String, String> properties) {
        return load(given, null, environment, properties);
    }

    private static VxcConfig load(JsonObject given, SSLContext sslContext, UnaryOperator<String> environment,
            Map<String, String> properties) {
        VxcConfig config = new VxcConfig();
        config.sslContext = sslContext;
        config.json.mergeIn(config.read(VxcConfig.class.getResource("vxc-default.json")));
        config.sources.add("defaults");
        URL onClassPath = resource(FILE);
        if (onClassPath != null) {
            config.add(onClassPath.toString(), config.read(onClassPath));
        }
        String file = properties.get(CONFIG_PROPERTY);
        if (isSet(file)) {
            config.addNamed(file);
        }
        config.addVariable("endpoints", ENDPOINTS_VARIABLE, environment);
        config.addVariable("tls", TLS_VARIABLE, environment);
        config.addVariable("tlsName", TLS_NAME_VARIABLE, environment);
        config.addVariable("token", TOKEN_VARIABLE, environment);
        config.addVariable("namespace", NAMESPACE_VARIABLE, environment);
        config.addVariable("nearCache", NEAR_CACHE_VARIABLE, environment);
        config.addVariable("ephemeral", EPHEMERAL_VARIABLE, environment);
        JsonObject serverOfFiles = config.json.getJsonObject("server");
        config.json.putNull("server");
        int variablesEnd = config.sources.size();
        new SystemProperties(properties).forEach(config::add);
        if (given != null) {
            config.add("the given JsonObject", given);
        }
        if (config.closeGraceForLocks() && config.closeGraceMs() == 0) {
            throw ConfigException.ofKey("the configuration", "closeGraceForLocks",
                    "it needs a grace period, which \"closeGraceMs\": 0 disables; remove one of the two settings");
        }
        if (config.tlsNameSource != null && !config.usesTls()) {
            throw ConfigException.ofKey(config.tlsNameSource, "tlsName",
                    "it has no effect without TLS; set tls or trustStore, or remove it");
        }
        config.noteAttempt(ENDPOINTS_VARIABLE, Variables.SOURCE, environment);
        config.noteAttempt(ENDPOINTS_PROPERTY, SystemProperties.SOURCE, properties::get);
        config.chooseServer(serverOfFiles, environment);
        config.sources.addAll(variablesEnd, config.choice.sources);
        Placeholders.reject(config.json);
        return config;
    }

    /**
     * Parses settings from JSON text, without validating them.
     *
     * @throws ConfigException if a key is repeated
     * @hidden
     */
    public static JsonObject parse(String source, String text) {
        JsonObject parsed = new JsonObject(text);
        RepeatedKeys.reject(source, text);
        return parsed;
    }

    /** An empty value, as from a template, still means that a cluster exists elsewhere. */
    private void noteAttempt(String name, String kind, UnaryOperator<String> values) {
        if (endpointsSource == null && values.apply(name) != null) {
            endpointsSource = kind + name + ", although it is empty";
        }
    }

    /** The variables of vxcd rank between the files and the later sources, which alone are still in json. */
    private void chooseServer(JsonObject serverOfFiles, UnaryOperator<String> environment) {
        String connectionKey = sslContext != null ? "sslContext" : onlyGivenEndpoints() ? "onlyGivenEndpoints"
                : Stream.of("tls", "trustStore", "keyStore", "token").filter(key -> json.getString(key) != null)
                        .findFirst().orElse(null);
        choice = new ServerChoice(serverOfFiles, json.getJsonObject("server"), serverDisabled, serverEmpty,
                endpointsSource, connectionKey, environment);
        JsonObject server = choice.server == null ? null : choice.server.toJson();
        json.put("server", server);
        if (server != null && !joinTimeoutGiven) {
            json.put("joinTimeoutMs", joinTimeoutMs() + ManagedServer.START_MS_MAX);
        }
        if (server != null && server.containsKey("tls") && !usesTls()
                && choice.server.arguments().stream().noneMatch(each -> each.startsWith("--i-accept-plaintext-on"))) {
            throw ConfigException.ofKey("the configuration", "tls", "server.tls enables TLS on vxcd, so the application"
                    + " needs it too; set \"tls\" or " + TLS_VARIABLE + " to a directory such as certs/client");
        }
    }

    private boolean usesTls() {
        return tls() != null || json.getString("trustStore") != null || sslContext != null;
    }

    /** Returns the endpoints as a comma-separated list of "host:port". */
    public String endpoints() {
        return json.getString("endpoints");
    }

    /** Whether the addresses that the servers advertise are ignored. */
    public boolean onlyGivenEndpoints() {
        return json.getBoolean("onlyGivenEndpoints");
    }

    /** Returns the directory with the TLS files, or {@code null} if none is set. */
    public String tls() {
        return json.getString("tls");
    }

    /** Returns the name that node certificates must contain. */
    public String tlsName() {
        return json.getString("tlsName");
    }

    /** Returns the path of the token file, or {@code null} if none is set. */
    public String token() {
        return json.getString("token");
    }

    public String namespace() {
        return json.getString("namespace");
    }

    public String clientName() {
        return json.getString("clientName");
    }

    public long sessionTimeoutMs() {
        return json.getLong("sessionTimeoutMs");
    }

    public long closeGraceMs() {
        return json.getLong("closeGraceMs");
    }

    /** Whether the grace period also applies while the node holds a lock or leadership. */
    public boolean closeGraceForLocks() {
        return json.getBoolean("closeGraceForLocks");
    }

    /** Returns the limit for draining the event bus before Vert.x undeploys its verticles; 0 disables draining. */
    public long drainMs() {
        return json.getLong("drainMs");
    }

    public long timeoutMs() {
        return json.getLong("timeoutMs");
    }

    /** Includes the start of an embedded server, for which the default is 30 s longer. */
    public long joinTimeoutMs() {
        return json.getLong("joinTimeoutMs");
    }

    public OnExpired onExpired() {
        return json.getString("onExpired").equals("close") ? OnExpired.CLOSE : OnExpired.REJOIN;
    }

    /** Returns the names of the ephemeral objects; one that ends in {@code *} is a prefix. */
    public List<String> ephemeral() {
        return EphemeralNames.parse(json.getValue("ephemeral"));
    }

    /** Returns the host on which the event bus listens, or {@code null} to detect it. */
    public String clusterHost() {
        return json.getString("clusterHost");
    }

    /** Returns the host that the event bus advertises, or {@code null} to detect it. */
    public String clusterPublicHost() {
        return json.getString("clusterPublicHost");
    }

    /** The class names and patterns that the application adds to the serialization allow-list. */
    public List<String> serializationAllow() {
        return strings(json.getJsonObject("serialization").getJsonArray("allow"));
    }

    /** The nesting limit of Java-serialized values. */
    public int serializationMaxDepth() {
        return json.getJsonObject("serialization").getInteger("maxDepth");
    }

    /** Returns the near cache settings that apply to a map, or {@code null} if it is not cached. */
    public NearCacheConfig nearCache(String map) {
        return NearCacheConfig.find(json.getJsonObject("nearCache"), map);
    }

    /** Returns the TTL in milliseconds for writes to a map that specify none, or 0 if such entries never expire. */
    public long defaultTtlMs(String map) {
        JsonObject ttls = json.getJsonObject("defaultTtlMs");
        String pattern = NamePatterns.select(ttls, map);
        return pattern == null || ttls.getValue(pattern) == null ? 0 : ttls.getLong(pattern);
    }

    /** Returns the settings of the vxcd to start, or {@code null} if none should be started. */
    public ServerConfig server() {
        return choice.server;
    }

    /**
     * Returns how to get the bundled vxcd, or why it is not started, for an application that reaches no server.
     *
     * @hidden
     */
    public String serverAdvice() {
        return choice.advice;
    }

    /** Returns the options of a client that connects to {@code endpoints} with this configuration. */
    public VxcOptions clientOptions(String endpoints) {
        VxcOptions options = new VxcOptions(endpoints);
        if (onlyGivenEndpoints()) {
            options.onlyGivenEndpoints();
        }
        ifSet("tls", options::tls);
        ifSet("trustStore", options::trustStore);
        ifSet("trustStorePasswordFile", options::trustStorePasswordFile);
        ifSet("keyStore", options::keyStore);
        ifSet("keyStorePasswordFile", options::keyStorePasswordFile);
        ifSet("token", options::tokenFile);
        if (sslContext != null) {
            options.sslContext(sslContext);
        }
        if (usesTls()) {
            options.tlsName(tlsName());
        }
        return options.namespace(namespace()).clientName(clientName()).timeoutMs(timeoutMs());
    }

    /**
     * Returns the options of a client that connects only to the application's own vxcd. It may resolve host names.
     *
     * @hidden
     */
    public VxcOptions ownServerOptions(ManagedServer own) {
        String endpoint = own.endpoint();
        if (!usesTls() || !tlsName().equals("address") || !server().isMember()) {
            return clientOptions(endpoint).onlyGivenEndpoints().transport(own.transport(endpoint));
        }
        // The certificate has the member's public name, which may also lead to the other members.
        String host = Endpoint.parse(endpoint).get(0).host;
        return clientOptions(new MemberAddresses(server()).ownName()).onlyGivenEndpoints()
                .resolver(name -> Resolver.system().resolve(host));
    }

    private void ifSet(String key, Consumer<String> option) {
        if (json.getString(key) != null) {
            option.accept(json.getString(key));
        }
    }

    /**
     * Returns the codec for map keys and values with this configuration.
     *
     * @hidden
     */
    public Values values() {
        return new Values(AllowList.of(serializationAllow()), serializationMaxDepth());
    }

    /** Returns a copy of the effective configuration. */
    public JsonObject toJson() {
        return json.copy();
    }

    /** Returns the sources that contributed settings, in order of increasing precedence. */
    public List<String> sources() {
        return Collections.unmodifiableList(sources);
    }

    @Override
    public String toString() {
        return json.encode() + " from " + String.join(", ", sources);
    }

    private void add(String source, JsonObject more) {
        Schema.ROOT.check(source, more);
        json.mergeIn(more.copy(), true);
        Object endpoints = json.getValue("endpoints");
        if (endpoints instanceof JsonArray) {
            endpoints = String.join(",", strings((JsonArray) endpoints));
        }
        json.put("endpoints", Endpoint.parse((String) endpoints).stream().map(Endpoint::toString)
                .collect(Collectors.joining(",")));
        if (more.containsKey("endpoints")) {
            endpointsSource = source;
        }
        if (more.containsKey("tls") && more.getValue("tls") == null) {
            tlsNameSource = null;
        } else if (more.containsKey("tlsName") && !source.startsWith(Variables.SOURCE)) { // vxc reads the variable too
            tlsNameSource = source;
        }
        joinTimeoutGiven |= more.containsKey("joinTimeoutMs");
        if (more.containsKey("server")) {
            serverDisabled = more.getValue("server") == null;
            serverEmpty |= !serverDisabled && more.getJsonObject("server").isEmpty();
        }
        sources.add(source);
    }

    private void addVariable(String key, String name, UnaryOperator<String> environment) {
        String text = environment.apply(name);
        if (isSet(text)) {
            add(Variables.SOURCE + name, Schema.parse(Variables.SOURCE + name, key, text));
        }
    }

    private void addNamed(String name) {
        String asked = " (named by the system property " + CONFIG_PROPERTY + ")";
        if (name.startsWith(CLASSPATH)) {
            URL url = resource(name.substring(CLASSPATH.length()));
            if (url == null) {
                throw ConfigException.ofSource(name + asked, "is not on the class path", null);
            }
            add(url.toString(), read(url));
            return;
        }
        try {
            Path path = Paths.get(name).toAbsolutePath();
            try (InputStream in = Files.newInputStream(path)) {
                add(path.toString(), parse(path.toString(), in));
            }
        } catch (InvalidPathException | IOException e) {
            throw ConfigException.ofSource(name + asked, "cannot be read: " + e, e);
        }
    }

    private static boolean isSet(String value) {
        return value != null && !value.isEmpty();
    }

    static List<String> strings(JsonArray array) {
        return array.stream().map(String.class::cast).collect(Collectors.toList());
    }

    /** From the loader of the application, else from ours. */
    private static URL resource(String name) {
        ClassLoader context = Thread.currentThread().getContextClassLoader();
        URL url = context == null ? null : context.getResource(name);
        return url != null ? url : VxcConfig.class.getClassLoader().getResource(name);
    }

    private JsonObject read(URL url) {
        try {
            URLConnection connection = url.openConnection();
            connection.setUseCaches(false); // a jar that stays open could not be replaced
            try (InputStream in = connection.getInputStream()) {
                return parse(url.toString(), in);
            }
        } catch (IOException e) {
            throw ConfigException.ofSource(url.toString(), "cannot be read: " + e, e);
        }
    }

    private JsonObject parse(String source, InputStream in) throws IOException {
        byte[] block = new byte[8192];
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        for (int size = in.read(block); size >= 0; size = in.read(block)) {
            bytes.write(block, 0, size);
            if (bytes.size() > FILE_SIZE_MAX) {
                throw ConfigException.ofSource(source, "is larger than " + FILE_SIZE_MAX + " bytes", null);
            }
        }
        try {
            String text = UTF_8.newDecoder().decode(ByteBuffer.wrap(bytes.toByteArray())).toString();
            return parse(source, text.startsWith("\uFEFF") ? text.substring(1) : text);
        } catch (CharacterCodingException e) {
            throw ConfigException.ofSource(source, "is not valid UTF-8", e);
        } catch (DecodeException | ClassCastException e) {
            throw ConfigException.ofSource(source, "is not a JSON object: " + e.getMessage(), e);
        }
    }
}
