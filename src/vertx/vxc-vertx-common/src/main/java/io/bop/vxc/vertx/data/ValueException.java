package io.bop.vxc.vertx.data;

import io.vertx.core.VertxException;

/**
 * Reports a key or value that cannot be encoded for a shared map or decoded from one. The message names the type or the
 * type tag and, for a stored entry, the map and the key. The map is unchanged unless the message states that the write
 * succeeded.
 */
public final class ValueException extends VertxException {
    private static final long serialVersionUID = 1;

    ValueException(String message) {
        super(message);
    }

    ValueException(String message, Throwable cause) {
        super(message, cause);
    }
}
