package io.bop.vxc;

import io.bop.vxc.wire.Kind;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionStage;

/** Operations on the cluster itself: members, status and client sessions. */
public final class VxcCluster extends Handle<VxcCluster> {
    VxcCluster(VxcClient client, CallMode mode) {
        super(client, null, mode);
    }

    @Override
    VxcCluster with(CallMode mode) {
        return new VxcCluster(client, mode);
    }

    /** Returns all members ordered by id, as known to the primary or, with {@link #stale}, to any node. */
    public CompletionStage<List<Member>> members() {
        return call(() -> message(Kind.MEMBER_LIST), reply -> {
            List<Member> members = new ArrayList<>();
            reply.pairs("rows").forEach(row -> members.add(Member.of(row.second)));
            return members;
        });
    }

    /** Returns the status of the connected node, whatever its role, as the JSON of {@code vxc status -o json}. */
    public CompletionStage<String> status() {
        return call(() -> message(Kind.STATUS), reply -> {
            byte[] json = reply.bytes("value");
            return json == null ? "{}" : Arguments.text(json);
        });
    }

    /**
     * Transfers the primary role to a member, or to the most suitable member if the id is 0. The request is never
     * resent, even within a session.
     */
    public CompletionStage<Void> transferPrimary(long memberId) {
        return done(() -> message(Kind.MEMBER_TRANSFER, memberId));
    }

    /** Returns all sessions, reading page by page like {@link VxcMap#keys}. */
    public CompletionStage<List<SessionInfo>> sessions() {
        return Pages.all(cursor -> page(() -> message(Kind.SESSION_LIST, cursor, 0L)),
                entry -> SessionInfo.of(entry.value()));
    }

    /** Expires a session as if it had timed out. Returns whether it existed. */
    public CompletionStage<Boolean> expireSession(long session) {
        return truth(() -> message(Kind.SESSION_EXPIRE, session));
    }
}
