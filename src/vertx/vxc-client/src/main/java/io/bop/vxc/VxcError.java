package io.bop.vxc;

/** The error codes of the protocol. The meaning of a number never changes. */
public enum VxcError {
    /** Invalid argument. */
    EINVAL(-1, "invalid argument"),
    /** Out of memory. */
    ENOMEM(-2, "out of memory"),
    /** Input/output error. */
    EIO(-3, "input/output error"),
    /** Out of disk space. */
    ENOSPC(-4, "no space"),
    /** The operation cannot be accepted now; retry later. */
    EBUSY(-5, "busy"),
    /** Not found. */
    ENOTFOUND(-6, "not found"),
    /** Already exists. */
    EEXISTS(-7, "already exists"),
    /** A comparison failed. */
    ECONFLICT(-8, "compare failed"),
    /** The outcome is unknown: the operation may have taken effect. */
    EUNKNOWN(-9, "outcome unknown"),
    /** Timed out. */
    ETIMEOUT(-10, "timed out"),
    /** Canceled. */
    ECANCELED(-11, "canceled"),
    /** Not the primary. */
    ENOTPRIMARY(-12, "not the primary"),
    /** A majority of the voters is not available. */
    ENOQUORUM(-13, "no quorum"),
    /** Session unknown or expired. */
    ESESSION(-14, "session unknown or expired"),
    /** Wrong session secret. */
    ESECRET(-15, "wrong session secret"),
    /** The request's sequence number is stale. */
    ESEQUENCE(-16, "stale sequence"),
    /** A name, key, value or frame exceeds its size limit. */
    ETOOBIG(-17, "too big"),
    /** Malformed message. */
    EPROTO(-18, "malformed message"),
    /** Version not supported. */
    EVERSION(-19, "version not supported"),
    /** Unknown message kind. */
    EKIND(-20, "unknown message kind"),
    /** Checksum mismatch. */
    ECRC(-21, "checksum mismatch"),
    /** Corrupt data. */
    ECORRUPT(-22, "damaged data"),
    /** Data of another node or cluster. */
    EFOREIGN(-23, "data of another node or cluster"),
    /** In use by another process. */
    ELOCKED(-24, "in use by another process"),
    /** Read-only. */
    EREADONLY(-25, "read-only"),
    /** Address in use. */
    EADDRINUSE(-26, "address in use"),
    /** Connection closed. */
    ECLOSED(-27, "connection closed"),
    /** Limit reached. */
    ELIMIT(-28, "limit reached"),
    /** Lock not held. */
    ENOTHELD(-29, "lock not held"),
    /** The request is waiting in a queue. */
    EQUEUED(-30, "queued"),
    /** The events are no longer available; read the data again. */
    ERESYNC(-31, "events no longer kept, resynchronise"),
    /** Not supported. */
    EUNSUPPORTED(-32, "not supported"),
    /** Invalid address. */
    EADDRESS(-33, "bad address"),
    /** Authentication failed, or the user lacks permission. */
    EDENIED(-34, "denied"),
    /** An error code that this client does not know. */
    EUNDEFINED(0, "unknown error");

    private static final VxcError[] VALUES = values();

    /** The negative number used in the protocol, or 0 for {@link #EUNDEFINED}. */
    public final int code;
    /** A short human-readable description. */
    public final String text;

    VxcError(int code, String text) {
        this.code = code;
        this.text = text;
    }

    /** Returns the error with this code, or {@link #EUNDEFINED} if the code is unknown. */
    public static VxcError of(long code) {
        return code < 0 && code > -VALUES.length ? VALUES[(int) -code - 1] : EUNDEFINED;
    }
}
