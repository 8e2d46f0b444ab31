package io.bop.vxc;

import io.bop.vxc.wire.Kind;
import io.bop.vxc.wire.Message;

/** The state of a lock as reported by the server. Immutable. */
public final class LockInfo {
    private final Message info;

    private LockInfo(Message info) {
        this.info = info;
    }

    static LockInfo of(byte[] record) {
        return new LockInfo(Arguments.record(Kind.LOCK_INFO, record));
    }

    public String name() {
        return info.text("name");
    }

    public boolean isHeld() {
        return info.truth("held");
    }

    /** Returns the id of the holder's session. */
    public long session() {
        return info.number("session");
    }

    /** Returns the name or node id of the holder's session. */
    public String owner() {
        return info.text("owner");
    }

    public long token() {
        return info.number("token");
    }

    /** Returns the number of waiters. */
    public long waiting() {
        return info.number("waiting");
    }
}
