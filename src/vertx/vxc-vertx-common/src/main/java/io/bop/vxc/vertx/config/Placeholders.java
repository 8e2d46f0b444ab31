package io.bop.vxc.vertx.config;

import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.regex.Pattern;

/** Rejects settings that look like a variable which a shell, a template or Kubernetes should have expanded. */
final class Placeholders {
    /** $NAME counts only where a value starts, because the names of nested classes contain it too. */
    private static final Pattern VARIABLE = Pattern.compile("[$][{(]|(^|[=,])[$][A-Za-z_]");

    private Placeholders() {
    }

    /** @throws ConfigException at the first such key. It omits the value, which may be a secret */
    static void reject(JsonObject config) {
        reject("", config);
    }

    private static void reject(String prefix, JsonObject object) {
        for (String name : object.fieldNames()) {
            Object value = object.getValue(name);
            if (hasVariable(name) || hasVariable(value)) {
                throw ConfigException.ofKey("the configuration", prefix + name, "it contains a variable, but variables"
                        + " are not expanded; write the value itself, or pass it as a system property"
                        + " (-Dvxc.KEY=VALUE)");
            } else if (value instanceof JsonObject) {
                reject(prefix + name + ".", (JsonObject) value);
            }
        }
    }

    private static boolean hasVariable(Object value) {
        return value instanceof JsonArray ? ((JsonArray) value).stream().anyMatch(Placeholders::hasVariable)
                : value instanceof String && VARIABLE.matcher((String) value).find();
    }
}
