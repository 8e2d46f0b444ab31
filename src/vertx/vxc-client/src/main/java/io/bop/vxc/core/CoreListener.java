package io.bop.vxc.core;

import io.bop.vxc.ServerInfo;
import io.bop.vxc.VxcException;
import io.bop.vxc.wire.Message;
import java.util.List;

/** What the core tells beside the outcomes of calls; on the thread that drives it. Must not call the core. */
public interface CoreListener {
    /** Ready for requests. @param session its id, 0 when there is none */
    void connected(ServerInfo server, long session);

    void disconnected(String reason);

    /** The cluster has begun to deny this client. */
    default void denied(VxcException reason) {
        // calls fail with the same reason
    }

    /** The session is gone with all that it owned; {@link #lockLost} was told for each lock before. */
    void sessionLost(long session, String reason);

    /** The lease may be over soon: by this client's own clock, before the server can think so. */
    void sessionDoubtful(long session);

    /** It was in doubt, and the server says that it lives. */
    default void sessionConfirmed(long session) {
        // only who acts on the doubt has something to undo
    }

    void lockLost(byte[] name, long token, String reason);

    /** Watch events (data, members, registrations and their deltas), each once and in order. */
    void event(Message event);

    /** Events up to this index were missed: what is watched is to be read again. */
    void resync(long index);

    /** The addresses of all members, as the server knows them. */
    void members(List<String> addresses);
}
