package io.bop.vxc.core;

import io.bop.vxc.ServerInfo;
import io.bop.vxc.VxcError;
import io.bop.vxc.VxcException;
import io.bop.vxc.wire.Frame;
import io.bop.vxc.wire.Kind;
import io.bop.vxc.wire.Message;
import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;

/**
 * The hello exchange of a connection.
 *
 * <p>A hello creates its namespace and discloses the token, and a learned address may lead to a different cluster. Such
 * an address therefore gets an anonymous hello first, with neither, whose reply identifies the cluster.
 */
final class Handshake {
    private static final long FEATURE_DELTA_EVENTS = 1;
    private static final long FEATURE_RESUME_LIMIT = 2; // a resume over the connection limit fails with ELIMIT
    private static final long FEATURE_TOPOLOGY = 4; // the node sends the member list as an event when it changes
    private static final long FEATURE_PARKING = 8; // the client keeps a connection open until its session has another
    private static final long FEATURE_PROBE = 16; // the hello only checks the cluster id, so it is not audited
    private static final long FEATURE_RENEWALS = 64; // the client accepts unrequested renewals and fragments
    private static final long FEATURE_CLUSTER_ID = 128; // the reply is repeated as an event when the cluster has an id
    private static final long FEATURE_SESSION = 256; // a session request follows, so the primary must be ready
    private static final long FEATURE_RESUME = 512; // that request is a resume
    private static final long FEATURE_SHARED_LOCKS = 1024; // the floor may pass a queued acquire
    private static final long FEATURE_CLOSING = 2048; // the node announces a deliberate close
    private static final long FEATURE_ORDER = 4096; // the node keeps the session's writes in order
    private static final long FEATURE_TRANSIENT = 8192; // objects that a write creates vanish when they are empty
    private static final byte[] NONE = new byte[0];

    private static long processId; // not set in the initializer, which may run when a native image is built

    private final byte[] clientName;
    private final byte[] namespace;
    private byte[] token = NONE;
    boolean anonymous; // the next hello has neither the namespace nor the token
    boolean provisional; // the node had no cluster id yet, so it must be greeted again before it is used as primary
    boolean deltaEvents;
    boolean transientObjects;
    long maxStalenessMs;
    Reachability reachability = new Reachability();
    ClusterCheck check; // null: any cluster is accepted

    Handshake(String clientName, byte[] namespace) {
        this.clientName = clientName.getBytes(StandardCharsets.UTF_8);
        this.namespace = namespace;
    }

    /** The same settings, for a connection to another address. */
    Handshake(Handshake other, ClusterCheck check) {
        clientName = other.clientName;
        namespace = other.namespace;
        deltaEvents = other.deltaEvents;
        transientObjects = other.transientObjects;
        maxStalenessMs = other.maxStalenessMs;
        reachability = other.reachability;
        this.check = check;
    }

    private static synchronized long processId() {
        if (processId == 0) {
            processId = new SecureRandom().nextLong();
        }
        return processId;
    }

    void begin(byte[] token) {
        this.token = token;
        anonymous = check != null && check.isLearned() && (namespace.length > 0 || token.length > 0);
    }

    Message request(boolean forSession, boolean resumes) {
        long features = FEATURE_RESUME_LIMIT | FEATURE_TOPOLOGY | FEATURE_PARKING
                | (deltaEvents ? FEATURE_DELTA_EVENTS : 0) | (anonymous ? FEATURE_PROBE : 0);
        features |= FEATURE_RENEWALS | FEATURE_CLUSTER_ID | (forSession ? FEATURE_SESSION : 0)
                | (resumes ? FEATURE_RESUME : 0) | FEATURE_SHARED_LOCKS | FEATURE_CLOSING | FEATURE_ORDER;
        features |= transientObjects ? FEATURE_TRANSIENT : 0;
        return new Message(Kind.HELLO, (long) Frame.VERSION, (long) Frame.VERSION, features, clientName,
                anonymous ? NONE : namespace, anonymous ? NONE : token, maxStalenessMs,
                anonymous ? 0 : processId(), anonymous ? 0 : reachability.unreachableTerm(),
                anonymous ? NONE : LocalProcess.PROGRAM, anonymous ? NONE : LocalProcess.HOST,
                anonymous ? 0 : LocalProcess.PID);
    }

    /**
     * Returns the node that replied, or {@code null} if the hello was anonymous and another {@link #request} is due.
     *
     * @throws VxcException the connection must be dropped
     */
    ServerInfo accept(Message reply) {
        VxcError error = Replies.error(reply);
        if (error != null) {
            throw VxcException.failed(error, "the server rejected the handshake: " + Replies.text(reply));
        }
        if (reply.kind != Kind.HELLO_REPLY) {
            throw VxcException.failed(VxcError.EPROTO, "unexpected response to the handshake: " + reply.kind);
        }
        requireWriteOrder(reply);
        if (check != null) {
            check.verify(reply.bytes("cluster_id"), reply.number("epoch"));
            provisional = !reply.truth("primary") && !ClusterCheck.isIdentified(reply.bytes("cluster_id"));
        }
        reachability.named(reply.text("primary_address"), reply.number("term"));
        if (anonymous) {
            anonymous = false;
            return null;
        }
        return new ServerInfo(reply.number("node_id"), reply.bytes("cluster_id"), reply.text("server_version"),
                reply.truth("primary"), (reply.number("features") & FEATURE_DELTA_EVENTS) != 0, reply.number("epoch"),
                reply.text("site"));
    }

    /**
     * Refuses a node that would not keep writes in order. The client retries, because a new cluster of release 0.5.0
     * also withholds the feature for a moment. A node without a cluster id has no state yet, and serves no write on
     * this connection.
     */
    private static void requireWriteOrder(Message reply) {
        if ((reply.number("features") & FEATURE_ORDER) == 0
                && (reply.truth("primary") || ClusterCheck.isIdentified(reply.bytes("cluster_id")))) {
            throw VxcException.failed(VxcError.EUNSUPPORTED, "node " + Long.toUnsignedString(reply.number("node_id"))
                    + " (release " + reply.text("server_version") + ") is not supported, because its cluster has a"
                    + " state format below 7: upgrade all servers to release 0.5.0 or later, remove --state-format,"
                    + " and start every member");
        }
    }
}
