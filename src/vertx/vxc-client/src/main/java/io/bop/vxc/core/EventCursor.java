package io.bop.vxc.core;

import io.bop.vxc.wire.Message;

/** How far a session has received its events. */
final class EventCursor {
    private long seenIndex; // replies prove that all events up to it came
    private long eventIndex; // of the newest watch event, …
    private long eventOrdinal; // … its place within the index, …
    private long eventWatch; // … and which of the watches it was for

    /** @param opened false if the session was resumed */
    void granted(Message reply, boolean opened) {
        if (opened) {
            seenIndex = reply.number("index");
        }
        if (reply.truth("resync")) {
            // What is read again now has all up to here in it: none of that is to come a second time.
            eventIndex = reply.number("index");
            eventOrdinal = eventWatch = -1; // unsigned: the largest
            seenIndex = Math.max(seenIndex, eventIndex);
        }
    }

    /**
     * Which events the server is to repeat: those of the newest index too, for some of them may have been on their
     * way; those that came are passed over then.
     */
    long resumeIndex() {
        return eventIndex <= seenIndex ? seenIndex : eventIndex - 1;
    }

    /**
     * A reply proves that all events before it came. A write shares its index with others of the same entry, whose
     * events may be behind its reply; a read is answered between entries.
     */
    void seen(Pending p, long index) {
        seenIndex = Math.max(seenIndex, p.sequence != 0 && index > 0 ? index - 1 : index);
    }

    /** False when a resumed session repeats what has come already. */
    boolean isNew(Message event) {
        long index = event.number("index");
        long ordinal = event.number("ordinal");
        long watch = event.number("watch");
        boolean later = index != eventIndex ? index > eventIndex
                : ordinal != eventOrdinal ? Long.compareUnsigned(ordinal, eventOrdinal) > 0
                : Long.compareUnsigned(watch, eventWatch) > 0;
        if (later) {
            eventIndex = index;
            eventOrdinal = ordinal;
            eventWatch = watch;
        }
        return later;
    }
}
