package io.bop.vxc.tls;

import java.io.IOException;
import java.util.logging.Logger;

/**
 * What files hold that may be replaced while they are in use: looked at before each use. Files that cannot be used
 * leave in place what they held before, and the log says why, once. Thread-safe.
 */
final class Latest<T> {
    /** Reads the files. */
    interface Source<T> {
        /** @param before what they held the last time, {@code null} at first; returned if nothing has changed */
        T read(T before) throws IOException;
    }

    private static final Logger LOG = Logger.getLogger("io.bop.vxc.tls");

    private final Source<T> source;
    private T good;
    private long revision;
    private String complaint = "";

    /** @throws IllegalArgumentException when they cannot be used from the start, with the reason */
    Latest(Source<T> source) {
        this.source = source;
        try {
            good = source.read(null);
        } catch (IOException e) {
            throw new IllegalArgumentException(e.getMessage(), e);
        }
    }

    synchronized T get() {
        try {
            T next = source.read(good);
            revision += next == good ? 0 : 1;
            good = next;
            complaint = "";
        } catch (IOException e) {
            if (!e.getMessage().equals(complaint)) {
                complaint = e.getMessage();
                LOG.warning(complaint + "; continuing with the previously loaded credentials");
            }
        }
        return good;
    }

    /** What is in use, without reading the files. */
    synchronized T current() {
        return good;
    }

    /** Reads the files, and returns how often new contents were accepted. */
    synchronized long revision() {
        get();
        return revision;
    }

    /** Why the last read was refused; "" if it was not. */
    synchronized String problem() {
        return complaint;
    }
}
