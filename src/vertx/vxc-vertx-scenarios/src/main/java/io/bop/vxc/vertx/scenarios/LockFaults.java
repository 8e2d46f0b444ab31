package io.bop.vxc.vertx.scenarios;

import static io.bop.vxc.vertx.scenarios.LockWorkload.ELECTION;
import static io.bop.vxc.vertx.scenarios.LockWorkload.LOCK;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import io.bop.vxc.LockInfo;
import io.bop.vxc.SessionInfo;
import io.bop.vxc.VxcClient;
import io.bop.vxc.testing.Settings;
import io.bop.vxc.testing.Vxcd;
import io.bop.vxc.testing.Wait;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/**
 * Three JVMs run a {@link LockWorkload} under random faults. The checks are:
 *
 * <ul>
 * <li>A fenced read-modify-write loses no update.
 * <li>In nodeLeft, that node's locks and leaderships are free, and a rejoined node has no old lock.
 * <li>A plain lock lasts as long as its node's session. Consumers, the singleton and HA verticles always return.
 * <li>An unfenced write that was made under a lock never takes effect after a write of the next holder.
 * </ul>
 *
 * <p>No check assumes that a session survives, so a busy machine only adds faults. {@code VXC_TEST_SEED} fixes the
 * choices but not the timing, and {@code VXC_JAVA_LOCK_FAULTS} sets their number.
 */
public abstract class LockFaults extends Scenario {
    private static final int SESSION_TIMEOUT_MS = 3000;
    private static final int CLOSE_GRACE_MS = 500;
    private static final int LOG_LINES_SHOWN = 50;

    private enum Fault {
        SHORT_PAUSE, LONG_PAUSE, KILL, CLOSE, PROXY_RESTART, SHORT_PARTITION, LONG_PARTITION, PRIMARY_RESTART, OUTAGE
    }

    /** A node without a plain lock often holds none, so that its grace period applies. */
    private enum Role { HA_AND_PLAIN_LOCK, PLAIN_LOCK, NEITHER }

    private final Random random = new Random(Settings.seed());
    private final List<Instance> instances = new ArrayList<>();
    private final List<Path> logs = new ArrayList<>();
    private Vxcd[] servers;
    private VxcClient operator;
    private LockJournal journal;
    private int plainLocksKept;
    private int plainLocksExpired;

    private final class Instance {
        final Role role;
        final Links links = closing(new Links(servers));
        final Path log = folder.resolve("application-" + logs.size() + ".log");
        final NodeProcess process;
        private long plainSession; // in which the plain lock was granted; 0: none
        private long plainToken;

        Instance(Role role) {
            this.role = role;
            logs.add(log);
            process = closing(new NodeProcess(links.config().put("sessionTimeoutMs", SESSION_TIMEOUT_MS)
                    .put("closeGraceMs", CLOSE_GRACE_MS), role == Role.HA_AND_PLAIN_LOCK ? 1 : 0, log));
        }

        void start() {
            process.ask("workload " + journal.file);
            if (role == Role.HA_AND_PLAIN_LOCK) {
                process.ask("worker " + worker());
            }
        }

        String worker() {
            return "worker-" + process.id();
        }

        /** Returns 0 if the node is not a member. */
        long session() {
            return Wait.of(operator.cluster().sessions()).stream().filter(each -> each.nodeId().equals(process.id()))
                    .mapToLong(SessionInfo::session).findAny().orElse(0);
        }

        boolean reaches(String address) {
            return process.ask("reaches " + address).equals("true");
        }

        /** Checks the plain lock, or acquires it. Returns false if it must be called again. */
        boolean holdsPlainLock() {
            String name = LockWorkload.plainLock(process.id());
            long session = session();
            if (plainSession == 0) {
                plainToken = Long.parseLong(process.ask("relock " + name));
                plainSession = plainToken != 0 && session() == session ? session : 0;
                return plainSession != 0;
            }
            long token = holder(name).map(LockInfo::token).orElse(0L);
            if (session != plainSession) {
                assertNotEquals(plainToken, token, "a rejoined node still has its old lock");
                plainLocksExpired++;
                plainSession = 0;
            } else if (session() == session) {
                assertEquals(plainToken, token, "a plain holder lost its lock although its session survived");
                plainLocksKept++;
                return true;
            }
            return false;
        }
    }

    @Test
    void locksProtectDataAndEndWithTheMembership() throws IOException {
        servers = three();
        operator = client(Vxcd.endpoints(servers));
        journal = closing(new LockJournal(folder.resolve("journal")));
        for (Role role : Role.values()) {
            instances.add(new Instance(role));
        }
        List<Fault> faults = Arrays.asList(Fault.values());
        int count = Settings.number("VXC_JAVA_LOCK_FAULTS", faults.size());
        try {
            instances.forEach(Instance::start);
            settle();
            for (int i = 0; i < count; i++) {
                if (i % faults.size() == 0) {
                    Collections.shuffle(faults, random);
                }
                Fault fault = faults.get(i % faults.size());
                Instance victim = chooseVictim(fault);
                print("%tT fault %d: %s, node %s", System.currentTimeMillis(), i + 1, fault, victim.role);
                inject(fault, victim, random.nextInt(SESSION_TIMEOUT_MS), random.nextBoolean());
                settle();
            }
        } catch (AssertionError | RuntimeException e) {
            printLogs();
            throw e;
        }
        for (Path log : logs) {
            Files.readAllLines(log).forEach(line -> assertFalse(line.contains("AssertionError"), line));
        }
        print("%d faults: %s; plain locks: %d kept, %d expired", count, journal.check(), plainLocksKept,
                plainLocksExpired);
    }

