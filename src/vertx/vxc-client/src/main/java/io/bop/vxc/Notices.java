package io.bop.vxc;

import io.bop.vxc.core.CoreListener;
import io.bop.vxc.wire.Message;
import java.util.List;

/** Hands what the core tells to the client's executor. Called on the thread that drives. */
final class Notices implements CoreListener {
    private final VxcClient client;

    Notices(VxcClient client) {
        this.client = client;
    }

    @Override
    public void connected(ServerInfo server, long session) {
        client.server(server);
        client.dispatch(() -> client.locks().connected(session));
        client.tell(listener -> listener.connected(session));
    }

    @Override
    public void registrationsWithdrawn() {
        client.tell(ClientListener::registrationsWithdrawn);
    }

    @Override
    public void graceEnding(boolean ending) {
        client.tell(listener -> listener.graceEnding(ending));
    }

    @Override
    public void disconnected(String reason) {
        client.tell(listener -> listener.disconnected(reason));
    }

    @Override
    public void denied(VxcException reason) {
        client.tell(listener -> listener.denied(reason));
    }

    @Override
    public void sessionLost(long session, String reason) {
        client.dispatch(() -> client.sessionEnded(reason));
        client.tell(listener -> listener.sessionLost(session, reason));
    }

    @Override
    public void sessionDoubtful(long session) {
        client.tell(listener -> listener.sessionDoubtful(session));
    }

    @Override
    public void sessionConfirmed(long session) {
        client.tell(listener -> listener.sessionConfirmed(session));
    }

    @Override
    public void lockLost(byte[] name, long token, String reason) {
        client.dispatch(() -> client.locks().doubtful(token, reason));
    }

    @Override
    public void event(Message event) {
        client.dispatch(() -> client.watches().event(event));
    }

    @Override
    public void resync(long index) {
        client.dispatch(() -> client.watches().resync(index));
        client.tell(listener -> listener.resync(index));
    }

    @Override
    public void members(List<String> addresses, boolean spanSites) {
        client.connection().learn(addresses, spanSites);
    }
}
