package io.bop.vxc.example;

import io.bop.vxc.VxcError;
import io.bop.vxc.VxcException;
import io.bop.vxc.vertx.BopClusterManager;
import io.bop.vxc.vertx.config.ConfigException;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.spi.cluster.NodeListener;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Joins the cluster, runs a {@link Greeter}, a {@link Caller} and a {@link Coordinator}, and prints what happens. */
public final class Main {
    private static final int FAILED = 1;
    private static final int USAGE = 2;
    private static final int NO_SERVER = 3;
    private static final long END_S_MAX = 10;

    private final BopClusterManager manager;
    private final String node;
    private final boolean once;
    private final int httpPort;

    private Main(Options options) {
        manager = new BopClusterManager(options.config());
        node = nameOf(manager.getNodeId());
        once = options.once();
        httpPort = options.httpPort();
    }

    public static void main(String[] arguments) {
        System.setProperty("java.util.logging.SimpleFormatter.format", "%4$s %5$s%6$s%n"); // one line per event
        try {
            Options options = Options.parse(arguments);
            if (options.help()) {
                System.out.println(Options.HELP);
                return;
            }
            new Main(options).run();
        } catch (Options.UsageException e) {
            fail(USAGE, e.getMessage() + "; see --help");
        }
    }

    private void run() {
        Vertx.builder().withClusterManager(manager).buildClustered()
                .onFailure(Main::failToJoin)
                .onSuccess(vertx -> {
                    listenToNodes();
                    say("joined the cluster, " + manager.getNodes().size() + " nodes");
                    start(vertx).onFailure(failure -> fail(FAILED, failure.getMessage()));
                });
    }

    private void listenToNodes() {
        manager.nodeListener(new NodeListener() {
            @Override
            public void nodeAdded(String id) {
                say(nameOf(id) + " has joined, " + manager.getNodes().size() + " nodes");
            }

            @Override
            public void nodeLeft(String id) {
                say(nameOf(id) + " has left, " + manager.getNodes().size() + " nodes");
            }
        });
    }

    private Future<?> start(Vertx vertx) {
        Caller caller = new Caller(node, this::say);
        Future<?> deployed = vertx.deployVerticle(new Greeter(node))
                .compose(id -> vertx.deployVerticle(caller))
                .compose(id -> manager.deploySingleton(Coordinator.ELECTION,
                        leadership -> new Coordinator(leadership, this::say)));
        if (once) {
            return deployed.compose(done -> caller.round()).compose(done -> vertx.close());
        }
        Runtime.getRuntime().addShutdownHook(new Thread(() -> leave(vertx), "leave"));
        return deployed.onSuccess(done -> caller.callForEver())
                .compose(done -> httpPort == 0 ? Future.succeededFuture() : vertx.deployVerticle(new Probes(httpPort)));
    }

    /** Leaves on Ctrl-C, so that the other nodes are notified and the lock is released immediately. */
    private void leave(Vertx vertx) {
        try {
            vertx.close().await(END_S_MAX, TimeUnit.SECONDS);
            say("left the cluster");
        } catch (TimeoutException e) {
            say("cannot leave the cluster within " + END_S_MAX + " s; the session will expire instead");
        }
    }

    private void say(String what) {
        System.out.println(node + "  " + what);
    }

    /** The first characters of a node's id, as vxc node list shows it. */
    static String nameOf(String id) {
        return id.substring(0, Math.min(id.length(), 8));
    }

    private static void failToJoin(Throwable failure) {
        if (failure instanceof ConfigException) {
            fail(USAGE, failure.getMessage());
        }
        fail(isUnreached(failure.getCause()) ? NO_SERVER : FAILED, failure.getMessage());
    }

    private static boolean isUnreached(Throwable cause) {
        return cause instanceof VxcException && ((VxcException) cause).error() == VxcError.ECLOSED;
    }

    private static void fail(int status, String message) {
        System.err.println("example: " + message);
        System.exit(status);
    }
}
