package io.bop.vxc;

import io.bop.vxc.core.ClusterMemory;
import io.bop.vxc.core.Core;
import io.bop.vxc.core.Endpoint;
import io.bop.vxc.core.Router;
import io.bop.vxc.core.SessionWish;
import io.bop.vxc.net.Connection;
import io.bop.vxc.net.Loop;
import io.bop.vxc.tls.ClientCredentials;
import io.bop.vxc.wire.Kind;
import io.bop.vxc.wire.Message;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.SocketAddress;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.LongConsumer;

/**
 * An asynchronous client for vertx-cluster. It sends its calls over one connection at a time.
 *
 * <pre>
 *     VxcClient client = VxcClient.create(new VxcOptions("127.0.0.1:7400"));
 *     client.openSession(20_000);
 *     client.map("greetings").put(key, value).thenCompose(done -&gt; client.counter("visits").addAndGet(1)) …
 *     client.close();
 * </pre>
 *
 * <p>The client finds the primary from any endpoint, learns the addresses of all members, and reconnects with
 * exponential backoff and jitter. If the connection fails while a call is in flight:
 * <ul>
 * <li>a read is retried;
 * <li>a write in a session is resent with the same sequence number, takes effect exactly once, and returns the result
 *     of that one execution;
 * <li>a write without a session fails with an {@linkplain VxcException#isUnknown unknown outcome} if it may have
 *     reached the server.
 * </ul>
 *
 * <p>Every stage completes, with a result or a failure, by the call's timeout at the latest. At most
 * {@link Limits#PENDING_MAX} calls and {@link Limits#PENDING_BYTES_MAX} bytes are in flight. Further calls fail
 * immediately with EBUSY, or wait in a {@linkplain VxcOptions#queueMax(int) queue}.
 *
 * <p>Thread-safe. Each client has one I/O thread. Stages complete and listeners run on {@linkplain
 * VxcOptions#executor(java.util.concurrent.Executor) the executor} in a single order, in which a write's stage
 * completes after the events that the write caused. Code on the executor must not block on a stage of the same client.
 * The stages of a {@linkplain Handle#direct direct} handle keep that order, but may complete on the I/O thread.
 */
public final class VxcClient implements AutoCloseable {
    /** Disables the timeout of {@link #openSession(long, String, long)}. */
    public static final long FOREVER = Long.MAX_VALUE / 4;

    private final VxcOptions options;
    private final CallMode mode;
    private final Dispatcher dispatcher;
    private final Core core;
    private final ClusterMemory memory;
    private final Router router;
    private final Runnable wake = () -> execute(nowMs -> { }, () -> { });
    private final ClientCredentials credentials;
    private final Connection connection;
    private final Loop loop;
    private final Watches watches = new Watches(); // used on the executor
    private final HeldLocks locks;
    private final Admission admission;
    private final Admission urgentAdmission; // separate, so that a flood of other calls rejects no urgent one
    private volatile ServerInfo server = ServerInfo.UNKNOWN;
    private final AtomicBoolean closing = new AtomicBoolean();
    private final CompletableFuture<Void> ended = new CompletableFuture<>();

    private VxcClient(VxcOptions options) throws IOException {
        this.options = options;
        mode = new CallMode(options.timeoutMs);
        locks = new HeldLocks(options);
        dispatcher = new Dispatcher(options.executor);
        admission = new Admission(options.queueMax);
        urgentAdmission = new Admission(options.queueMax);
        Random random = new Random();
        core = new Core(options.clientName, Arguments.name(options.namespace), options.pingIntervalMs, random,
                new Notices(this));
        core.setDeltaEvents(options.deltaEvents);
        core.setTransientObjects(options.transientObjects);
        core.setKeepLostLocks(true); // each HeldLock decides
        core.setWithdrawMs(options.withdrawRegistrationsMs);
        core.setMarkMs(options.markNodeMs);
        core.setLocksOutlastGrace(options.locksOutlastGrace);
        core.setMaxStalenessMs(options.maxStalenessMs);
        memory = options.memory == null ? new ClusterMemory() : options.memory;
        router = new Router(Endpoint.parse(options.endpoints), options.onlyGiven, random, memory);
        credentials = options.credentials.load();
        connection = new Connection(core, router, credentials.secure(options.transport), options.resolver,
                task -> execute(nowMs -> task.run(), () -> { }));
        connection.setCredentials(credentials);
        loop = new Loop(core, connection, this::loopEnded);
    }

