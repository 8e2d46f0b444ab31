package io.bop.vxc.vertx.node;

import io.bop.vxc.Entry;
import io.bop.vxc.VxcClient;
import io.bop.vxc.VxcMap;
import io.bop.vxc.WatchEvent;
import io.bop.vxc.WatchListener;
import io.bop.vxc.WatchTarget;
import io.bop.vxc.vertx.data.ValueException;
import io.bop.vxc.vertx.data.Values;
import io.vertx.core.VertxException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Access to Vert.x's HA map in the cluster: publishes this node's entry, and watches the entries of the others.
 *
 * <p>Vert.x does not retry a failed call of this map: it would skip a failover or miscount its quorum for good. So
 * blocking calls here outlast a temporary failure, and return {@code null} as soon as the node is cut off. Thread-safe.
 */
final class HaRegistry {
    /** Emptied in the step in which a node joins an empty cluster for the first time: nothing is left to fail over. */
    static final String MAP = "__vertx.haInfo";

    private final ClusterNode node;
    private final Log log;
    private final Values values;
    private final Sessions sessions;
    private final Backoff backoff = new Backoff();
    private final Supplier<VxcClient> client;
    private final Supplier<HaEntry> own;
    private final BiConsumer<String, String> observer;
    private final Set<CompletableFuture<?>> blocked = new HashSet<>();
    private CompletableFuture<Boolean> nextWrite; // null: the entry needs no further write
    private CompletionStage<Void> writing; // the write in flight, or null
    private boolean failing; // the last write failed, and that is logged
    private boolean cutOff;
    private CompletableFuture<Void> watch; // of the current session

    /** @param observer receives the node id and the text of each entry that another node writes */
    HaRegistry(ClusterNode node, Log log, Sessions sessions, Supplier<VxcClient> client, Supplier<HaEntry> own,
            BiConsumer<String, String> observer) {
        this.node = node;
        this.log = log;
        this.values = node.config().values();
        this.sessions = sessions;
        this.client = client;
        this.own = own;
        this.observer = observer;
    }

    synchronized boolean isCutOff() {
        return cutOff;
    }

    /** Suspends all access until {@link #back}, and releases blocked callers. */
    void cutOff() {
        List<CompletableFuture<?>> waiting;
        synchronized (this) {
            cutOff = true;
            waiting = new ArrayList<>(blocked);
        }
        waiting.forEach(each -> each.complete(null));
    }

    synchronized void back() {
        cutOff = false;
    }

    // ---- this node's entry ----

    /**
     * Writes the current entry. One write is in flight at a time, so that an older entry never overwrites a newer one.
     *
     * @return false if the write failed and is being retried; fails if the server refuses it for good
     */
    CompletionStage<Boolean> publish() {
        CompletableFuture<Boolean> written;
        synchronized (this) {
            if (nextWrite == null) {
                nextWrite = new CompletableFuture<>();
            }
            written = nextWrite;
        }
        write();
        return written;
    }

    private void write() {
        CompletableFuture<Boolean> written;
        CompletionStage<Void> put;
        synchronized (this) {
            if (writing != null || nextWrite == null) {
                return;
            }
            written = nextWrite;
            nextWrite = null;
            HaEntry entry = own.get();
            // Not retried in the next session: another node may own the verticles by then.
            put = cutOff || entry == null ? null
                    : Stages.of(() -> map().put(values.encode(node.id()), values.encode(entry.encode())));
            writing = put;
        }
        if (put == null) {
            written.complete(false);
        } else {
            Stages.whenDone(put, (done, failure) -> written(written, failure));
        }
    }

    private void written(CompletableFuture<Boolean> result, Throwable failure) {
        boolean firstFailure;
        synchronized (this) {
            writing = null;
            firstFailure = failure != null && !failing;
            failing = failure != null;
        }
        if (firstFailure && node.isActive()) {
            log.warn("cannot publish this node's HA verticles to the other nodes: " + failure.getMessage());
        }
        if (failure != null) {
            sessions.dispatchAfter(backoff.after(failure), this::publish);
        } else {
            backoff.reset();
        }
        Stages.complete(result, failure == null, Stages.isTemporary(failure) ? null : failure);
        write();
    }

    /** It is sent at once, because the JVM may exit, and again after a write that a busy server could reorder. */
    synchronized CompletionStage<?> deleteOwn() {
        byte[] key = values.encode(node.id());
        CompletionStage<?> deleted = map().delete(key);
        return writing == null ? deleted : writing.thenCompose(done -> map().delete(key));
    }

