package io.bop.vxc.vertx.node;

/**
 * An adapter for the Vert.x logger, whose package differs between Vert.x 4 and 5. Thread-safe.
 *
 * @hidden
 */
public interface Log {
    void info(String message);

    void warn(String message);

    void error(String message, Throwable cause);
}
