package io.bop.vxc.vertx.node;

import io.bop.vxc.WatchTarget;
import io.bop.vxc.vertx.data.SharedWatch;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;

/**
 * Reports the leader of an election. A lock's events do not name the holder's node, so each one causes a read. Used on
 * the context that created it.
 */
final class LeaderWatch {
    private final ClusterNode node;
    private final Election election;
    private final Handler<Leader> handler;
    private final Executor context;
    private final Backoff backoff = new Backoff();
    private final CompletableFuture<SharedWatch> opened = new CompletableFuture<>();
    private SharedWatch watch;
    private Leader reported;
    private boolean reading = true; // or about to
    private boolean changed; // since the read began

    private LeaderWatch(ClusterNode node, Election election, Handler<Leader> handler) {
        this.node = node;
        this.election = election;
        this.handler = handler;
        Context caller = node.vertx().getOrCreateContext();
        Contexts.continueOn(node, caller);
        context = task -> Contexts.run(caller, task);
    }

    static Future<SharedWatch> open(ClusterNode node, Election election, String name, Handler<Leader> handler) {
        LeaderWatch leaders = new LeaderWatch(node, election, handler);
        CompletionStage<SharedWatch> added = Stages.of(() -> SharedWatch.open(node, () -> WatchTarget.lock(name),
                event -> leaders.context.execute(leaders::lockChanged)).toCompletionStage());
        Stages.whenDone(added, leaders.context, leaders::start);
        return Contexts.future(node.vertx(), leaders.opened);
    }

    private void start(SharedWatch added, Throwable failure) {
        if (failure != null) {
            opened.completeExceptionally(failure);
            return;
        }
        watch = added;
        read();
    }

    private void lockChanged() {
        changed = true;
        if (!reading) {
            read();
        }
    }

    private void read() {
        reading = true;
        changed = false;
        Stages.whenDone(election.read(), context, (leader, failure) -> {
            if (failure != null && opened.completeExceptionally(failure)) {
                watch.close();
            } else if (watch.isClosed()) {
                opened.complete(watch);
            } else if (failure != null) {
                node.dispatchAfter(backoff.after(failure), () -> context.execute(this::read));
            } else {
                report(leader);
            }
        });
    }

    /** The handler comes last, because it may throw. The future completes after it, in a later task. */
    private void report(Leader leader) {
        backoff.reset();
        reading = false;
        if (changed) {
            read();
        }
        if (opened.complete(watch) || !Objects.equals(leader, reported)) {
            reported = leader;
            handler.handle(leader);
        }
    }
}
