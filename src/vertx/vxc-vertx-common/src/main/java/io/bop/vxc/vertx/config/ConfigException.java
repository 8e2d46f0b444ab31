package io.bop.vxc.vertx.config;

/** Reports an invalid configuration: the source, the key and what was expected. */
public final class ConfigException extends IllegalArgumentException {
    private static final long serialVersionUID = 1;

    private final String source;
    private final String key;

    private ConfigException(String message, String source, String key, Throwable cause) {
        super(message, cause);
        this.source = source;
        this.key = key;
    }

    static ConfigException ofSource(String source, String problem, Throwable cause) {
        return new ConfigException(source + " " + problem, source, null, cause);
    }

    static ConfigException ofKey(String source, String key, String problem) {
        return new ConfigException("\"" + key + "\" in " + source + ": " + problem, source, key, null);
    }

    static ConfigException ofUnknownKey(String source, String key, String hint) {
        return new ConfigException("unknown key \"" + key + "\" in " + source + ": " + hint, source, key, null);
    }

    /** Returns the source: a file, an environment variable, a system property or the application's JsonObject. */
    public String source() {
        return source;
    }

    /** Returns the full key, such as {@code serialization.allow}, or {@code null} if the whole source is invalid. */
    public String key() {
        return key;
    }
}
