package io.bop.vxc.wire;

/** How a message kind is used. */
public enum Role {
    /** A client request that changes nothing. */
    READ,
    /** Any other client request. */
    WRITE,
    /** A node's response. */
    REPLY,
    /** An unsolicited message from a node. */
    EVENT,
    /** A structure within values, rows and lists, which is never sent as a frame. */
    RECORD
}
