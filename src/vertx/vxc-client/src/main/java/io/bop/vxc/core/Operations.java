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
}