    /**
     * Creates a client, which starts to connect immediately.
     *
     * @throws IllegalArgumentException for invalid endpoints, unusable credentials and conflicting TLS settings
     * @throws UncheckedIOException if the process is out of file descriptors
     */
    public static VxcClient create(VxcOptions options) {
        try {
            VxcClient client = new VxcClient(new VxcOptions(options));
            client.memory.addObserver(client.wake);
            client.loop.start();
            return client;
        } catch (IOException e) {
            throw new UncheckedIOException("cannot create the client", e);
        }
    }

    // ---- what is in the cluster ----

    /**
     * Returns a handle for a map without sending a request. Like the other methods that return handles, it throws
     * {@link VxcException} with ETOOBIG if the name exceeds {@link Limits#NAME_SIZE_MAX}.
     */
    public VxcMap map(String name) {
        return new VxcMap(this, Arguments.utf8(name), mode);
    }

    public VxcSet set(String name) {
        return new VxcSet(this, Arguments.utf8(name), mode);
    }

    public VxcMultimap multimap(String name) {
        return new VxcMultimap(this, Arguments.utf8(name), mode);
    }

    public VxcCounter counter(String name) {
        return new VxcCounter(this, Arguments.utf8(name), mode);
    }

    public VxcLock lock(String name) {
        return new VxcLock(this, Arguments.utf8(name), mode);
    }

    public VxcNodes nodes() {
        return new VxcNodes(this, mode);
    }

    public VxcRegistrations registrations() {
        return new VxcRegistrations(this, mode);
    }

    public VxcCluster cluster() {
        return new VxcCluster(this, mode);
    }

    /**
     * Adds a watch to the session. Every later change is delivered once and in order, even across reconnects and a
     * change of primary. If that is impossible, {@link WatchListener#resync} is called.
     */
    public CompletionStage<Watch> watch(WatchTarget target, WatchListener listener) {
        try {
            return submit(new WatchCall(this, watches, target, listener, mode));
        } catch (VxcException tooBig) {
            return failed(tooBig);
        }
    }

    CompletionStage<Void> unwatch(long id) {
        Message request = new Message(Kind.WATCH_REMOVE, id);
        return submit(new ClientCall<>(this, request, mode, reply -> {
            watches.closed(id);
            return null;
        }));
    }

    // ---- the session ----

    /**
     * Opens the client's session. Later writes wait for it, carry sequence numbers and take effect exactly once. Fails
     * with EEXISTS if the client already has a session.
     *
     * @param leaseMs the session timeout: the session expires if the cluster receives nothing from the client for this
     *     long. From {@link Limits#SESSION_TIMEOUT_MS_MIN} to {@link Limits#SESSION_TIMEOUT_MS_MAX}, or 0 for the
     *     server's default
     * @return the session id
     */
    public CompletionStage<Long> openSession(long leaseMs) {
        return openSession(leaseMs, options.clientName);
    }

    /** Opens a session with a name, which the server shows in its listings. */
    public CompletionStage<Long> openSession(long leaseMs, String name) {
        return openSession(leaseMs, name, options.timeoutMs);
    }

    /**
     * Opens a named session, failing after {@code timeoutMs}. With {@link #FOREVER}, it keeps trying until the client
     * is closed. Meanwhile, writes wait for the session, each up to its own timeout.
     */
    public CompletionStage<Long> openSession(long leaseMs, String name, long timeoutMs) {
        if (leaseMs < 0 || leaseMs > 0xffffffffL) {
            throw new IllegalArgumentException("invalid session timeout: " + leaseMs + " ms");
        }
        return wantSession(0, new byte[0], 1, leaseMs, Arguments.utf8(name), timeoutMs);
    }

    /**
     * Resumes a session that another client has abandoned. The session keeps its locks, but only the loss of locks
     * acquired through this client is reported. Fails with ESESSION if the session no longer exists, and with ESECRET
     * if the secret is wrong.
     */
    public CompletionStage<Long> resumeSession(SessionHandle handle) {
        return wantSession(handle.session(), handle.secret(), handle.nextSequence(), handle.leaseMs(), new byte[0],
                options.timeoutMs);
    }

