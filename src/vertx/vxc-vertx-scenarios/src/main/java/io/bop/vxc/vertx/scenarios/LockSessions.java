package io.bop.vxc.vertx.scenarios;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bop.vxc.VxcClient;
import io.bop.vxc.testing.Vxcd;
import io.bop.vxc.testing.Wait;
import io.bop.vxc.vertx.data.FencedLock;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The additional sessions that a node opens while it waits for a lock are reused or closed. */
public abstract class LockSessions extends Scenario {
    /** More acquires than a session accepts behind one that waits. */
    private static final int ACQUIRES = 1100;

    private Node node;
    private VxcClient operator;

    @BeforeEach
    void begin() {
        Vxcd server = alone();
        node = join(config(server).put("sessionTimeoutMs", Wait.HANG_MS));
        operator = client(server.endpoint());
    }

    private long sessions() {
        return Wait.of(operator.cluster().sessions()).stream().filter(each -> each.name().equals(node.id())).count();
    }

    /** Waits for one lock while many others are acquired. Returns it held. */
    private FencedLock waitBehindTraffic(String name) {
        FencedLock first = of(node.locking(name, Wait.HANG_MS));
        Future<FencedLock> second = node.locking(name, Wait.NEVER_MS);
        List<Future<?>> traffic = new ArrayList<>();
        for (int i = 0; i < ACQUIRES; i++) {
            traffic.add(node.locking(name + i, Wait.HANG_MS).onSuccess(FencedLock::release));
        }
        of(Future.all(traffic));
        assertEquals(2, sessions());
        first.release();
        return of(second);
    }

    @Test
    void sessionsAndThreadsReturnToTheirBaseline() {
        of(node.locking("first", Wait.HANG_MS)).release();
        long threads = clientThreads();
        List<FencedLock> held = new ArrayList<>();
        for (String name : new String[] {"a", "b"}) {
            held.add(waitBehindTraffic(name));
            Wait.until("one lock session remains", () -> sessions() == 1);
            Wait.until("the other one's thread ends", () -> clientThreads() <= threads);
        }
        assertTrue(held.stream().allMatch(FencedLock::isHeld));
    }
}
