package io.bop.vxc.vertx.impl;

import io.bop.vxc.core.Ordering;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** The place of one call in the {@link CallQueue}. Describe the call, enter it, wait until it is due, and end it. */
public final class Turn {
    /** What a call is, which decides when its turn must end. */
    public enum Kind {
        /** Its turn ends when its first request has been submitted. */
        READ,
        /** One request. Its turn ends when that has been submitted. */
        WRITE,
        /** A write of several requests. Its turn ends when it has finished. */
        SERIES,
        /** A series that continues on the caller's context, and so never finishes if that is closed meanwhile. */
        SERIES_ON_CONTEXT,
        /** A step of the manager that cannot fail, such as a lock release. It waits without a time limit. */
        BARRIER
    }

    final Kind kind;
    final Ordering ordering;
    final CompletableFuture<Void> due = new CompletableFuture<>();
    final List<ByteBuffer> keys = new ArrayList<>(1);
    String map; // null: another kind of object
    String lock; // null: none
    long bytes;

    // The following are guarded by the queue.
    final List<Turn> followers = new ArrayList<>(0);
    CallQueue queue;
    Object caller;
    long enteredNs;
    int predecessors;
    boolean isCounted; // toward the limits of waiting calls
    boolean isEnded;

    /** @param ordering the lanes of the call's requests */
    public Turn(Kind kind, Ordering ordering) {
        this.kind = kind;
        this.ordering = ordering;
    }

    /** Adds a key that the call uses. A call without any key uses the whole map. Either argument may be null. */
    public Turn on(String mapName, byte[] key) {
        map = mapName;
        if (key != null) {
            keys.add(ByteBuffer.wrap(key));
        }
        return this;
    }

    /** Keeps the call behind a waiting release of this lock, unless the name is {@code null}. */
    public Turn behindRelease(String lockName) {
        lock = lockName;
        return this;
    }

    /** Sets the size of the keys and values that the call retains while it waits. */
    public Turn holding(long size) {
        bytes = size;
        return this;
    }

    public Ordering ordering() {
        return ordering;
    }

    /** Completes on any thread when the call may begin. It fails with EBUSY if the call must not be made. */
    public CompletionStage<Void> due() {
        return due;
    }

    /** Whether the call may begin now. */
    public boolean isDue() {
        return due.isDone() && !due.isCompletedExceptionally();
    }

    /** Lets later calls proceed. It is required after a failure too. Idempotent. */
    public void end() {
        if (queue != null) {
            queue.end(this);
        }
    }

    boolean isSeries() {
        return kind == Kind.SERIES || kind == Kind.SERIES_ON_CONTEXT;
    }

    /** Whether its end may depend on a context. A call of one request may have to begin on one. */
    boolean mayBeAbandoned() {
        return kind != Kind.SERIES && kind != Kind.BARRIER;
    }

    void follow(Turn earlier) {
        earlier.followers.add(this);
        predecessors++;
    }
}
