package io.bop.vxc;

import io.bop.vxc.core.Call;
import java.util.function.Consumer;

/**
 * Limits the calls that have not completed: {@link Limits#PENDING_MAX} calls and {@link Limits#PENDING_BYTES_MAX}
 * bytes, and more if the client was made with a queue. An acquire stops counting once the server has queued it.
 * Thread-safe.
 */
final class Admission {
    private final int queueMax;
    private final long bytesMax;
    private final Consumer<Call> slotOwner = this::free;
    private long count;
    private long bytes;

    Admission(int queueMax) {
        this.queueMax = queueMax;
        bytesMax = Limits.PENDING_BYTES_MAX + (queueMax == 0 ? 0 : Limits.QUEUE_BYTES_MAX);
    }

    /**
     * Counts the call until {@link Call#releaseSlot}.
     *
     * @throws VxcException EBUSY if it exceeds a limit
     */
    synchronized void enter(Call call) {
        if (count - queueMax >= Limits.PENDING_MAX || bytes + call.size() > bytesMax) {
            throw VxcException.failed(VxcError.EBUSY, count + " calls (" + bytes + " bytes) are already in flight"
                    + (queueMax == 0 ? "" : " or queued"));
        }
        count++;
        bytes += call.size();
        call.holdSlot(slotOwner);
    }

    private synchronized void free(Call call) {
        count--;
        bytes -= call.size();
    }
}
