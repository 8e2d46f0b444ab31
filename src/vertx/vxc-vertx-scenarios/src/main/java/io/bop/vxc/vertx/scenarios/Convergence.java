package io.bop.vxc.vertx.scenarios;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bop.vxc.LockInfo;
import io.bop.vxc.Registration;
import io.bop.vxc.SessionInfo;
import io.bop.vxc.VxcClient;
import io.bop.vxc.testing.Settings;
import io.bop.vxc.testing.Vxc;
import io.bop.vxc.testing.Vxcd;
import io.bop.vxc.testing.Wait;
import io.bop.vxc.vertx.data.FencedLock;
import io.vertx.core.AsyncResult;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/**
 * Vert.x nodes on a cluster of three servers go through rounds of random work and faults. After each round the faults
 * are healed, and registrations, routing, HA verticles, locks, sessions, threads and each application's
 * {@link NodeRegistry}, {@link DataMirrors} and {@link Campaigner} must converge. The ephemeral state must last until
 * the final restart.
 *
 * <p>{@code VXC_TEST_SEED} fixes the choices but not the timing. {@code VXC_JAVA_CONVERGENCE_ROUNDS} sets the length.
 */
public abstract class Convergence extends Scenario {
    private static final int APPLICATIONS = 3;
    private static final List<String> ADDRESSES = Arrays.asList("a", "b", "c");
    private static final List<String> KINDS = Arrays.asList("x", "y");
    /** Each round has every fault once, and every kind of work this often. */
    private static final int WORK_REPEATS = 4;
    /** A pause can outlast a session, and some do not. */
    private static final int PAUSE_MS_MAX = 4000;
    private static final String FOUNDER_MAP = "run.founder";

    private final Random random = new Random(Settings.seed());
    private final List<Application> applications = new ArrayList<>();
    private final Map<String, AtomicInteger> deployed = new TreeMap<>();
    private final Set<String> undeployedKinds = new HashSet<>(); // in this round
    /** Completed deployments. Vert.x keeps one in its HA entry for good if it is undeployed earlier. */
    private final Set<String> known = ConcurrentHashMap.newKeySet();
    private final AtomicInteger unfinished = new AtomicInteger(); // deployments, undeployments and acquires
    private final List<Throwable> failures = new CopyOnWriteArrayList<>();
    private final Solo.Group singleton = new Solo.Group("singleton");
    private Vxcd[] servers;
    private VxcClient operator;
    private int quorum;
    private Path snapshot;
    private String crashed; // in this round, or null

    @Test
    void everythingConvergesAfterRandomFaults() {
        Worker.reset();
        KINDS.forEach(kind -> deployed.put(kind, new AtomicInteger()));
        servers = three();
        operator = client(Vxcd.endpoints(servers));
        long threads = clientThreads();
        quorum = 1 + random.nextInt(2);
        for (int i = 0; i < APPLICATIONS; i++) {
            join();
        }
        applications.forEach(each -> deploy(each, KINDS.get(0)));
        applications.get(0).node.put(FOUNDER_MAP, "founder", "first");
        assertConverges(threads);
        saveSnapshot();
        for (int round = 0; round < Settings.number("VXC_JAVA_CONVERGENCE_ROUNDS", 2); round++) {
            print("round %d, quorum %d", round, quorum);
            runRound(round % 2 == 0);
            assertConverges(threads);
        }
        assertOutageReportsNoDeparture();
        applications.forEach(Application::close);
        applications.forEach(each -> each.campaigner.assertNoMeters());
        assertEquals(Collections.emptyList(), singleton.running);
        applications.clear();
        join();
        assertEquals(Collections.singleton(applications.get(0).node.id()), keys(NodeRegistry.MAP));
        assertEquals(Collections.emptySet(), keys(FOUNDER_MAP));
        applications.forEach(Application::close);
        await("sessions after closing", () -> 0, () -> sessions().size());
        Wait.until("all client threads end", () -> clientThreads() <= threads);
    }

    /** A restore forgets the verticles of a crashed node by design, so a round has one or the other. */
    private void runRound(boolean restore) {
        undeployedKinds.clear();
        crashed = null;
        Worker.RUNNING.forEach(worker -> known.add(worker.deploymentID()));
        print("verticles by node: %s", runningByNode());
        List<Runnable> steps = new ArrayList<>();
        for (int i = 0; i < WORK_REPEATS; i++) {
            add(steps, "add a consumer", () -> pick(applications).addConsumer(pick(ADDRESSES)));
            add(steps, "publish", () -> pick(applications).node.vertx.eventBus().publish(pick(ADDRESSES), "traffic"));
            add(steps, "lock", this::lock);
            add(steps, "write shared data", () -> pick(applications).mirrors.work(random));
        }
        for (int i = 0; i < 2; i++) {
            add(steps, "remove a consumer", () -> pick(applications).removeConsumer(random.nextInt(100)));
            add(steps, "deploy", () -> deploy(pick(applications), pick(KINDS)));
            add(steps, "undeploy", this::undeploy);
            add(steps, "partition", () -> pick(applications).partition(random.nextBoolean()));
            add(steps, "pause", () -> pause(random.nextInt(PAUSE_MS_MAX)));
        }
        add(steps, "heal", () -> pick(applications).heal());
        add(steps, "expire sessions", this::expireSessions);
        add(steps, "step down", () -> singleton.running.forEach(solo -> solo.leadership.stepDown()));
        add(steps, "fail over", this::failOver);
        add(steps, "save a snapshot", this::saveSnapshot);
        if (restore) {
            add(steps, "restore", () -> Vxcd.restore(snapshot, servers));
        } else {
            crash();
        }
        Collections.shuffle(steps, random);
        steps.forEach(Runnable::run);
        applications.forEach(Application::heal);
    }

