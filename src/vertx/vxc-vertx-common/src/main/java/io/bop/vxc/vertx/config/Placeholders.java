package io.bop.vxc.vertx.config;

import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.function.Consumer;
import java.util.regex.Pattern;

/** Finds settings that look like a variable which a shell, a template or Kubernetes should have expanded. */
final class Placeholders {
    /** $NAME counts only where a value starts, because the names of nested classes contain it too. */
    private static final Pattern VARIABLE = Pattern.compile("[$][{(]|(^|[=,])[$][A-Za-z_]");

    private Placeholders() {
    }

    /** Passes a message for each such key. It omits the value, which may be a secret. */
    static void warn(JsonObject config, Consumer<String> warnings) {
        warn("", config, warnings);
    }

    private static void warn(String prefix, JsonObject object, Consumer<String> warnings) {
        for (String name : object.fieldNames()) {
            Object value = object.getValue(name);
            if (hasVariable(name) || hasVariable(value)) {
                warnings.accept("\"" + prefix + name + "\" seems to contain a variable, but variables are not expanded"
                        + " and the text is used literally; write the value itself, or pass it as a system property"
                        + " (-Dvxc.KEY=VALUE)");
            } else if (value instanceof JsonObject) {
                warn(prefix + name + ".", (JsonObject) value, warnings);
            }
        }
    }

    private static boolean hasVariable(Object value) {
        return value instanceof JsonArray ? ((JsonArray) value).stream().anyMatch(Placeholders::hasVariable)
                : value instanceof String && VARIABLE.matcher((String) value).find();
    }
}
