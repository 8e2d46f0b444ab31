package io.bop.vxc.vertx.scenarios;

import io.bop.vxc.testing.Wait;
import io.vertx.core.AbstractVerticle;
import io.vertx.core.Context;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.ThreadingModel;
import io.vertx.core.Verticle;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/** A place where an application calls the manager. It runs its tasks one at a time, in order. */
final class Caller implements Executor, AutoCloseable {
    /** Whose verticle the caller is. */
    enum Home { NODE, OTHER_VERTX, NONE }

    /** The table of callers, for all of which the rules of locks, order and ownership hold. */
    enum Kind {
        EVENT_LOOP(Home.NODE, ThreadingModel.EVENT_LOOP, false),
        WORKER(Home.NODE, ThreadingModel.WORKER, false),
        /** Vert.x closes the pool with the verticle. */
        WORKER_WITH_OWN_POOL(Home.NODE, ThreadingModel.WORKER, false),
        VIRTUAL_THREAD(Home.NODE, ThreadingModel.VIRTUAL_THREAD, false),
        EXECUTE_BLOCKING(Home.NODE, ThreadingModel.EVENT_LOOP, true),
        PLAIN_THREAD(Home.NONE, null, false),
        FOREIGN_EVENT_LOOP(Home.OTHER_VERTX, ThreadingModel.EVENT_LOOP, false),
        FOREIGN_VIRTUAL_THREAD(Home.OTHER_VERTX, ThreadingModel.VIRTUAL_THREAD, false),
        /** Such as a blocking endpoint of Quarkus 4. */
        FOREIGN_EXECUTE_BLOCKING(Home.OTHER_VERTX, ThreadingModel.EVENT_LOOP, true);

        final Home home;
        final ThreadingModel model;
        final boolean executesBlocking;

        Kind(Home home, ThreadingModel model, boolean executesBlocking) {
            this.home = home;
            this.model = model;
            this.executesBlocking = executesBlocking;
        }

        /** Those that this JVM supports. */
        static List<Kind> all() {
            boolean hasVirtual = Double.parseDouble(System.getProperty("java.specification.version")) >= 21;
            return Arrays.stream(values()).filter(kind -> hasVirtual || kind.model != ThreadingModel.VIRTUAL_THREAD)
                    .collect(Collectors.toList());
        }

        /** For a scenario that needs a cluster for each kind: those that match VXC_JAVA_CALLERS, by default one. */
        static List<Kind> selected() {
            String pattern = System.getenv().getOrDefault("VXC_JAVA_CALLERS", EVENT_LOOP.name());
            return all().stream().filter(kind -> kind.name().matches(pattern)).collect(Collectors.toList());
        }

        /** The same, but only verticles that the manager can stop, and whose context still runs tasks afterward. */
        static List<Kind> selectedOfNode() {
            return selected().stream().filter(kind -> kind.home == Home.NODE && kind != WORKER_WITH_OWN_POOL)
                    .collect(Collectors.toList());
        }

        DeploymentOptions options() {
            DeploymentOptions options = new DeploymentOptions().setThreadingModel(model);
            return this == WORKER_WITH_OWN_POOL ? options.setWorkerPoolName(UUID.randomUUID().toString()) : options;
        }

        /** Whether it can wait for a result in its own code, and not only in a callback. */
        boolean canWait() {
            return home == Home.NONE || executesBlocking || model == ThreadingModel.VIRTUAL_THREAD;
        }
    }

    final Kind kind;
    private final ExecutorService thread; // null in a verticle
    private final Context context; // null for a plain thread

    /** @param parent the context that deploys a verticle of the node */
    Caller(Kind kind, Node node, Executor parent) {
        this.kind = kind;
        thread = kind.home == Home.NONE ? Executors.newSingleThreadExecutor() : null;
        context = kind.home == Home.NONE ? null : kind.home == Home.NODE ? deploy(node.vertx, parent)
                : deploy(OtherVertx.INSTANCE, Runnable::run);
    }

    Caller(Kind kind, Node node) {
        this(kind, node, Runnable::run);
    }

    /** It outlives the nodes, like that of a framework. Its threads are daemons. */
    private static final class OtherVertx {
        static final Vertx INSTANCE = Vertx.vertx(new VertxOptions().setEventLoopPoolSize(2).setUseDaemonThread(true));
    }

    private Context deploy(Vertx vertx, Executor parent) {
        CompletableFuture<Context> started = new CompletableFuture<>();
        Supplier<Verticle> verticle = () -> new AbstractVerticle() {
            @Override
            public void start() {
                started.complete(context);
            }
        };
        Node.of(Wait.of(CompletableFuture.supplyAsync(() -> vertx.deployVerticle(verticle, kind.options()), parent)));
        return Wait.of(started);
    }

    @Override
    public void execute(Runnable task) {
        if (thread != null) {
            thread.execute(task);
        } else if (kind.executesBlocking) {
            context.executeBlocking(Executors.callable(task));
        } else {
            context.runOnContext(none -> task.run());
        }
    }

    /** Runs the task here, and returns its result. */
    <T> T call(Supplier<T> task) {
        return Wait.of(CompletableFuture.supplyAsync(task, this));
    }

    /** Makes the call here, and waits for its future. */
    <T> T await(Supplier<Future<T>> call) {
        return Node.of(call(call));
    }

    /** Waits as the code of a kind that {@linkplain Kind#canWait can} does. It must run here. */
    <T> T block(Future<T> future) throws InterruptedException, ExecutionException {
        return kind.model == ThreadingModel.VIRTUAL_THREAD ? Future.await(future)
                : future.toCompletionStage().toCompletableFuture().get();
    }

    /** As the application does it, which interrupts the verticle's code. */
    void undeploy() {
        Node.of(context.owner().undeploy(context.deploymentID()));
    }

    @Override
    public void close() {
        if (thread != null) {
            thread.shutdownNow();
        } else if (kind.home == Home.OTHER_VERTX && context.owner().deploymentIDs().contains(context.deploymentID())) {
            undeploy();
        }
    }

    @Override
    public String toString() {
        return kind.name();
    }
}
