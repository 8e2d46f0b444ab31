package io.bop.vxc.vertx.scenarios;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bop.vxc.testing.Measure;
import io.bop.vxc.testing.Project;
import io.bop.vxc.testing.Vxcd;
import io.bop.vxc.testing.Wait;
import io.bop.vxc.vertx.data.FencedLock;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The configuration of the migration page, with its real timeouts. */
public abstract class PausesAndCrashes extends Scenario {
    private static final long PAUSE_MS = 45_000;

    private NodeProcess holder;
    private Node other;
    private Future<FencedLock> waiter;

    private static JsonObject documented() {
        List<String> page = Project.lines("docs/developers/migration.md");
        List<String> section = page.subList(page.indexOf("## Pauses and crashes"), page.size());
        return new JsonObject(section.get(section.indexOf("```json") + 1));
    }

    private void start(JsonObject settings) {
        Vxcd server = alone();
        JsonObject config = config(server);
        config.remove("closeGraceMs");
        holder = closing(new NodeProcess(config.mergeIn(settings), folder.resolve("holder.log")));
        other = join(config);
        holder.ask("lock plain");
        holder.ask("consume service");
        assertEquals(holder.id(), other.ask("service"));
        other.consume("service");
        waiter = other.locking("plain", Wait.NEVER_MS);
    }

    /** Returns the milliseconds until the lock has moved. */
    private long kill(String routingMeasurement) {
        long killedNs = System.nanoTime();
        holder.kill();
        Wait.until("routing avoids the holder",
                () -> other.listeners("service").equals(Collections.singletonList(other.id())));
        Wait.until("consecutive requests succeed",
                () -> other.isAnsweredBy(other, "service") && other.isAnsweredBy(other, "service"));
        Measure.report(routingMeasurement, millisSince(killedNs));
        of(waiter);
        return millisSince(killedNs);
    }

    @Test
    void aHolderSurvivesALongPauseButNotAKill() {
        start(documented());
        holder.ask("lock observed");
        assertEquals("true", holder.ask("held observed"));
        holder.ask("singleton " + folder);
        String leadership = holder.ask("leadership");
        assertTrue(leadership.startsWith("held"), leadership);
        Solo.Group successors = new Solo.Group("job");
        of(successors.deploy(other.vertx));

        holder.pause();
        pause(PAUSE_MS);
        holder.tell("held observed"); // its first call on waking
        holder.goOn();
        assertEquals("true", holder.answer());
        assertEquals("1", holder.ask("add counter"));
        assertEquals("true", holder.ask("held observed"));
        assertEquals(leadership, holder.ask("leadership"));
        assertFalse(waiter.isComplete());
        assertFalse(other.news.contains("left " + holder.id()));
        assertEquals(Collections.emptyList(), successors.started);

        long movedMs = kill("routing_ms");
        Measure.report("lock_move_ms", movedMs);
        assertTrue(movedMs < PAUSE_MS, "the lock waited for the session timeout");
        successors.awaitStart(0);
    }

    @Test
    void byDefaultOnlyRoutingFollowsTheGracePeriod() {
        start(new JsonObject());
        holder.ask("add counter"); // renews the session
        long movedMs = kill("default_routing_ms");
        assertTrue(movedMs > other.manager.node().config().sessionTimeoutMs() / 2, "moved after " + movedMs + " ms");
    }
}
