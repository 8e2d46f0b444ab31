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

/** The additional sessions that a node opens for locks below state format 6 are reused or closed. */
public abstract class LockSessions extends Scenario {
    /** More acquires than a session accepts behind one that waits. */
    private static final int ACQUIRES = 1100;

    private Vxcd server;
    private Node node;
    private VxcClient operator;

    @BeforeEach
    void begin() {
        server = closing(Vxcd.alone(folder.resolve("data"), "--state-format", "5"));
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
    void locksMoveToTheSessionOfTheNodeAfterAnUpgrade() {
        FencedLock before = of(node.locking("before", 0));
        server.stop();
        closing(Vxcd.on(folder.resolve("data"), server.port)).start();
        Wait.until("the node knows the new format", () -> Wait.of(node.manager.node().inSession(VxcClient::connect))
                .hasSharedLockSessions());

        of(node.locking("after", 0));

        assertEquals(node.session(operator).session(), Wait.of(operator.lock("after").info()).get().session());
        assertTrue(before.isHeld());
        before.release();
        Wait.until("the lock session is closed", () -> sessions() == 0);
        node.close(); // before the second server: an outage that begins during the close delays it by timeoutMs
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
