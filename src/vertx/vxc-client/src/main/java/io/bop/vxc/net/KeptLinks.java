package io.bop.vxc.net;

import io.bop.vxc.Limits;
import io.bop.vxc.core.Endpoint;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.ObjIntConsumer;

/**
 * The connections that a client keeps while it searches for the primary, as in
 * {@code src/client/connection/search_pool.c}.
 *
 * <p>The router asks the members in turn, so a partitioned or hung one cannot hold the client. The connection to each
 * stays open in between, and a search costs one TLS handshake per member however long it takes. A handshake that the
 * node has not answered yet is kept too, with its place in the node's queue. Used by one thread.
 */
final class KeptLinks {
    /** A link and how it was opened. */
    static final class Entry {
        final Link link;
        final Endpoint endpoint;
        final InetSocketAddress address;
        final long revision; // of the credentials
        final long openedMs;
        long sentBytes; // renewals refer to positions in the whole stream
        boolean encrypted; // it has begun a TLS handshake
        private boolean established;

        private Entry(Link link, Endpoint endpoint, InetSocketAddress address, long revision, long openedMs) {
            this.link = link;
            this.endpoint = endpoint;
            this.address = address;
            this.revision = revision;
            this.openedMs = openedMs;
        }

        /** Like {@link Link#finishConnect}, but may be called again after it has returned true. */
        boolean finishConnect() throws IOException {
            established = established || link.finishConnect();
            encrypted |= link.isGreeting();
            return established;
        }

        /** Whether the node has accepted the TCP connection. */
        boolean isAccepted() {
            return established || encrypted || link.isGreeting();
        }

        /** Input on an idle connection is usually its end. */
        private boolean isUsable() {
            try {
                return !established || link.read(ByteBuffer.allocate(1)) == 0;
            } catch (IOException | RuntimeException e) {
                return false;
            }
        }
    }

    private final Transport transport;
    private final List<Entry> entries = new ArrayList<>();

    KeptLinks(Transport transport) {
        this.transport = transport;
    }

    /** Takes the kept link to this address, or opens a new one. */
    Entry open(Endpoint endpoint, InetSocketAddress address, long revision, long nowMs) throws IOException {
        Entry kept = entries.stream().filter(entry -> entry.endpoint.equals(endpoint) && entry.address.equals(address))
                .findFirst().orElse(null);
        if (entries.remove(kept)) {
            if (kept.revision == revision && kept.isUsable()) {
                return kept;
            }
            Connection.close(kept.link, false);
        }
        return new Entry(transport.open(address, endpoint.host), endpoint, address, revision, nowMs);
    }

    /** Returns false if the limit is reached. The caller then still owns the link. */
    boolean add(Entry entry) {
        return entries.size() < Limits.KEPT_MAX && entries.add(entry);
    }

    /** Passes each link, with no selection operations: it is not read until it is taken. */
    void forEachLink(ObjIntConsumer<Link> action) {
        for (Entry entry : entries) {
            action.accept(entry.link, 0);
        }
    }

    void closeAll() {
        entries.forEach(entry -> Connection.close(entry.link, false));
        entries.clear();
    }
}
