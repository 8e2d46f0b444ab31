package io.bop.vxc.junit5;

import io.bop.vxc.vertx.config.VxcConfig;
import io.vertx.core.VertxOptions;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonObject;
import java.lang.reflect.Constructor;
import java.lang.reflect.InvocationTargetException;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.extension.ExtensionConfigurationException;

/** The settings of one test's nodes: those that its annotation asks for, and those that isolate it. */
final class NodeSettings {
    private final String namespace = "test-" + UUID.randomUUID();
    private final JsonObject annotated;
    private final List<NodeCustomizer> customizers = new ArrayList<>();

    /** @throws ExtensionConfigurationException if the annotation is invalid */
    NodeSettings(VertxCluster annotation) {
        if (annotation.nodes() < 1) {
            throw new ExtensionConfigurationException(
                    "@VertxCluster: nodes must be at least 1, but is " + annotation.nodes());
        }
        try {
            annotated = VxcConfig.parse("the config of @VertxCluster", annotation.config());
        } catch (DecodeException | ClassCastException e) {
            throw new ExtensionConfigurationException("@VertxCluster: config must be a JSON object, such as"
                    + " {\"timeoutMs\": 1000}, but is: " + annotation.config(), e);
        }
        for (Class<? extends NodeCustomizer> type : annotation.customizers()) {
            customizers.add(instantiate(type));
        }
    }

    private static NodeCustomizer instantiate(Class<? extends NodeCustomizer> type) {
        try {
            Constructor<? extends NodeCustomizer> constructor = type.getDeclaredConstructor();
            constructor.setAccessible(true);
            return constructor.newInstance();
        } catch (InvocationTargetException e) {
            throw new ExtensionConfigurationException("@VertxCluster: the constructor of the customizer "
                    + type.getName() + " threw " + e.getCause(), e.getCause());
        } catch (ReflectiveOperationException e) {
            throw new ExtensionConfigurationException("@VertxCluster: the customizer " + type.getName()
                    + " must be a top-level or static class with a constructor without parameters", e);
        }
    }

    /** Returns the annotation's settings. */
    JsonObject annotated() {
        return annotated.copy();
    }

    /** Applies the annotation's customizers. */
    void customize(int index, VertxOptions options, JsonObject config) {
        customizers.forEach(customizer -> customizer.customize(index, options, config));
    }

    /**
     * Adds every key through which a file, a variable or a system property could lead the node elsewhere. The object
     * that is passed to a cluster manager overrides all of those.
     *
     * @throws ExtensionConfigurationException if the test has set one of these keys
     */
    JsonObject isolate(JsonObject config, String endpoint, String tokenFile) {
        JsonObject fixed = new JsonObject()
                .put("endpoints", endpoint)
                .put("onlyGivenEndpoints", true)
                .put("namespace", namespace)
                .put("token", tokenFile)
                .put("clusterHost", "127.0.0.1");
        for (String key : new String[] {"server", "clusterPublicHost", "tls", "trustStore",
            "trustStorePasswordFile", "keyStore", "keyStorePasswordFile"}) {
            fixed.putNull(key);
        }
        for (String key : fixed.fieldNames()) {
            if (config.containsKey(key)) {
                throw new ExtensionConfigurationException("@VertxCluster sets \"" + key + "\" itself, to isolate the"
                        + " test; remove it from the config or the customizer"
                        + (key.equals("server") ? ". The JUnit parameter vxc.server.portable selects the server" : ""));
            }
        }
        return fixed.mergeIn(config);
    }
}
