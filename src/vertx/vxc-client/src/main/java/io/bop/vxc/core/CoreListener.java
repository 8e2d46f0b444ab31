package io.bop.vxc.core;

import io.bop.vxc.ServerInfo;
import io.bop.vxc.VxcException;
import io.bop.vxc.wire.Message;
import java.util.List;

/** Receives the core's notifications other than call outcomes, on the thread that drives it. Must not call the core. */
public interface CoreListener {
    /**
     * The client is ready for requests.
     *
     * @param session the session id, or 0 if there is no session
     */
    void connected(ServerInfo server, long session);

    void disconnected(String reason);

    /** The server removed the session's registrations while it had no connection. Follows {@link #connected}. */
    default void registrationsWithdrawn() {
        // it happens only after Core.setWithdrawMs or Core.setLocksOutlastGrace
    }

    /** See {@link io.bop.vxc.ClientListener#graceEnding}. */
    default void graceEnding(boolean ending) {
        // it happens only after Core.doubtAhead and Core.setLocksOutlastGrace
    }

    /** The cluster has begun to deny this client. */
    default void denied(VxcException reason) {
        // calls fail with the same reason
    }

    /** The session and everything it owned are lost. {@link #lockLost} has already been called for each lock. */
    void sessionLost(long session, String reason);

    /** The session may expire soon. This is determined by the client's clock, before the server can expire it. */
    void sessionDoubtful(long session);

    /** The server has confirmed that a doubtful session is alive. */
    default void sessionConfirmed(long session) {
        // only who acts on the doubt has something to undo
    }

    void lockLost(byte[] name, long token, String reason);

    /** Watch events (data, members, registrations and their deltas), each once and in order. */
    void event(Message event);

    /** Events up to this index were missed, so watched data must be read again. */
    void resync(long index);

    /** The addresses of all members, as the server knows them, and whether they are in more than one site. */
    void members(List<String> addresses, boolean spanSites);
}
