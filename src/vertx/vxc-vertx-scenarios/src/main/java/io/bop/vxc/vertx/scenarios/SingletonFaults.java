package io.bop.vxc.vertx.scenarios;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bop.vxc.VxcClient;
import io.bop.vxc.testing.Measure;
import io.bop.vxc.testing.Settings;
import io.bop.vxc.testing.Vxcd;
import io.bop.vxc.testing.Wait;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

/**
 * A singleton verticle in several JVMs, under real faults. {@code VXC_TEST_SEED} fixes the choices but not the timing,
 * and {@code VXC_JAVA_SINGLETON_FAULTS} sets their number.
 *
 * <p>A partitioned leader has one second to stop before its session expires, which a busy machine can exceed. So an
 * overlap fails the test only if the former leader's session is alive. The limits tier permits none.
 */
public abstract class SingletonFaults extends Scenario {
    private static final int APPLICATIONS = 3;
    private static final int SESSION_TIMEOUT_MS = 3000;

    private final Random random = new Random(Settings.seed());
    private final List<Instance> instances = new ArrayList<>();
    private Vxcd[] servers;
    private int launches;
    private int checkedLines;

    private final class Instance {
        final Links links = closing(new Links(servers));
        final NodeProcess process = closing(new NodeProcess(links.config().put("sessionTimeoutMs", SESSION_TIMEOUT_MS),
                folder.resolve("application-" + launches++ + ".log")));

        Instance campaign() {
            assertEquals("done", process.ask("singleton " + folder));
            return this;
        }

        boolean leads() {
            return process.ask("leadership").startsWith("held");
        }
    }

    private void start(int count) {
        servers = three();
        for (int i = 0; i < count; i++) {
            instances.add(new Instance());
        }
        instances.forEach(Instance::campaign);
    }

    private Instance awaitLeader(List<Instance> among) {
        Instance[] found = new Instance[1];
        Wait.until("an application leads", () -> {
            found[0] = among.stream().filter(Instance::leads).findAny().orElse(null);
            return found[0] != null;
        });
        return found[0];
    }

    @Test
    void aSingletonOverlapsOnlyAfterItsSessionHasExpired() {
        start(APPLICATIONS);
        List<Runnable> faults = Arrays.asList(this::partitionUntilTakeover, this::partitionBriefly, this::killLeader,
                this::failOver, this::failOverInPartition);
        int count = Settings.number("VXC_JAVA_SINGLETON_FAULTS", faults.size());
        for (int i = 0; i < count; i++) {
            if (i % faults.size() == 0) {
                Collections.shuffle(faults, random);
            }
            faults.get(i % faults.size()).run();
            checkedJournal(); // before a later fault ends the former leader's session
        }
        awaitLeader(instances);
        List<String> journal = checkedJournal();
        long overlaps = journal.stream().filter(line -> line.startsWith("overlap ")).count();
        print("%d faults, %d leaderships, %d overlaps", count, journal.size(), overlaps);
        Measure.report("overlaps", overlaps);
        assertTrue(journal.size() > count / faults.size() * 2, journal::toString);
        long previous = 0;
        for (String line : journal) {
            assertTrue(number(line) > previous, () -> line + " in " + journal);
            previous = number(line);
        }
    }

    /** Returns the journal, and asserts that each new overlap is with a leader whose session has expired. */
    private List<String> checkedJournal() {
        List<String> journal = journal();
        long guardSession = 0; // of the latest leader that got the file lock
        for (int i = 0; i < journal.size(); i++) {
            String[] words = journal.get(i).split(" ");
            if (words[0].equals("start")) {
                guardSession = Long.parseLong(words[1]);
            } else if (i >= checkedLines) {
                assertExpired(guardSession, journal.get(i) + " in " + journal);
            }
        }
        checkedLines = journal.size();
        return journal;
    }

    private void assertExpired(long session, String overlap) {
        try (VxcClient operator = client(Vxcd.endpoints(servers))) {
            assertTrue(Wait.of(operator.cluster().sessions()).stream().noneMatch(each -> each.session() == session),
                    () -> "session " + session + " is alive despite " + overlap);
        }
    }

    private List<String> journal() {
        try {
            return Files.readAllLines(folder.resolve(GuardedSingleton.JOURNAL));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static long number(String line) {
        return Long.parseLong(line.substring(line.lastIndexOf(' ') + 1));
    }

    private List<Instance> without(Instance instance) {
        List<Instance> others = new ArrayList<>(instances);
        others.remove(instance);
        return others;
    }

    private void partitionUntilTakeover() {
        Instance leader = awaitLeader(instances);
        leader.links.partition(random.nextBoolean());
        awaitLeader(without(leader));
        Wait.until("the partitioned leader stops", () -> leader.process.ask("singleton-runs").equals("false"));
        leader.links.heal();
    }

    /** It heals before the doubt, between the doubt and the expiry, or afterward. */
    private void partitionBriefly() {
        Instance leader = awaitLeader(instances);
        leader.links.partition(random.nextBoolean());
        pause(SESSION_TIMEOUT_MS / 3 + random.nextInt(SESSION_TIMEOUT_MS * 2 / 3));
        leader.links.heal();
    }

    private void killLeader() {
        Instance leader = awaitLeader(instances);
        leader.process.kill();
        leader.links.close();
        instances.set(instances.indexOf(leader), new Instance().campaign());
    }

    private void failOver() {
        Vxcd primary = primary(servers);
        primary.kill();
        pause(random.nextInt(SESSION_TIMEOUT_MS / 3));
        primary.start();
    }

    /** The new primary gives the partitioned leader's session a full timeout again. */
    private void failOverInPartition() {
        Instance leader = awaitLeader(instances);
        leader.links.partition(random.nextBoolean());
        pause(random.nextInt(SESSION_TIMEOUT_MS));
        failOver();
        leader.links.heal();
    }

    @Test
    void aPausedLeaderHasALowerTokenThanItsSuccessor() {
        start(2);
        Instance paused = awaitLeader(instances);
        long token = number(paused.process.ask("leadership"));
        paused.process.pause();
        Instance successor = awaitLeader(without(paused));
        long next = number(successor.process.ask("leadership"));
        assertTrue(next > token, next + " after " + token);
        Wait.until("the overlap is detected",
                () -> checkedJournal().stream().anyMatch(line -> line.matches("overlap [1-9][0-9]* " + next)));

        paused.process.tell("leadership"); // the first thing that it does on waking
        paused.process.goOn();
        assertTrue(paused.process.answer().matches("(ended|stopped) " + token));
        Wait.until("its verticle stops", () -> paused.process.ask("leadership").equals("stopped " + token));
        successor.process.kill();
        awaitLeader(Collections.singletonList(paused));
        assertTrue(number(paused.process.ask("leadership")) > next);
    }
}
