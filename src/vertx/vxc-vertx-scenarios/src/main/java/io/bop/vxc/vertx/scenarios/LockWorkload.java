package io.bop.vxc.vertx.scenarios;

import io.bop.vxc.testing.Wait;
import io.bop.vxc.vertx.data.FencedData;
import io.bop.vxc.vertx.node.Leadership;
import io.vertx.core.AbstractVerticle;
import io.vertx.core.Context;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.spi.cluster.NodeListener;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/** The application of {@link LockFaults}. It writes under a contended lock and as a singleton, and keeps a journal. */
final class LockWorkload implements NodeListener {
    static final String LOCK = "contended";
    static final String ELECTION = "singleton";
    static final String MAP = "values";

    private static final long STEP_MS = 50;
    private static final int UPDATES_PER_GRANT = 20;

    /** Each lock with a lower token was granted in the session that its holder had before the current fault. */
    volatile long tokenBeforeFault;
    private final Node node;
    private final Vertx vertx;
    private final Context outside;
    private final Path journal;

    LockWorkload(Node node, Path journal) {
        this.node = node;
        vertx = node.vertx;
        outside = vertx.getOrCreateContext();
        this.journal = journal;
    }

    static String plainLock(String nodeId) {
        return "plain-" + nodeId;
    }

    void start() {
        node.manager.nodeListener(this);
        node.consume(node.id());
        Node.of(retry(() -> Generation.present().deploySingleton(vertx, ELECTION, Singleton::new,
                new DeploymentOptions())));
        contend();
    }

    private void contend() {
        retry(() -> node.locking(LOCK, Wait.NEVER_MS)).onSuccess(lock ->
                new Term(LOCK, lock.fencingToken(), lock::isHeld, lock.sharedData()).run(UPDATES_PER_GRANT)
                        .onComplete(done -> {
                            lock.release();
                            contend();
                        }));
    }

    @Override
    public void nodeAdded(String id) {
    }

    @Override
    public void nodeLeft(String id) {
        long limit = tokenBeforeFault;
        for (String name : Arrays.asList(plainLock(id), LOCK, ELECTION)) {
            node.manager.election(name).leader().onSuccess(holder -> {
                boolean kept = holder != null && holder.nodeId().equals(id) && holder.fencingToken() < limit;
                LockJournal.append(journal, kept ? "kept" : "freed", name, kept ? holder.fencingToken() : 0, 0);
            });
        }
    }

    private Future<Void> step() {
        Promise<Void> done = Promise.promise();
        vertx.setTimer(STEP_MS, timer -> done.complete());
        return done.future();
    }

    private <T> Future<T> retry(Supplier<Future<T>> call) {
        return call.get().recover(failure -> step().compose(none -> retry(call)));
    }

    /** The work under one grant. */
    private final class Term {
        private final String name;
        private final long token;
        private final BooleanSupplier held;
        private final FencedData fenced;
        private final Promise<Void> finished = Promise.promise();

        Term(String name, long token, BooleanSupplier held, FencedData fenced) {
            this.name = name;
            this.token = token;
            this.held = held;
            this.fenced = fenced;
        }

        Future<Void> run(int updates) {
            long timer = vertx.setPeriodic(2 * STEP_MS, id -> writeUnfenced());
            update(updates);
            return finished.future().onComplete(done -> vertx.cancelTimer(timer));
        }

        /** The second read waits out a fault, so a former holder writes in its next session: only the fence helps. */
        private void update(int remaining) {
            if (remaining == 0 || !held.getAsBoolean()) {
                finished.complete();
                return;
            }
            read().compose(value -> step().compose(none -> read())
                    .compose(ignored -> fenced.<String, Long>getAsyncMap(MAP))
                    .compose(map -> map.put(name, value + 1))
                    .onComplete(put -> LockJournal.append(journal, put.succeeded() ? "updated" : "failed", name, token,
                            value + 1)))
                    .onComplete(done -> update(remaining - 1));
        }

        private Future<Long> read() {
            return retry(() -> node.getting(MAP, name)).map(value -> value == null ? 0 : (Long) value);
        }

        /** It does not wait for earlier writes, so some are made without a connection. */
        private void writeUnfenced() {
            vertx.sharedData().getCounter(name).onSuccess(counter -> {
                if (held.getAsBoolean()) {
                    Future<Long> written = counter.incrementAndGet();
                    if (held.getAsBoolean()) { // also during the call
                        written.onSuccess(position -> LockJournal.append(journal, "unfenced", name, token, position));
                    }
                }
            });
        }
    }

    private final class Singleton extends AbstractVerticle {
        private final Leadership leadership;

        Singleton(Leadership leadership) {
            this.leadership = leadership;
        }

        @Override
        public void start() {
            node.consumer(ELECTION);
            // Outside the verticle, whose undeployment would cancel the update that the fence must reject.
            outside.runOnContext(none -> new Term(ELECTION, leadership.fencingToken(), leadership::isHeld,
                    leadership.sharedData()).run(Integer.MAX_VALUE));
        }
    }
}
