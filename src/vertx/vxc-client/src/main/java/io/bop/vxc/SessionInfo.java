package io.bop.vxc;

import io.bop.vxc.wire.Kind;
import io.bop.vxc.wire.Message;

/** The state of a session as reported by the server. Immutable. */
public final class SessionInfo {
    private final Message info;

    private SessionInfo(Message info) {
        this.info = info;
    }

    static SessionInfo of(byte[] record) {
        return new SessionInfo(Arguments.record(Kind.SESSION_INFO, record));
    }

    public long session() {
        return info.number("session");
    }

    public String name() {
        return info.text("name");
    }

    /** Returns the node id under which the session has joined, or "" if it has not joined. */
    public String nodeId() {
        return info.text("node_id");
    }

    /** Returns the user that opened the session, or "" if none was recorded. */
    public String user() {
        return info.text("user");
    }

    /** Returns the program that opened the session, such as its main class or jar, or "" if none was recorded. */
    public String program() {
        return info.text("program");
    }

    /** Returns the host name or address of that program, or "" if none was recorded. */
    public String host() {
        return info.text("host");
    }

    /** Returns the process id of that program, or 0 if none was recorded. */
    public long pid() {
        return info.number("pid");
    }

    /** Returns the session timeout in milliseconds. */
    public long leaseMs() {
        return info.number("timeout_ms");
    }

    public boolean isConnected() {
        return info.truth("connected");
    }

    /** Returns the remote address of the session's connection, or "" if it is not connected. */
    public String address() {
        return info.text("address");
    }

    public long locksHeld() {
        return info.number("locks_held");
    }

    public long registrations() {
        return info.number("registrations");
    }

    public long watches() {
        return info.number("watches");
    }
}
