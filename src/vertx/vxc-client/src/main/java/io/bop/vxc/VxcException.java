package io.bop.vxc;

/**
 * The failure of an operation: an error code, a message, and whether the operation may have taken effect.
 *
 * <p>If {@link #isUnknown()} is false, the operation has not taken effect and never will. If it is true, the outcome is
 * unknown: the operation may have taken effect, or may still do so, but never partially. Do not report it as failed.
 * Only writes can have an unknown outcome.
 *
 * <p>The exception has no stack trace, which would show only this library's thread. Thread-safe.
 */
public final class VxcException extends RuntimeException {
    private static final long serialVersionUID = 1;

    private final VxcError error;
    private final boolean unknown;
    private final boolean denied;
    private final boolean retryRefused;

    private VxcException(VxcError error, String message, boolean unknown, boolean denied, boolean retryRefused) {
        super(error + ": " + message, null, false, false);
        this.error = error;
        this.unknown = unknown;
        this.denied = denied;
        this.retryRefused = retryRefused;
    }

    /** Creates an exception for an operation that has not taken effect. */
    public static VxcException failed(VxcError error, String message) {
        return new VxcException(error, message, false, error == VxcError.EDENIED, false);
    }

    /** Creates an exception for an operation that may have taken effect. */
    public static VxcException unknown(VxcError error, String message) {
        return new VxcException(error, message, true, false, false);
    }

    /**
     * Creates an EUNKNOWN exception for a write whose retry was denied; the first attempt may have taken effect.
     *
     * @hidden
     */
    public static VxcException deniedOnRetry(String reason) {
        return new VxcException(VxcError.EUNKNOWN, "the retry was denied (" + reason
                + "); the first attempt may have taken effect", true, true, true);
    }

    /**
     * Creates an EUNKNOWN exception for a write whose retry was refused, for example for lack of space.
     *
     * @hidden
     */
    public static VxcException refusedOnRetry(VxcError refusal, String reason) {
        return new VxcException(VxcError.EUNKNOWN, "the retry was refused (" + refusal + ": " + reason
                + "); the first attempt may have taken effect", true, false, true);
    }

    public VxcError error() {
        return error;
    }

    /** Returns the message without the leading error name. */
    public String text() {
        return getMessage().substring(error.name().length() + 2);
    }

    /** Returns the numeric error code. */
    public int code() {
        return error.code;
    }

    /** Returns whether the operation may have taken effect, or may still do so. */
    public boolean isUnknown() {
        return unknown;
    }

    /** Whether access was denied: true for EDENIED, and for the EUNKNOWN of a write whose retry was denied. */
    public boolean isDenied() {
        return denied;
    }

    /** Whether the outcome is unknown because a retry was refused or denied, and not because the session was lost. */
    public boolean isRetryRefused() {
        return retryRefused;
    }
}
