package io.bop.vxc.vertx.node;

import io.bop.vxc.NodeView;
import io.bop.vxc.VxcError;
import io.bop.vxc.VxcException;
import io.bop.vxc.VxcNodes;
import io.bop.vxc.WatchEvent;
import io.bop.vxc.WatchListener;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Feeds {@link Membership} during one session: a full view at first and after missed events, then each change exactly
 * once. Used on the dispatcher alone.
 */
final class MemberWatch implements WatchListener {
    /** Decides how often a step of joining is tried. */
    interface Attempts {
        <T> CompletionStage<T> run(Supplier<CompletionStage<T>> step);
    }

    private final VxcNodes registry;
    private final Sessions sessions;
    private final Membership members;
    private final NodeDirectory directory;
    private final Consumer<String> beforeLeave;
    private final CompletableFuture<Void> loaded = new CompletableFuture<>();
    private List<WatchEvent> buffered = new ArrayList<>(); // while a view is awaited, else null; replaced by a resync
    private boolean joined;
    private boolean lost;

    /** @param beforeLeave runs before listeners learn that a node has left */
    MemberWatch(VxcNodes registry, Sessions sessions, Membership members, NodeDirectory directory,
            Consumer<String> beforeLeave) {
        this.registry = registry;
        this.sessions = sessions;
        this.members = members;
        this.directory = directory;
        this.beforeLeave = beforeLeave;
    }

    /** Joins once the watch exists: pipelined, a busy server could reorder the two, and a change would be missed. */
    CompletionStage<Void> start(Attempts attempts, Supplier<CompletionStage<NodeView>> join) {
        return attempts.run(() -> registry.watch(this))
                .thenCompose(watch -> attempts.run(() -> join(join)));
    }

    private CompletionStage<Void> join(Supplier<CompletionStage<NodeView>> join) {
        buffered = new ArrayList<>(); // the view will include the events so far
        List<WatchEvent> events = buffered;
        return join.get().thenCompose(view -> {
            joined = true;
            if (events == buffered) {
                load(view);
            } else {
                read();
            }
            return loaded;
        });
    }

    @Override
    public void event(WatchEvent event) {
        if (buffered == null) {
            apply(event);
        } else {
            buffered.add(event);
        }
    }

    @Override
    public void resync(long index) {
        buffered = new ArrayList<>();
        if (joined) {
            read();
        }
    }

    @Override
    public void lost(String reason) {
        lost = true;
        loaded.completeExceptionally(VxcException.failed(VxcError.ESESSION, reason));
    }

    private void read() {
        List<WatchEvent> events = buffered;
        Stages.whenDone(registry.view(), (view, failure) -> {
            if (lost || events != buffered) {
                return;
            }
            if (failure == null) {
                load(view);
            } else if (!loaded.completeExceptionally(failure)) {
                sessions.dispatchAfter(Sessions.RETRY_MS, () -> {
                    if (!lost && events == buffered) {
                        read();
                    }
                });
            }
        });
    }

    private void load(NodeView view) {
        sessions.assertDispatcher();
        List<WatchEvent> events = buffered;
        buffered = null;
        members.update(view.nodeIds());
        directory.reload();
        events.stream().filter(event -> !view.includes(event)).forEach(this::apply);
        loaded.complete(null);
    }

    private void apply(WatchEvent event) {
        sessions.assertDispatcher();
        if (event.type() == WatchEvent.Type.NODE_LEFT) {
            beforeLeave.accept(event.name());
            directory.remove(event.name());
        }
        if (event.type() == WatchEvent.Type.NODE_JOINED) {
            members.joined(event.name());
        } else if (event.type() == WatchEvent.Type.NODE_LEFT) {
            members.left(event.name());
        }
        directory.put(event.name(), event.value());
    }
}