    // ---- faults ----

    private Optional<LockInfo> holder(String lock) {
        return Wait.of(operator.lock(lock).info()).filter(LockInfo::isHeld);
    }

    /** The long faults always hit a writer, so that even a short run has former holders. */
    private Instance chooseVictim(Fault fault) {
        Instance any = instances.get(random.nextInt(instances.size()));
        if (fault != Fault.LONG_PAUSE && fault != Fault.LONG_PARTITION) {
            return any;
        }
        long session = holder(random.nextBoolean() ? LOCK : ELECTION).map(LockInfo::session).orElse(0L);
        return instances.stream().filter(each -> each.session() == session).findAny().orElse(any);
    }

    /** @param variant whether a server stops as planned, or whether a long partition is silent */
    private void inject(Fault fault, Instance victim, int durationMs, boolean variant) {
        switch (fault) {
            case SHORT_PAUSE:
            case LONG_PAUSE:
                victim.process.pause();
                last(fault == Fault.LONG_PAUSE, victim, durationMs);
                victim.process.goOn();
                break;
            case PROXY_RESTART:
            case SHORT_PARTITION:
            case LONG_PARTITION:
                victim.links.partition(fault == Fault.LONG_PARTITION ? variant : fault == Fault.SHORT_PARTITION);
                last(fault == Fault.LONG_PARTITION, victim, durationMs);
                victim.links.heal();
                break;
            case KILL:
                replace(victim);
                break;
            case CLOSE:
                victim.process.ask("close");
                replace(victim);
                break;
            case PRIMARY_RESTART:
                restart(variant, durationMs / 3, primary(servers));
                break;
            default:
                restart(variant, SESSION_TIMEOUT_MS, servers);
        }
    }

    private void last(boolean untilTakeover, Instance victim, int durationMs) {
        if (untilTakeover) {
            Wait.until("the session expires", () -> victim.session() == 0);
            awaitUpdates();
        } else {
            pause(durationMs);
        }
    }

    private void replace(Instance victim) {
        victim.process.kill();
        victim.links.close();
        Instance next = new Instance(victim.role);
        instances.set(instances.indexOf(victim), next);
        next.start();
        Wait.until("the old node has left", () -> victim.session() == 0);
    }

    private static void restart(boolean planned, int downtimeMs, Vxcd... which) {
        Arrays.stream(which).forEach(planned ? Vxcd::stop : Vxcd::kill);
        pause(downtimeMs);
        Arrays.stream(which).forEach(Vxcd::start);
    }

    // ---- recovery ----

    private List<Long> sessions() {
        return instances.stream().map(Instance::session).collect(Collectors.toList());
    }

    /** Waits until everything has worked without a change of sessions. */
    private void settle() {
        Wait.until("the sessions are stable", Wait.NEVER_MS, () -> {
            Wait.until("all nodes are members", () -> !sessions().contains(0L));
            List<Long> before = sessions();
            instances.forEach(this::awaitRecovery);
            awaitUpdates();
            long token = Math.max(holder(LOCK).map(LockInfo::token).orElse(0L),
                    holder(ELECTION).map(LockInfo::token).orElse(0L));
            long limit = instances.stream().mapToLong(each -> each.plainToken).reduce(token, Math::max) + 1;
            if (!sessions().equals(before)) {
                return false;
            }
            instances.forEach(each -> each.process.ask("token-before-fault " + limit));
            return true;
        });
    }

    private void awaitRecovery(Instance instance) {
        for (Instance other : instances) {
            Wait.until(other.role + " reaches " + instance.role, () -> other.reaches(instance.process.id()));
            if (instance.role == Role.HA_AND_PLAIN_LOCK) {
                Wait.until(other.role + " reaches the only instance of the HA verticle", () ->
                        other.reaches(instance.worker())
                                && instance.process.ask("workers " + instance.worker()).equals("1"));
            }
        }
        Wait.until(instance.role + " reaches the singleton", () -> instance.reaches(ELECTION));
        if (instance.role != Role.NEITHER) {
            Wait.until(instance.role + " holds its plain lock", instance::holdsPlainLock);
        }
    }

    private void awaitUpdates() {
        long underLock = journal.value(LOCK);
        long asLeader = journal.value(ELECTION);
        Wait.until("a lock holder makes updates", () -> journal.value(LOCK) > underLock + 1);
        Wait.until("a singleton makes updates", () -> journal.value(ELECTION) > asLeader + 1);
    }

    private void printLogs() throws IOException {
        for (Instance instance : instances) {
            List<String> lines = Files.readAllLines(instance.log);
            lines.subList(Math.max(0, lines.size() - LOG_LINES_SHOWN), lines.size())
                    .forEach(line -> print("%s: %s", instance.role, line));
        }
    }
}
