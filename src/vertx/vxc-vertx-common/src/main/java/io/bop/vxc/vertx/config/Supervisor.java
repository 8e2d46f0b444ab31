package io.bop.vxc.vertx.config;

import io.bop.vxc.core.Endpoint;
import io.bop.vxc.impl.ExponentialBackoff;
import io.bop.vxc.vertx.node.Log;
import io.bop.vxc.vertx.node.Threads;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * The thread that keeps the node of one data directory running. Every owner has one. Each follows the node's address
 * and log; the one with the {@linkplain Ownership supervisor's lock} also starts the node when none is running. A node
 * outlives the JVM that started it, so it is observed through {@link NodeFiles} and not only as a child process.
 *
 * <p>That lock only avoids redundant starts, and its holder may be paused. If no node appears in time, every owner
 * starts one. The lock that vxcd takes on its data directory admits one of them, and the others exit.
 *
 * <p>A failure before the first start has succeeded is final, as are exit statuses 2 and 6, which a restart does not
 * cure. The thread then releases the supervisor's lock, so that a JVM with other settings can try, and only observes. A
 * cluster member tolerates more, because the application can use the other members.
 */
final class Supervisor {
    /** Milliseconds between checks while a node is starting or stopping, and otherwise. */
    private static final int POLL_MS_BUSY = 5;
    private static final int POLL_MS = 100;
    /** Milliseconds before a restart. The pause doubles, and stays below the default session timeout. */
    private static final long PAUSE_MS_MIN = 100;
    private static final long PAUSE_MS_MAX = 5000;
    /** A node that ran for this many milliseconds is not in a crash loop, so the pause starts over. */
    private static final long STABLE_MS = 10_000;
    /** Milliseconds without a node after which an owner no longer waits for the holder of the supervisor's lock. */
    private static final long TAKEOVER_MS = 2000;
    /** The same for the portable node, whose JVM takes seconds to start on a busy machine. */
    private static final long TAKEOVER_MS_PORTABLE = 10_000;
    /** Milliseconds that stopping waits for a node that has not finished starting, and so may not handle signals. */
    private static final long ABORT_MS_MAX = 500;
    /** Milliseconds that a killed node may take to exit. Until then, Windows cannot remove its directory. */
    private static final long KILL_MS_MAX = 5000;
    private static final int CONNECT_MS_MAX = 1000;

    private static final int STATUS_OTHER = 1;
    private static final int STATUS_CONFIGURATION = 2;
    private static final int STATUS_DIRECTORY = 5;
    private static final int STATUS_DATA = 6;
    private static final int STATUS_INTERNAL = 70;
    private static final int STATUS_LOADER = 127;
    private static final int STATUS_SIGNAL_BASE = 128;

    private final ServerConfig config;
    private final NodeFiles files;
    private final Launcher launcher;
    private final Ownership ownership;
    private final NodeLog nodeLog;
    private final Log log;
    private final Thread thread = Threads.shared(() -> new Thread(this::run, "vert.x-vxc-supervisor"));
    private final Queue<CompletableFuture<Void>> requests = new ConcurrentLinkedQueue<>();

    // Used only by the thread. Other threads never wait for it, because unpacking may take long.
    private final List<CompletableFuture<Void>> waiting = new ArrayList<>(); // the requests that it has taken
    private boolean started; // a node has been usable
    private boolean givenUp;
    private boolean hidden; // the directory is in use by a process that /proc does not show
    private boolean portReused; // by the last launch
    private boolean portTaken; // the next launch must use another port
    private FileTime startTimeAtLaunch;
    private long launchMs;
    private long runningMs = nowMs(); // when a node was last seen
    private long nextLaunchMs = nowMs();
    private long pauseMs = PAUSE_MS_MIN;
    private Process cleanup;
    private Process examined; // the last child for which a cleanup process was started

    private volatile boolean stopping;
    private volatile boolean unpacking;
    private volatile CompletableFuture<Void> suspension; // null: the node is meant to run
    private volatile Process child; // null once its exit has been handled
    private volatile Process lastChild;
    private volatile boolean running;
    private volatile Endpoint endpoint; // null while the node does not listen
    private volatile Endpoint lastEndpoint;
    private volatile CompletableFuture<IllegalStateException> failure = new CompletableFuture<>();

    Supervisor(ServerConfig config, NodeFiles files, Directories directories, Log log) throws IOException {
        this.config = config;
        this.files = files;
        this.log = log;
        launcher = new Launcher(config, files, directories);
        nodeLog = new NodeLog(files.log);
        ownership = new Ownership(files.ownerLock);
    }

    /**
     * Completes when the node listens or, for a cluster member, runs. It retries a start that was given up, and fails
     * with an IllegalStateException if that happens again.
     */
    synchronized CompletableFuture<Void> start() {
        CompletableFuture<Void> usable = new CompletableFuture<>();
        suspension = null;
        requests.add(usable);
        if (thread.getState() == Thread.State.NEW) {
            thread.start();
        }
        LockSupport.unpark(thread);
        return usable;
    }

    /** Kills the child, and launches none until {@link #start}. Completes when it has exited. For a sole owner. */
    synchronized CompletableFuture<Void> suspend() {
        suspension = new CompletableFuture<>();
        LockSupport.unpark(thread);
        return suspension;
    }

    /** Describes a start that has not finished within the given limit, with the remedy. */
    String describeDelay(String limit) {
        if (unpacking) {
            return ManagedServer.cannotStart(config) + "it was not unpacked within " + limit
                    + "; raise the timeout, or set server.unpackDirectory to a faster disk";
        }
        if (running && child == null) {
            return "the vxcd that another process runs in " + files.data + " did not become ready within " + limit
                    + "; see " + files.log + ", and raise the timeout, stop that process or choose another directory";
        }
        return config.binary() + " did not become ready in " + files.data + " within " + limit
                + "; raise the timeout if the state is large or the machine is slow"
                + (lastChild == null ? "" : ". It was started" + nodeLog.excerpt());
    }

    private void resume() {
        if (givenUp) {
            givenUp = false;
            failure = new CompletableFuture<>();
        }
    }

    /**
     * Gives up this JVM's share. Blocks until the node has exited, unless other owners keep it running. Slow unpacking
     * finishes in the background, and starts no node.
     */
    void stop() {
        stopping = true;
        LockSupport.unpark(thread);
        try {
            do {
                thread.join(ABORT_MS_MAX);
            } while (thread.isAlive() && !unpacking);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt(); // the thread finishes on its own
        }
    }

    Endpoint endpoint() {
        return endpoint;
    }

    Endpoint lastEndpoint() {
        return lastEndpoint;
    }

    boolean isRunning() {
        return running;
    }

    boolean isOwn() {
        return child != null;
    }

    Process lastChild() {
        return lastChild;
    }

    /** Completes with the reason when the node is given up and the application cannot do without it. */
    CompletableFuture<IllegalStateException> failure() {
        return failure;
    }

    private void run() {
        while (!stopping) {
            for (CompletableFuture<Void> request = requests.poll(); request != null; request = requests.poll()) {
                waiting.add(request);
                resume();
            }
            try {
                check();
            } catch (IOException | RuntimeException | OutOfMemoryError e) { // this thread holds the locks
                String reason = e instanceof IOException ? Directories.reason((IOException) e) : e.toString();
                if (nowMs() >= nextLaunchMs) { // a lasting failure is reported once per pause
                    failed(new IllegalStateException(ManagedServer.cannotStart(config) + reason, e), !started);
                }
            }
            boolean starting = !started || !waiting.isEmpty() || running && endpoint == null && !config.isMember();
            pause(starting ? POLL_MS_BUSY : POLL_MS);
        }
        try (Ownership share = ownership) {
            leave(share);
        } catch (IOException e) {
            log.error("cannot release the lock on " + files.ownerLock, e);
        }
        if (config.isTemporary()) {
            Directories.removeTree(files.data.getParent());
        }
    }

    private void check() throws IOException {
        if (!ownership.tryOwn()) {
            return;
        }
        nodeLog.forward(this::forward);
        CompletableFuture<Void> suspended = suspension;
        if (suspended != null) {
            killChild();
            suspended.complete(null);
            return;
        }
        if (child != null && !child.isAlive()) {
            exited();
        }
        observe();
        if (givenUp) {
            ownership.stopSupervising();
            return;
        }
        boolean supervising = ownership.trySupervise();
        boolean overdue = nowMs() - runningMs >= (config.isPortable() ? TAKEOVER_MS_PORTABLE : TAKEOVER_MS);
        if (running) { // during a start, a rotation could drop the lines that explain its failure
            runningMs = nowMs();
            if (supervising) {
                nodeLog.rotate();
            } else {
                nodeLog.rotateIfOverdue();
            }
        } else if (child == null && nowMs() >= nextLaunchMs && (supervising || overdue)) {
            launch();
        }
    }

    /** The node's own notice would reach only the owners that saw it start, so {@link #observe} logs one instead. */
    private void forward(String line) {
        if (!config.isPortable() || !line.startsWith("vxcd: portable_node")) {
            log.warn(line);
        }
    }

    private void observe() {
        hidden = hidden && answers(files.endpoint());
        boolean visible = files.isRunning();
        running = visible || hidden || child != null && !files.startTime().equals(startTimeAtLaunch);
        Endpoint now = running ? files.endpoint() : null;
        if (now != null && !now.equals(endpoint)) {
            log.info((child != null ? "started vxcd at " : "using the running vxcd at ") + now + ", data in "
                    + files.data + (child != null ? "" : "; it keeps the release and settings that it started with"));
            if (config.isPortable() && lastEndpoint == null) {
                log.warn("this application uses the portable vxcd, because " + config.bundled().whyPortable()
                        + ". It is for development and tests: one node on loopback, without TLS. In"
                        + " production, use the native vxcd on Linux; see docs/developers/portable.md");
            }
            lastEndpoint = now;
            if (started) {
                resume(); // another JVM may have succeeded
            }
        }
        endpoint = now;
        if (now != null || running && config.isMember()) {
            if (child != null && visible && child != examined && config.isTemporary() && !config.isPortable()) {
                examined = child;
                startCleanup();
            }
            markStarted();
        }
    }

    private void markStarted() {
        started = true;
        waiting.forEach(request -> request.complete(null));
        waiting.clear();
    }

    private void launch() throws IOException {
        unpacking = true;
        try {
            launcher.unpack(log::warn);
        } finally {
            unpacking = false;
        }
        if (stopping || files.isRunning()) { // another owner may have started a node since it was observed
            return;
        }
        int port = config.port() != 0 || portTaken ? config.port() : files.lastPort();
        portReused = port != config.port();
        portTaken = false;
        startTimeAtLaunch = files.startTime();
        child = launcher.startNode(port, nodeLog, log::warn);
        lastChild = child;
        launchMs = nowMs();
    }

    private void startCleanup() {
        try {
            cleanup = launcher.startCleanup();
        } catch (IOException e) {
            log.warn("vxcd or its temporary directory may remain if this JVM exits without closing Vert.x: "
                    + e.getMessage());
        }
    }

    private void stopCleanup() {
        if (cleanup != null) {
            try {
                cleanup.destroyForcibly().waitFor(ManagedServer.STOP_MS_MAX, TimeUnit.MILLISECONDS);
            } catch (InterruptedException e) {
                // It has been killed; only the wait is cut short.
            }
            cleanup = null;
        }
    }

    private void killChild() {
        endpoint = null;
        running = false;
        stopCleanup();
        if (child != null) {
            child.destroyForcibly();
            awaitChild(nowMs() + ManagedServer.STOP_MS_MAX);
        }
    }

    private void exited() {
        int status = child.exitValue();
        child = null;
        endpoint = null;
        stopCleanup();
        if ((status == STATUS_CONFIGURATION || status == STATUS_DIRECTORY) && files.isRunning()) {
            return; // another process was faster
        }
        if (status == STATUS_CONFIGURATION && portReused) {
            portTaken = true; // or the configuration is invalid, which the next launch shows
            return;
        }
        hidden = status == STATUS_DIRECTORY && answers(files.endpoint());
        if (hidden) {
            return;
        }
        if (nowMs() - launchMs >= STABLE_MS) {
            pauseMs = PAUSE_MS_MIN;
        }
        IllegalStateException exit = new IllegalStateException(config.binary() + " exited with status " + status
                + " (" + meaning(status) + ")" + (status > STATUS_SIGNAL_BASE && started ? "" : nodeLog.excerpt())
                + remedy(status));
        if (config.isMember() && status != STATUS_CONFIGURATION) {
            markStarted();
        }
        if (config.isMember() && status == STATUS_DATA) {
            givenUp = true;
            log.error("this member is not restarted, and the application uses the others: " + exit.getMessage(), null);
        } else {
            failed(exit, !started || status == STATUS_CONFIGURATION || status == STATUS_DATA);
        }
    }

    /** On a full disk, the log cannot hold the node's own message. */
    private String remedy(int status) {
        if (status == STATUS_DIRECTORY) {
            return "\nCheck the permissions and free space of " + files.data + "; a new server needs about 130 MiB";
        }
        if (config.isPortable() && nodeLog.excerpt().contains("sun.misc.")) {
            return "\nThe portable vxcd runs on this application's Java runtime, " + System.getProperty("java.home")
                    + ". If it was built with jlink, it needs the module jdk.unsupported";
        }
        if (status == STATUS_LOADER && config.bundled() != null && !config.isPortable()) {
            return "\nThe bundled vxcd needs the shared libraries of the system that built it. For artifacts that run"
                    + " on any Linux, see docs/operators/build.md, \"Build in a container\"";
        }
        if (status != STATUS_DATA || config.bundled() == null) {
            return "";
        }
        return "\nIf a newer release wrote " + files.data + ", upgrade this application's dependency"
                + (config.isMember() ? ". Otherwise, to join as a new member, empty that directory and restart"
                        : ", or set server.directory");
    }

    private void failed(IllegalStateException cause, boolean permanently) {
        if (givenUp) {
            return;
        }
        if (permanently) {
            givenUp = true;
            if (started) {
                log.error("vxcd is not restarted until an application joins again: " + cause.getMessage(), null);
            }
            failure.complete(cause);
            waiting.forEach(request -> request.completeExceptionally(cause));
            waiting.clear();
            return;
        }
        log.warn("restarting vxcd in " + pauseMs + " ms: " + cause.getMessage());
        nextLaunchMs = nowMs() + pauseMs;
        pauseMs = ExponentialBackoff.nextMs(pauseMs, PAUSE_MS_MAX);
    }

    private void leave(Ownership share) throws IOException {
        long endMs = nowMs() + (files.endpoint() != null ? ManagedServer.STOP_MS_MAX : ABORT_MS_MAX);
        boolean watching = config.isPortable() && child != null && running || files.watchesOwners();
        stopCleanup();
        if (child != null && !watching) {
            child.destroy(); // no other owner could stop it; they start their own instead
            awaitChild(endMs);
        }
        while (watching && (child != null && child.isAlive() || files.isRunning()) && nowMs() < endMs) {
            if (share.leave()) {
                return;
            }
            pause(POLL_MS_BUSY);
        }
        awaitChild(endMs);
    }

    private void awaitChild(long endMs) {
        if (child != null) {
            awaitExit(endMs);
            child.destroyForcibly();
            awaitExit(nowMs() + KILL_MS_MAX);
        }
        child = null;
    }

    private void awaitExit(long endMs) {
        while (child.isAlive() && nowMs() < endMs) {
            pause(POLL_MS_BUSY);
        }
    }

    /** Only stop() ends this thread: the node must outlast a container that interrupts all threads. */
    private static void pause(long ms) {
        LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(ms));
        Thread.interrupted();
    }

    private static boolean answers(Endpoint at) {
        if (at == null) {
            return false;
        }
        try (Socket socket = new Socket()) {
            socket.connect(new InetSocketAddress(at.host, at.port), CONNECT_MS_MAX);
            return true;
        } catch (IOException e) {
            return false;
        }
    }

    private String meaning(int status) {
        switch (status) {
            case STATUS_OTHER: // Windows has no status for signals
                return config.isPortable() ? "an I/O error, or its JVM failed or was terminated" : "an I/O error";
            case 0:
                return "stopped";
            case STATUS_CONFIGURATION:
                return "invalid configuration, or the port is in use";
            case STATUS_DIRECTORY:
                return "the data directory is locked, read-only or full";
            case STATUS_DATA:
                return "corrupt data, data of another node or cluster, or rejected by its cluster";
            case STATUS_INTERNAL:
                return "fsync failure or internal error";
            default:
                return status > STATUS_SIGNAL_BASE ? "signal " + (status - STATUS_SIGNAL_BASE)
                        : "not a vxcd exit status";
        }
    }

    private static long nowMs() {
        return TimeUnit.NANOSECONDS.toMillis(System.nanoTime());
    }
}
