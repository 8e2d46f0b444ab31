package io.bop.vxc;

/**
 * Receives changes in the state of a client's connection and session. Methods are called on the client's executor, in
 * order with stage completions and watch events. They must not block on a stage of the same client.
 */
public interface ClientListener {
    /**
     * Called when the client is ready for requests.
     *
     * @param session the session id, or 0 if there is no session
     */
    default void connected(long session) {
    }

    /** Called when the connection is lost. The client reconnects automatically. */
    default void disconnected(String reason) {
    }

    /**
     * Called when the cluster rejects this client because authentication failed (EDENIED) or because the user's
     * connection limit prevents it from resuming its session (ELIMIT). Calls fail with the same error until
     * {@link #connected}. The client rereads its credentials and retries automatically. Called once, not for each
     * attempt.
     */
    default void denied(VxcException reason) {
    }

    /**
     * Called when the lease has not been renewed for 90% of the session timeout, so the session may expire soon, or
     * when the client learns of a site failover. Its locks count as lost from now on, and {@link #lockLost} is called
     * for each. Either {@link #sessionConfirmed} or {@link #sessionLost} follows.
     */
    default void sessionDoubtful(long session) {
    }

    /**
     * Called when a session that was in doubt turns out to be alive. It keeps its registrations, watches and node
     * entry, but not its locks.
     */
    default void sessionConfirmed(long session) {
    }

    /**
     * Called when the session has expired or another client has closed it. Its locks, registrations, watches and node
     * entry are removed. Writes fail with ESESSION until {@link VxcClient#openSession} opens a new session.
     */
    default void sessionLost(long session, String reason) {
    }

    /**
     * Called when this client loses a lock. If the session is lost, it is called for each lock before
     * {@link #sessionLost}.
     */
    default void lockLost(String name, long token, String reason) {
    }

    /**
     * Called after a reconnect if the session is alive, but the server has removed its registrations because of
     * {@link VxcOptions#withdrawRegistrationsMs(long)} or {@link VxcOptions#locksOutlastGrace(boolean)}. Add them
     * again.
     */
    default void registrationsWithdrawn() {
    }

    /**
     * Called with true when a closed connection would put the session {@linkplain VxcClient#doubtAhead in doubt} if a
     * lock did not {@linkplain VxcOptions#locksOutlastGrace keep it alive}, and with false when it is resumed.
     *
     * @hidden
     */
    default void graceEnding(boolean ending) {
    }

    /** Called when events were missed, so watched data must be read again. Each watch is notified as well. */
    default void resync(long index) {
    }

    /**
     * The client's I/O thread hit an error from which it cannot recover. The client is closed and all calls fail with
     * EIO; create a new one. If a session was open or being opened, {@link #sessionLost} follows.
     */
    default void failed(Throwable cause) {
    }
}