    private CompletionStage<Long> wantSession(
            long session, byte[] secret, long firstSequence, long leaseMs, byte[] name, long timeoutMs) {
        CompletableFuture<Long> opened = new CallFuture<>(this, () -> { });
        SessionWish wish = new SessionWish(session, secret, firstSequence, leaseMs, name, timeoutMs,
                options.closeGraceMs) {
            @Override
            public void opened(long id) {
                dispatch(() -> opened.complete(id));
            }

            @Override
            public void failed(VxcException failure) {
                dispatch(() -> opened.completeExceptionally(failure));
            }
        };
        execute(nowMs -> core.openSession(wish, nowMs), () -> wish.failed(closed()));
        return opened;
    }

    /** Returns the handle with which another client can resume the session, or {@code null} if none is open. */
    public CompletionStage<SessionHandle> sessionHandle() {
        CompletableFuture<SessionHandle> handle = new CallFuture<>(this, () -> { });
        execute(nowMs -> {
            SessionHandle now = core.sessionId() == 0 ? null
                    : new SessionHandle(core.sessionId(), core.sessionSecret(), core.nextSequence(), core.leaseMs());
            dispatch(() -> handle.complete(now));
        }, () -> handle.completeExceptionally(closed()));
        return handle;
    }

    /**
     * Requests an earlier warning of session expiry, for applications that need time to stop work that another client
     * would take over. From now on, {@link ClientListener#sessionDoubtful} is called {@code aheadMs} before the session
     * could expire, but not before half of the timeout has passed. It is also called if the connection was closed and
     * cannot be restored.
     *
     * @param graceMs the minimum time that the server waits for this client after its connection closes, if it does not
     *     wait for the whole session timeout ({@link VxcOptions#closeGraceMs(long)}). Allow enough time to find a new
     *     primary
     */
    public void doubtAhead(long aheadMs, long graceMs) {
        if (aheadMs < 0 || graceMs < 0 || graceMs > 0xffffffffL) {
            throw new IllegalArgumentException("invalid advance warning of " + aheadMs + " ms with a grace period of "
                    + graceMs + " ms");
        }
        execute(nowMs -> core.doubtAhead(aheadMs, graceMs), () -> { });
    }

    /** Closes the session. Its locks, registrations, watches and node entry are removed when the stage completes. */
    public CompletionStage<Void> closeSession() {
        locks.disableAll();
        return submit(new ClientCall<>(this, new Message(Kind.SESSION_CLOSE), mode, reply -> {
            sessionEnded("the session was closed");
            return null;
        }));
    }

    /** On the executor. */
    void sessionEnded(String reason) {
        locks.sessionEnded(reason);
        watches.lost(reason);
    }

    // ---- the connection ----

    /** Returns a stage that completes when any server, not necessarily the primary, has responded. */
    public CompletionStage<ServerInfo> connect() {
        return submit(new ClientCall<>(this, new Message(Kind.STATUS), mode, reply -> server));
    }

    /** Returns the server that the client was most recently connected to. */
    public ServerInfo server() {
        return server;
    }

    /**
     * Returns the highest epoch seen in the cluster, or 0 before the first connection. It is 1 plus the number of site
     * failovers. The client never uses a node in a lower epoch.
     */
    public long epoch() {
        return router.epoch();
    }

    void server(ServerInfo server) {
        this.server = server;
    }

    /** Returns the local address of the most recent connection, or {@code null} before the first. */
    public SocketAddress localAddress() {
        return connection.localAddress();
    }

    /** Returns whether the current thread is the I/O thread of any client, which must never block. */
    public static boolean isIoThread() {
        return Loop.isLoopThread();
    }

    // ---- the end ----

    /**
     * Closes the session, if any, behind the earlier calls, and then the client. The calls that remain fail with
     * ECANCELED. Always completes.
     */
    public CompletionStage<Void> shutdown() {
        if (!closing.compareAndSet(false, true)) {
            return ended;
        }
        locks.disableAll();
        execute(nowMs -> {
            if (core.sessionId() == 0) {
                loop.stop();
            } else {
                closeSession().whenComplete((done, failure) -> loop.stop());
            }
        }, () -> { });
        return ended;
    }

