package io.bop.vxc.vertx.config;

import io.vertx.core.json.JsonArray;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;

/**
 * Rejects a key that occurs twice in an object of a JSON text. Vert.x silently keeps the last value, and its parser
 * reports no positions.
 */
final class RepeatedKeys {
    /** An object whose closing brace has not been reached. */
    private static final class Scope {
        final String prefix;
        final Map<String, Integer> lines = new HashMap<>();
        String path; // of the latest key

        Scope(String prefix) {
            this.prefix = prefix;
        }
    }

    private final String source;
    private final String text;
    private final Deque<Scope> scopes = new ArrayDeque<>();
    private String literal; // the latest string, which is a key if a colon follows
    private int line = 1;

    private RepeatedKeys(String source, String text) {
        this.source = source;
        this.text = text;
    }

    /**
     * @param text an object that Vert.x has parsed; it may have comments
     * @throws ConfigException at the first repetition. It omits the values, which may be secrets
     */
    static void reject(String source, String text) {
        new RepeatedKeys(source, text).scan();
    }

    private void scan() {
        for (int at = 0; at < text.length(); ) {
            char first = text.charAt(at);
            int end = tokenEnd(at);
            if (first == '"') {
                literal = text.substring(at, end);
            } else if (first == '{') {
                scopes.push(new Scope(scopes.isEmpty() ? "" : scopes.peek().path + "."));
            } else if (first == '}') {
                scopes.poll();
            } else if (first == ':' && literal != null && !scopes.isEmpty()) {
                addKey(scopes.peek(), new JsonArray("[" + literal + "]").getString(0));
                literal = null;
            }
            for (; at < end; at++) {
                line += text.charAt(at) == '\n' ? 1 : 0;
            }
        }
    }

    private void addKey(Scope scope, String key) {
        scope.path = scope.prefix + key;
        Integer earlier = scope.lines.put(key, line);
        if (earlier != null) {
            throw ConfigException.ofKey(source, scope.path, "the key is repeated in lines " + earlier + " and " + line
                    + "; merge the two or remove one");
        }
    }

    /** Returns the index after the string, comment or other character at this index. */
    private int tokenEnd(int at) {
        if (text.charAt(at) == '/') {
            String closing = text.startsWith("/*", at) ? "*/" : "\n";
            int found = text.indexOf(closing, at + 2);
            return found < 0 ? text.length() : found + closing.length();
        }
        if (text.charAt(at) != '"') {
            return at + 1;
        }
        int end = at + 1;
        while (end < text.length() && text.charAt(end) != '"') {
            end += text.charAt(end) == '\\' ? 2 : 1;
        }
        return Math.min(end + 1, text.length());
    }
}
