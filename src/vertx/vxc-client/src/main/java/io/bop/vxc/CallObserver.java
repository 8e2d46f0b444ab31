package io.bop.vxc;

/** Receives the outcome of each call of a client, for metrics. See {@link VxcOptions#callObserver(CallObserver)}. */
@FunctionalInterface
public interface CallObserver {
    /**
     * Called once per call, usually on the client's I/O thread. It must not block or throw.
     *
     * @param operation the name of the request in the wire protocol, such as {@code map_put}
     * @param durationNs the time from the call to its outcome, including queuing, retries and the wait for a lock
     * @param failure {@code null} if the call succeeded
     */
    void completed(String operation, long durationNs, VxcException failure);
}
