package io.bop.vxc.core;

import static io.bop.vxc.wire.Kind.CHECKPOINT;
import static io.bop.vxc.wire.Kind.MEMBER_ADD;
import static io.bop.vxc.wire.Kind.MEMBER_TRANSFER;

import io.bop.vxc.wire.Kind;
import io.bop.vxc.wire.Role;

/** Classifies request kinds. */
public final class Operations {
    private Operations() {
    }

    /** Returns whether the request is safe to repeat because it does not change the state. Checkpoints qualify. */
    public static boolean isRead(Kind kind) {
        return kind.role == Role.READ || kind == CHECKPOINT;
    }

    /**
     * Changes of the membership stand in no session's sequence, and "busy" is an answer to them that says what to do.
     */
    static boolean isOfMembers(Kind kind) {
        return kind.number >= MEMBER_ADD.number && kind.number <= MEMBER_TRANSFER.number;
    }

    /** Whether a node may serve the request without confirming that it is the primary. */
    static boolean needsNoQuorum(Kind kind) {
        switch (kind) {
            case MEMBER_LIST:
            case SNAPSHOT_BEGIN:
            case SNAPSHOT_GET:
            case SNAPSHOT_READ:
            case SNAPSHOT_END:
            case SITE_FAILOVER:
                return true;
            default:
                return false;
        }
    }
}
