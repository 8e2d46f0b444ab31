package io.bop.vxc.net;

import java.io.Closeable;
import java.io.IOException;
import java.net.SocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SelectableChannel;

/**
 * A non-blocking connection, used by one thread. An encrypting link reads and writes plaintext through this interface.
 * It reports what its handshake is waiting for through {@link #interest}, and buffered input through {@link #hasInput}.
 */
public interface Link extends Closeable {
    /** Returns the channel to wait on, or {@code null} for a test link that is never selected. */
    SelectableChannel channel();

    /** Returns true once the link can be read and written: it is connected, and any TLS handshake is complete. */
    boolean finishConnect() throws IOException;

    /**
     * Reads like {@link java.nio.channels.ReadableByteChannel#read}: returns -1 at end of stream, and 0 if no data is
     * available.
     */
    int read(ByteBuffer to) throws IOException;

    /** Writes like {@link java.nio.channels.GatheringByteChannel#write}: returns 0 if nothing can be written now. */
    long write(ByteBuffer[] parts) throws IOException;

    /**
     * Returns the {@link java.nio.channels.SelectionKey} operations to wait for on the channel.
     *
     * @param output whether the caller has data to write
     */
    int interest(boolean output);

    /** Returns whether buffered data can be read even though the channel is not readable. */
    default boolean hasInput() {
        return false;
    }

    /** Returns whether the link is connected but still in its TLS handshake, which has a separate timeout. */
    default boolean isGreeting() {
        return false;
    }

    /** Sends as much as possible of the data buffered by {@link #write} and of the link's own protocol messages. */
    default void flush() throws IOException {
    }

    /** Returns whether secrets may be sent, which is true only if the link is encrypted or local to this machine. */
    default boolean isPrivate() {
        return false;
    }

    /** Returns the token that this server expects of a client without one of its own, or {@code null}. */
    default byte[] localToken() {
        return null;
    }

    SocketAddress localAddress() throws IOException;

    /**
     * Closes a connection whose peer is unresponsive. After a network partition heals, the close should not reach the
     * server, which could mistake it for the exit of this process.
     */
    default void abort() throws IOException {
        close();
    }
}
