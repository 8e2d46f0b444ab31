package io.bop.vxc;

/**
 * What happens to a client's connection and session. Called on the client's executor, in one order with stages and
 * watch events. Must not wait for a stage of the same client.
 */
public interface ClientListener {
    /** Ready for requests. @param session its id, 0 when there is none */
    default void connected(long session) {
    }

    /** The connection is gone, and is being made again. */
    default void disconnected(String reason) {
    }

    /**
     * The cluster does not admit this client: authentication has failed (EDENIED), or the user's connection limit
     * keeps it from resuming its session (ELIMIT). Calls fail with the same error until {@link #connected}. The client
     * rereads its credentials and retries by itself. Called once, not for each attempt.
     */
    default void denied(VxcException reason) {
    }

    /**
     * Nothing was heard for nine tenths of the session's lease: it may be over soon. Its locks count as lost from here
     * on, each is told. Then comes {@link #sessionConfirmed} or {@link #sessionLost}.
     */
    default void sessionDoubtful(long session) {
    }

    /** It was in doubt, and lives: with its registrations, watches and node entry, but without its locks. */
    default void sessionConfirmed(long session) {
    }

    /**
     * The session has expired or was ended by somebody else; its locks, registrations, watches and node entry are gone.
     * Writes fail with ESESSION until {@link VxcClient#openSession} opens another one.
     */
    default void sessionLost(long session, String reason) {
    }

    /** A lock that this client held is held no more; told for each one before {@link #sessionLost}. */
    default void lockLost(String name, long token, String reason) {
    }

    /** Events were missed: what is watched is to be read again. Each watch is told too. */
    default void resync(long index) {
    }

    /**
     * The client's I/O thread hit an error from which it cannot recover. The client is closed and all calls fail with
     * EIO; create a new one. If a session was open or being opened, {@link #sessionLost} follows.
     */
    default void failed(Throwable cause) {
    }
}
