package io.bop.vxc;

import io.bop.vxc.wire.Kind;
import io.bop.vxc.wire.Message;

/** A member of the cluster. Immutable. */
public final class Member {
    /** The role of a member in the cluster. */
    public enum Role {
        STANDBY,
        VOTER,
        PRIMARY
    }

    private static final Role[] ROLES = Role.values();

    private final Message info;

    private Member(Message info) {
        this.info = info;
    }

    static Member of(byte[] record) {
        Message info = Arguments.record(Kind.MEMBER_INFO, record);
        if (info.number("role") >= ROLES.length) {
            throw VxcException.failed(VxcError.EPROTO, "the server reported a member with an unknown role");
        }
        return new Member(info);
    }

    public long id() {
        return info.number("id");
    }

    public Role role() {
        return ROLES[(int) info.number("role")];
    }

    /** Returns the address as "host:port", or "" if it is unknown. */
    public String address() {
        return info.text("address");
    }

    /** Returns the member's site. */
    public String site() {
        return info.text("site");
    }

    /**
     * Returns an upper bound of the member's replication lag in milliseconds, or -1 if it is unknown. A node knows its
     * own lag, and the primary knows that of every member.
     */
    public long lagMs() {
        Long lagMs = info.optional("lag_ms");
        return lagMs == null ? -1 : lagMs;
    }

    /** Returns the highest Raft log index that the member is known to have stored durably. Set by the primary only. */
    public long matchIndex() {
        return info.number("match_index");
    }

    /**
     * Returns the milliseconds since the primary last received a message from this member, or -1 if it never has or
     * this member is the primary. Set by the primary only.
     */
    public long silentMs() {
        Long silentMs = info.optional("silent_ms");
        return silentMs == null ? -1 : silentMs;
    }
}