    // ---- the entries of other nodes ----

    /** Completes once the observer receives every later change in this session. May be repeated. */
    CompletionStage<Void> watch() {
        CompletableFuture<Void> added = new CompletableFuture<>();
        synchronized (this) {
            if (watch != null) {
                return watch;
            }
            watch = added;
        }
        Stages.whenDone(client.get().watch(WatchTarget.map(MAP), new Changes(added)), (done, failure) -> {
            if (failure != null) {
                forget(added);
            }
            Stages.complete(added, null, failure);
        });
        return added;
    }

    private synchronized void forget(CompletableFuture<Void> ended) {
        if (watch == ended) {
            watch = null;
        }
    }

    /** Watches the map and passes all entries to the observer. Retries until that succeeds. */
    void follow() {
        Stages.whenDone(watch().thenCompose(done -> read()), (entries, failure) -> {
            if (failure == null) {
                entries.remove(node.id());
                entries.forEach(observer);
            } else if (!isCutOff()) {
                sessions.later(this::follow);
            }
        });
    }

    private final class Changes implements WatchListener {
        private final CompletableFuture<Void> added;

        Changes(CompletableFuture<Void> added) {
            this.added = added;
        }

        @Override
        public void event(WatchEvent event) {
            String key = text(event.key());
            if (event.type() != WatchEvent.Type.PUT) {
                if (event.key() == null || node.id().equals(key)) {
                    publish(); // a failover of this node has finished after its return, or the map was cleared
                }
            } else if (key != null && !node.id().equals(key) && text(event.value()) != null) {
                observer.accept(key, text(event.value()));
            }
        }

        @Override
        public void resync(long index) {
            follow();
            publish();
        }

        @Override
        public void lost(String reason) {
            forget(added);
        }
    }

    /** All entries by node id. */
    CompletionStage<Map<String, String>> read() {
        return map().entries().thenApply(rows -> {
            Map<String, String> entries = new LinkedHashMap<>();
            for (Entry row : rows) {
                String key = text(row.key());
                String value = text(row.value());
                if (key != null && value != null) {
                    entries.put(key, value);
                }
            }
            return entries;
        });
    }

    /** Returns null for anything that Vert.x cannot have written. */
    private String text(byte[] bytes) {
        try {
            Object value = bytes == null ? null : values.decode(bytes);
            return value instanceof String ? (String) value : null;
        } catch (ValueException foreign) {
            return null;
        }
    }

    private VxcMap map() {
        return client.get().map(MAP);
    }

    // ---- blocking calls ----

    /** Returns whether the cluster has the current entry. */
    boolean publishAndWait() {
        return Boolean.TRUE.equals(this.<Boolean>await(result -> Stages.into(result, publish())));
    }

    String get(Object key) {
        return text(retried(map -> map.get(values.encode(key))));
    }

    Map<String, String> entries() {
        Map<String, String> entries = retried(map -> read());
        return entries == null ? new LinkedHashMap<>() : entries;
    }

    void removeIfUnchanged(String key, String value) {
        retried(map -> map.removeIf(values.encode(key), values.encode(value)));
    }

    private <T> T retried(Function<VxcMap, CompletionStage<T>> call) {
        return await(result -> attempt(call, result));
    }

    private <T> void attempt(Function<VxcMap, CompletionStage<T>> call, CompletableFuture<T> result) {
        Stages.whenDone(node.inSession(current -> call.apply(map())), (answer, failure) -> {
            if (!Stages.isUnavailable(failure) && !Stages.isDenied(failure) || !node.isActive()) {
                Stages.complete(result, answer, failure);
            } else if (!result.isDone()) {
                sessions.later(() -> attempt(call, result));
            }
        });
    }

    private <T> T await(Consumer<CompletableFuture<T>> start) {
        if (node.isDispatcher()) {
            throw new IllegalStateException("the map " + MAP + " blocks and cannot be used on the dispatcher thread");
        }
        CompletableFuture<T> result = new CompletableFuture<>();
        synchronized (this) {
            if (cutOff) {
                return null;
            }
            blocked.add(result);
        }
        try {
            start.accept(result);
            return result.get();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new VertxException("interrupted while waiting for the map " + MAP, e);
        } catch (ExecutionException e) {
            throw e.getCause() instanceof RuntimeException
                    ? (RuntimeException) e.getCause() : new VertxException(e.getCause());
        } finally {
            synchronized (this) {
                blocked.remove(result);
            }
        }
    }
}