    private static void add(List<Runnable> steps, String name, Runnable step) {
        steps.add(() -> {
            print("%tT.%<tL step: %s", System.currentTimeMillis(), name);
            step.run();
        });
    }

    private <T> T pick(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    // ---- work ----

    private void join() {
        applications.add(closing(new Application(servers, quorum, singleton)));
    }

    private void deploy(Application application, String kind) {
        unfinished.incrementAndGet();
        deployed.get(kind).incrementAndGet();
        Worker.deploy(application.node, kind).onSuccess(known::add).onFailure(failures::add)
                .onComplete(done -> finished("deploy " + kind, application, done));
    }

    /** Once per kind and round: a second undeployment could hit another copy of the same deployment. */
    private void undeploy() {
        Application application = pick(applications);
        for (Worker worker : Worker.on(application.node)) {
            String kind = worker.kind();
            if (known.contains(worker.deploymentID()) && undeployedKinds.add(kind)) {
                unfinished.incrementAndGet();
                application.node.vertx.undeploy(worker.deploymentID()) // fails if it is being stopped already
                        .onSuccess(done -> deployed.get(kind).decrementAndGet())
                        .onComplete(done -> finished("undeploy " + kind, application, done));
                return;
            }
        }
    }

    private void finished(String what, Application application, AsyncResult<?> outcome) {
        print("%tT.%<tL %s on %s: %s", System.currentTimeMillis(), what, application.node.id(),
                outcome.succeeded() ? "done" : outcome.cause());
        unfinished.decrementAndGet();
    }

    /** One acquire waits behind another while enough others follow to need a second lock session, or a few do. */
    private void lock() {
        Node node = pick(applications).node;
        int others = random.nextInt(WORK_REPEATS) == 0 ? 1100 : 10;
        for (int i = -2; i < others; i++) {
            long holdMs = i < 0 ? 300 : 1;
            unfinished.incrementAndGet();
            node.locking(i < 0 ? "contended" : node.id() + i, 1000).onComplete(lock -> node.vertx.setTimer(holdMs,
                    timer -> {
                        if (lock.succeeded()) {
                            lock.result().release();
                        }
                        unfinished.decrementAndGet();
                    }));
        }
    }

    // ---- faults ----

    private void expireSessions() {
        Random choices = new Random(random.nextLong()); // the number of sessions depends on timing
        for (SessionInfo session : sessions()) {
            if (choices.nextInt(3) > 0) {
                Wait.of(operator.cluster().expireSession(session.session()).exceptionally(unknown -> false));
            }
        }
    }

    private void failOver() {
        Vxcd primary = primary(servers);
        primary.kill();
        primary.start();
    }

    private void saveSnapshot() {
        if (snapshot == null || random.nextBoolean()) { // otherwise the same file may be restored twice
            Path next = folder.resolve("snapshot-" + System.nanoTime());
            Wait.until("a snapshot is saved",
                    () -> Vxc.succeeds("-q", "-e", Vxcd.endpoints(servers), "snapshot", "save", next.toString()));
            snapshot = next;
        }
    }

    /** A node that closes while it is cut off leaves its HA entry behind, as a killed process does. */
    private void crash() {
        join();
        Application victim = applications.remove(random.nextInt(APPLICATIONS));
        print("step: crash %s", victim.node.id());
        victim.partition(false);
        Wait.until("the node is cut off", () -> !victim.node.isConnected());
        victim.close();
        crashed = victim.node.id();
    }

    // ---- checks ----

    private void assertConverges(long threads) {
        await("unfinished calls", () -> 0, unfinished::get);
        assertEquals(Collections.emptyList(), failures);
        Set<String> ids = applications.stream().map(each -> each.node.id()).collect(Collectors.toSet());
        for (Application application : applications) {
            await("members", () -> ids, () -> new HashSet<>(application.node.manager.getNodes()));
            Wait.until("the node is connected", application.node::isConnected);
        }
        assertRegistries(ids);
        await("HA verticles by kind", deployed::toString, this::runningByKind);
        await("HA entries", this::runningByNode, () -> applications.get(0).node.haEntries());
        await("registrations", this::liveConsumers, this::registrations);
        applications.forEach(this::assertRoutes);
        applications.forEach(each -> each.mirrors.assertConverges());
        for (Application application : applications) {
            Wait.until("the lock is free", () -> Wait.of(application.node.locking("contended", Wait.HANG_MS)
                    .onSuccess(FencedLock::release).map(true).otherwise(false).toCompletionStage()));
        }
        Campaigner.assertOneLeader(singleton,
                applications.stream().map(each -> each.campaigner).collect(Collectors.toList()));
        applications.forEach(each -> each.campaigner.assertMeters(APPLICATIONS));
        await("held locks", () -> 1L, () -> sessions().stream().mapToLong(SessionInfo::locksHeld).sum());
        await("waiting candidates", () -> APPLICATIONS - 1L,
                () -> Wait.of(operator.lock(singleton.name).info()).map(LockInfo::waiting).orElse(0L));
        Wait.until("a node has three sessions", () -> sessions().size() <= 3 * APPLICATIONS);
        Wait.until("and one thread for each", () -> clientThreads() <= threads + 3 * APPLICATIONS);
        await("HA verticles by kind", deployed::toString, this::runningByKind);
    }

    /** A restore can bring back the entry of a node that crashed in an earlier round. */
    private void assertRegistries(Set<String> ids) {
        for (Application application : applications) {
            await("the leader", () -> Collections.max(ids), application.registry::leader);
            assertEquals(Collections.emptyList(), application.registry.violations);
        }
        Wait.until("the registry has the live nodes", () -> {
            Set<String> registered = keys(NodeRegistry.MAP);
            return registered.containsAll(ids) && !registered.contains(crashed);
        });
        assertEquals(Collections.singleton("founder"), keys(FOUNDER_MAP));
    }

    private Set<String> keys(String map) {
        return Wait.of(operator.map(map).keys()).stream()
                .map(key -> new String(key, StandardCharsets.UTF_8).substring("s:".length()))
                .collect(Collectors.toSet());
    }

    /** Every node is suspended, but restarted servers expire no session that is resumed in time. */
    private void assertOutageReportsNoDeparture() {
        Set<Long> before = nodeSessions();
        int departures = departures();
        Arrays.stream(servers).forEach(Vxcd::kill);
        applications.forEach(each -> Wait.until("the node is suspended", () -> !each.node.isConnected()));
        Arrays.stream(servers).forEach(Vxcd::start);
        applications.forEach(each -> Wait.until("the node is connected", each.node::isConnected));
        assertRegistries(applications.stream().map(each -> each.node.id()).collect(Collectors.toSet()));
        if (nodeSessions().equals(before)) { // a slow machine can miss the short timeout
            assertEquals(departures, departures());
        }
    }

    private Set<Long> nodeSessions() {
        return sessions().stream().filter(each -> !each.nodeId().isEmpty()).map(SessionInfo::session)
                .collect(Collectors.toSet());
    }

    private int departures() {
        return applications.stream().mapToInt(each -> each.registry.departures.get()).sum();
    }

    private static void await(String what, Supplier<?> expected, Supplier<?> actual) {
        try {
            Wait.until(what, () -> expected.get().equals(actual.get()));
        } catch (AssertionError timeout) {
            assertEquals(expected.get(), actual.get(), what);
        }
    }

    private List<SessionInfo> sessions() {
        return Wait.of(operator.cluster().sessions());
    }

    private String runningByKind() {
        Map<String, Long> counts = new TreeMap<>();
        KINDS.forEach(kind -> counts.put(kind,
                Worker.RUNNING.stream().filter(each -> each.kind().equals(kind)).count()));
        return counts.toString();
    }

    private Map<String, Integer> runningByNode() {
        return applications.stream()
                .collect(Collectors.toMap(each -> each.node.id(), each -> Worker.on(each.node).size()));
    }

    /** "address node", sorted, once per consumer. */
    private List<String> liveConsumers() {
        List<String> all = new ArrayList<>();
        for (Application application : applications) {
            application.consumers.forEach(each -> all.add(each.address() + " " + application.node.id()));
            Worker.on(application.node).forEach(each -> all.add(each.kind() + " " + application.node.id()));
        }
        Collections.sort(all);
        return all;
    }

    private List<String> registrations() {
        List<String> all = new ArrayList<>();
        for (String address : Wait.of(operator.registrations().addresses())) {
            for (Registration registration : Wait.of(operator.registrations().get(address))) {
                all.add(address + " " + registration.nodeId());
            }
        }
        Collections.sort(all);
        return all;
    }

    /** A publication reaches every node with a consumer, and no send goes to a node without one. */
    private void assertRoutes(Application sender) {
        for (String address : ADDRESSES) {
            Set<String> expected = applications.stream()
                    .filter(each -> each.consumers.stream().anyMatch(consumer -> consumer.address().equals(address)))
                    .map(each -> each.node.id()).collect(Collectors.toSet());
            String probe = "probe " + System.nanoTime();
            await("receivers at " + address, () -> expected, () -> {
                sender.node.vertx.eventBus().publish(address, probe);
                return applications.stream().filter(each -> each.received.contains(probe)).map(each -> each.node.id())
                        .collect(Collectors.toSet());
            });
            Wait.until("sends to " + address + " are answered", () -> expected.isEmpty()
                    || sender.isAlwaysAnswered(address));
        }
    }
}
