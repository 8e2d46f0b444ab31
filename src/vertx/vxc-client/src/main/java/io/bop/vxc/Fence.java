package io.bop.vxc;

import io.bop.vxc.wire.Kind;
import io.bop.vxc.wire.Message;
import io.bop.vxc.wire.Part;
import java.util.Collections;
import java.util.Objects;

/** The condition of a fenced write: a lock is held with a token. Only the server evaluates it. Immutable. */
final class Fence {
    private final String lock;
    private final long token;

    Fence(String lock, long token) {
        if (token <= 0) {
            throw new IllegalArgumentException("invalid fencing token " + token + ": pass HeldLock.token()");
        }
        this.lock = Objects.requireNonNull(lock, "lock");
        this.token = token;
    }

    /** The response has the same field names as that of the write. */
    Message enclose(Message write) {
        return new Message(Kind.FENCED_WRITE, Arguments.name(lock), token, Collections.singletonList(Part.of(write)));
    }

    /** Adds what the server's error lacks. */
    VxcException explain(VxcException failure) {
        return failure.error() != VxcError.ENOTHELD ? failure
                : VxcException.failed(VxcError.ENOTHELD, "the write had no effect, because the lock \"" + lock
                        + "\" is not held with the fencing token " + token + "; acquire it again");
    }
}
