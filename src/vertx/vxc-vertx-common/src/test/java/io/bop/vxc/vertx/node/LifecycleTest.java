package io.bop.vxc.vertx.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bop.vxc.vertx.node.Lifecycle.State;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

class LifecycleTest {
    private final List<String> actions = new ArrayList<>();
    private final List<Long> steps = new ArrayList<>();
    private Lifecycle node = create(true);

    /** Records the name of each action, and the step of those that have one. */
    private boolean graceEnding;

    private Lifecycle create(boolean rejoins) {
        Lifecycle created = new Lifecycle((Lifecycle.Actions) java.lang.reflect.Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {Lifecycle.Actions.class}, (self, method, arguments) -> {
                    actions.add(method.getName());
                    if (arguments != null && arguments[0] instanceof Long) {
                        steps.add((Long) arguments[0]);
                    }
                    return null;
                }), rejoins);
        assertTrue(created.join());
        return created;
    }

    private long step() {
        return steps.get(steps.size() - 1);
    }

    private void expect(State state, String... expected) {
        assertEquals(Arrays.asList(expected), actions);
        assertEquals(state, node.state());
        actions.clear();
    }

    private void loseTheSession() {
        node.joined();
        node.sessionLost("expired");
        expect(State.REJOINING, "connect", "suspendHa", "suspend", "lose", "rejoin");
    }

    @Test
    void aSecondDoubtCancelsTheResumption() {
        node.joined();
        node.sessionDoubtful();
        node.sessionConfirmed();
        long first = step();
        node.sessionDoubtful();
        node.sessionConfirmed();
        node.done(first);
        expect(State.RESUMING, "connect", "suspendHa", "suspend", "resume", "suspendHa", "suspend", "resume");
        node.done(step());
        expect(State.CONNECTED, "connect");
    }

    @Test
    void theEndOfTheGracePeriodSuspendsOnlyHa() {
        node.joined();
        node.graceEnding(true);
        expect(State.SUSPENDED, "connect", "suspendHa");
        node.sessionDoubtful();
        node.sessionConfirmed();
        expect(State.SUSPENDED, "suspend");
        node.graceEnding(false);
        node.done(step());
        expect(State.CONNECTED, "resume", "connect");
    }

    @Test
    void aDoubtAboutTheNewSessionKeepsTheNodeSuspended() {
        loseTheSession();
        node.sessionOpened();
        node.sessionDoubtful();
        assertFalse(node.isMember());
        node.done(step());
        node.done(step());
        expect(State.SUSPENDED, "settle");
    }

    @Test
    void aFailedRejoinIsRetriedWithoutTheDoubtOfItsSession() {
        loseTheSession();
        node.sessionDoubtful();
        node.failed(step(), new IllegalStateException());
        node.done(step());
        node.sessionOpened();
        node.done(step());
        node.done(step());
        expect(State.RESUMING, "backOff", "rejoin", "settle", "resume");
    }

    @Test
    void aLossDuringTheJoinTakesEffectAfterIt() {
        node.sessionLost("expired");
        expect(State.JOINING);
        node.joined();
        expect(State.REJOINING, "connect", "suspendHa", "suspend", "lose", "rejoin");
    }

    @Test
    void aLossBeforeTheLastAttemptToJoinHasNoEffect() {
        node.sessionDoubtful();
        node.sessionLost("expired");
        node.sessionOpened();
        node.joined();
        node.registrationsWithdrawn();
        expect(State.CONNECTED, "connect", "restoreRegistrations");
    }

    @Test
    void aNodeThatDoesNotRejoinClosesOnce() {
        node = create(false);
        node.joined();
        node.sessionLost("expired");
        node.sessionLost("expired");
        expect(State.EXPIRED, "connect", "suspendHa", "suspend", "lose", "closeVertx");
    }

    @Test
    void aNodeThatHasLeftIgnoresAllEvents() {
        loseTheSession();
        assertTrue(node.leave());
        Random random = new Random(1);
        for (int i = 0; i < 100; i++) {
            randomEvent(random, true);
        }
        assertFalse(node.join() || node.joined() || node.leave());
        expect(State.LEFT);
    }

    @Test
    void workRunsOnlyInACertainSessionAndAlwaysRestarts() {
        loseTheSession();
        Random random = new Random(2);
        for (int round = 0; round < 5000; round++) {
            boolean certain = true;
            for (int i = random.nextInt(20); i > 0; i--) {
                certain = randomEvent(random, certain);
                boolean working = actions.lastIndexOf("connect") > actions.lastIndexOf("suspendHa");
                assertEquals(node.state() == State.CONNECTED, working);
                assertTrue(certain && !graceEnding || !working);
            }
            node.sessionConfirmed();
            node.graceEnding(false);
            graceEnding = false;
            for (int i = 0; i < 4; i++) {
                node.done(step());
            }
            assertEquals(State.CONNECTED, node.state());
        }
    }

    /** Returns whether the session is free of doubt afterward. */
    private boolean randomEvent(Random random, boolean certain) {
        long recent = steps.get(Math.max(steps.size() - 1 - random.nextInt(2), 0));
        switch (random.nextInt(11)) {
            case 0:
                node.sessionDoubtful();
                return false;
            case 1:
                node.sessionConfirmed();
                return true;
            case 2:
                node.sessionLost("expired");
                node.sessionOpened();
                graceEnding = false;
                return true;
            case 4:
                graceEnding = random.nextBoolean();
                node.graceEnding(graceEnding);
                return certain;
            case 3:
                node.failed(recent, new IllegalStateException());
                return certain;
            default:
                node.done(recent);
                return certain;
        }
    }
}
