package io.bop.vxc.vertx.scenarios;

import static org.junit.jupiter.api.Assertions.assertEquals;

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
import java.util.Random;
import org.junit.jupiter.api.Test;

/**
 * Three JVMs each run an {@link OrderedWriter} under random faults. Every result, and the final state, must be what
 * the submission order implies, and each JVM must make progress after each fault.
 *
 * <p>No check assumes that a call succeeds in time, so a busy machine only adds faults. {@code VXC_TEST_SEED} fixes the
 * choices but not the timing, and {@code VXC_JAVA_ORDER_FAULTS} sets their number.
 */
public abstract class OrderFaults extends Scenario {
    /** One for each JVM. Faults outlast the first, so that calls fail or have an unknown outcome. */
    private static final int[] TIMEOUTS_MS = {1000, 5000, Wait.NEVER_MS};
    private static final int FAULT_MS_MAX = 2000;
    private static final int CALLS_BETWEEN_FAULTS = 30;
    private static final int LOG_LINES_SHOWN = 50;

    private enum Fault {
        PRIMARY_KILL, PRIMARY_STOP, PRIMARY_PAUSE, FOLLOWER_RESTART, TRANSFER, BROKEN_CONNECTIONS, PARTITION,
        APPLICATION_PAUSE, SESSION_EXPIRY
    }

    private final Random random = new Random(Settings.seed());
    private final List<Instance> instances = new ArrayList<>();
    private Vxcd[] servers;
    private VxcClient operator;

    private final class Instance {
        final String name = "application-" + instances.size();
        final Links links = closing(new Links(servers));
        final Path log = folder.resolve(name + ".log");
        final NodeProcess process;

        Instance(int timeoutMs) {
            process = closing(new NodeProcess(links.config().put("timeoutMs", timeoutMs), log));
        }
    }

    @Test
    void writesTakeEffectInSubmissionOrder() throws IOException {
        servers = three();
        operator = client(Vxcd.endpoints(servers));
        for (int timeoutMs : TIMEOUTS_MS) {
            instances.add(new Instance(timeoutMs));
        }
        List<Fault> faults = Arrays.asList(Fault.values());
        int count = Settings.number("VXC_JAVA_ORDER_FAULTS", faults.size());
        try {
            instances.forEach(each -> each.process.ask("start-writes " + each.name + " " + random.nextLong()));
            awaitProgress();
            for (int i = 0; i < count; i++) {
                if (i % faults.size() == 0) {
                    Collections.shuffle(faults, random);
                }
                Fault fault = faults.get(i % faults.size());
                print("%tT fault %d: %s", System.currentTimeMillis(), i + 1, fault);
                inject(fault, random.nextInt(FAULT_MS_MAX), random.nextBoolean());
                awaitProgress();
            }
            instances.forEach(each -> assertEquals("done", each.process.ask("verify-writes"), each.name));
            instances.forEach(each -> print("%s: %s", each.name, each.process.ask("summarize-writes")));
        } catch (AssertionError | RuntimeException e) {
            printLogs();
            throw e;
        }
    }

    /** @param variant which follower is chosen, and whether it stops as planned */
    private void inject(Fault fault, int durationMs, boolean variant) {
        Instance victim = instances.get(random.nextInt(instances.size()));
        Vxcd primary = primary(servers);
        Vxcd follower = servers[(Arrays.asList(servers).indexOf(primary) + (variant ? 1 : 2)) % servers.length];
        switch (fault) {
            case PRIMARY_KILL:
            case PRIMARY_STOP:
                during(fault == Fault.PRIMARY_KILL ? primary::kill : primary::stop, durationMs, primary::start);
                break;
            case PRIMARY_PAUSE:
                during(() -> primary.signal("STOP"), FAULT_MS_MAX / 2 + durationMs, () -> primary.signal("CONT"));
                break;
            case FOLLOWER_RESTART:
                during(variant ? follower::stop : follower::kill, durationMs / 2, follower::start);
                break;
            case TRANSFER:
                Wait.until("the primary changes", () -> Wait.of(operator.cluster().transferPrimary(follower.id)
                        .handle((done, failure) -> failure == null)));
                break;
            case BROKEN_CONNECTIONS:
            case PARTITION:
                during(() -> instances.forEach(each -> each.links.partition(fault == Fault.PARTITION)), durationMs,
                        () -> instances.forEach(each -> each.links.heal()));
                break;
            case APPLICATION_PAUSE:
                during(victim.process::pause, durationMs, victim.process::goOn);
                break;
            default:
                Wait.of(operator.cluster().sessions())
                        .forEach(each -> Wait.of(operator.cluster().expireSession(each.session())));
        }
    }

    private static void during(Runnable begin, int durationMs, Runnable end) {
        begin.run();
        pause(durationMs);
        end.run();
    }

    private void awaitProgress() {
        instances.forEach(each -> each.process.tell("await-writes " + CALLS_BETWEEN_FAULTS));
        instances.forEach(each -> assertEquals("done", each.process.answer(), each.name));
    }

    private void printLogs() throws IOException {
        for (Instance instance : instances) {
            List<String> lines = Files.readAllLines(instance.log);
            lines.subList(Math.max(0, lines.size() - LOG_LINES_SHOWN), lines.size())
                    .forEach(line -> print("%s: %s", instance.name, line));
        }
    }
}
