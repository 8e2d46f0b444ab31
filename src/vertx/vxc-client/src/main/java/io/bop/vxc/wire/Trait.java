package io.bop.vxc.wire;

/** A property of a request that affects how a client sends it. */
public enum Trait {
    /** A node in any role serves it, without confirming that it is the primary. */
    LOCAL,
    /** A write that may be retried like a read. */
    REPEATABLE,
    /** Changes the members. It has no sequence number, and "busy" is final. */
    MEMBERSHIP
}