    /**
     * Closes the client immediately and leaves the session to expire, as if the process had exited. Always completes.
     */
    public CompletionStage<Void> abandon() {
        loop.stop();
        return ended;
    }

    /** Calls {@link #shutdown} and waits for it. On the client's executor, it returns without waiting. */
    @Override
    public void close() {
        CompletionStage<Void> end = shutdown();
        if (dispatcher.isHere()) {
            return;
        }
        try {
            end.toCompletableFuture().get(2 * options.timeoutMs, TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            abandon();
            Thread.currentThread().interrupt();
        } catch (ExecutionException | TimeoutException e) {
            abandon();
        }
    }

    private void loopEnded() {
        memory.removeObserver(wake);
        Throwable failure = loop.failure();
        String reason = failure == null ? "the client was closed" : closed().text();
        if (failure != null) {
            tell(listener -> listener.failed(failure));
        }
        dispatch(() -> sessionEnded(reason));
        if (failure != null && core.hasSession()) {
            long session = core.sessionId();
            tell(listener -> listener.sessionLost(session, reason));
        }
        dispatch(() -> ended.complete(null));
    }

    // ---- calls ----

    <T> CompletionStage<T> submit(ClientCall<T> call) {
        try {
            (call.mode.ordering.isUrgent() ? urgentAdmission : admission).enter(call);
        } catch (VxcException busy) {
            call.report(options.callObserver, busy);
            return failed(busy);
        }
        execute(nowMs -> {
            call.submitted();
            core.submit(call, nowMs);
        }, () -> call.failed(closed()));
        return call.future;
    }

    void cancel(ClientCall<?> call) {
        execute(nowMs -> core.cancel(call, nowMs), () -> { });
    }

    /** @param failure {@code null} if the call has succeeded */
    void ended(ClientCall<?> call, VxcException failure) {
        call.report(options.callObserver, failure);
        call.releaseSlot();
    }

    <T> CompletionStage<T> failed(VxcException failure) {
        CompletableFuture<T> future = new CompletableFuture<>();
        future.completeExceptionally(failure);
        return future;
    }

    boolean isInCallback() {
        return dispatcher.isHere();
    }

    void dispatch(Runnable task) {
        dispatcher.execute(task);
    }

    /** Called on the I/O thread, which runs the task itself if that keeps the order. */
    void dispatchDirectly(Runnable task) {
        dispatcher.executeDirectly(task);
    }

    private VxcException closed() {
        Throwable failure = loop.failure();
        return failure == null ? VxcException.failed(VxcError.ECANCELED, "the client is closed")
                : VxcException.failed(VxcError.EIO, "the client has failed: " + failure);
    }

    private void execute(LongConsumer work, Runnable otherwise) {
        loop.execute(new Loop.Task() {
            @Override
            public void run(long nowMs) {
                work.accept(nowMs);
            }

            @Override
            public void rejected() {
                otherwise.run();
            }
        });
    }

    // ---- locks and notices ----

    /**
     * Returns the id of the session if it has a lock on which the application may still rely, and otherwise 0. A write
     * that is made meanwhile is never sent in a later session, where it could overwrite the next holder's data.
     *
     * @hidden
     */
    public long lockSession() {
        return locks.session();
    }

    HeldLocks locks() {
        return locks;
    }

    boolean holds(long token) {
        return connection.holds(token, Loop.nowMs());
    }

    /** Its holder was told that it is lost. */
    void giveUp(HeldLock lock) {
        execute(nowMs -> core.giveUpLock(lock.token(), nowMs), () -> { });
    }

    /** Releases the lock in the background, for as long as that takes. */
    void discard(HeldLock held) {
        locks.remove(held);
        held.submitRelease(ordering -> execute(
                nowMs -> core.discardLock(held.session, held.lock.name, held.token(), ordering, nowMs), () -> { }));
    }

    Watches watches() {
        return watches;
    }

    ClientCredentials credentials() {
        return credentials;
    }

    ClusterMemory memory() {
        return memory;
    }

    Connection connection() {
        return connection;
    }

    /** Tells the listener, on the executor. */
    void tell(Consumer<ClientListener> notice) {
        dispatch(() -> notice.accept(options.listener));
    }
}
