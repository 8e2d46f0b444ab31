package io.bop.vxc.vertx.node;

/** What the primary has appended to the info of a node that is still a member (docs/reference/protocol.md). */
enum Mark {
    NONE,
    /** Its connection has been closed for {@code closeGraceMs}, but its registrations still exist. */
    CLOSED,
    /** Its grace period has ended, and only a lock keeps its session alive. */
    OUTLASTED;

    /** @param info may be {@code null} */
    static Mark of(byte[] info) {
        byte last = info == null || info.length == 0 ? 0 : info[info.length - 1];
        return last == ' ' ? CLOSED : last == '\t' ? OUTLASTED : NONE;
    }
}
