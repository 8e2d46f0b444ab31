package io.bop.vxc.vertx.scenarios;

import static java.util.Arrays.asList;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bop.vxc.VxcClient;
import io.bop.vxc.VxcError;
import io.bop.vxc.VxcException;
import io.bop.vxc.testing.Vxcd;
import io.bop.vxc.testing.Wait;
import io.bop.vxc.vertx.web.BopSessionStore;
import io.bop.vxc.wire.Kind;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.Session;
import io.vertx.ext.web.sstore.SessionStore;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/** BopSessionStore while servers and connections fail. */
public abstract class WebSessionFaults extends WebSessionScenario {
    private final AtomicInteger acknowledged = new AtomicInteger();
    private volatile boolean stopping;

    private void increment(SessionStore in, String id, Promise<Void> stopped) {
        in.get(id).compose(session -> in.put(session.put("n", session.<Integer>get("n") + 1))).onComplete(put -> {
            acknowledged.addAndGet(put.succeeded() ? 1 : 0);
            if (put.failed() && !BopSessionStore.isConflict(put.cause())) {
                stopped.fail(put.cause());
            } else if (stopping) {
                stopped.complete();
            } else {
                increment(in, id, stopped);
            }
        });
    }

    private void awaitIncrements() {
        int goal = acknowledged.get() + 30;
        Wait.until("increments are acknowledged", () -> acknowledged.get() >= goal);
    }

    @Test
    void concurrentIncrementsAreExactAcrossAFailover() {
        Vxcd[] servers = three();
        JsonObject config = config(servers).put("sessionTimeoutMs", Wait.NEVER_MS).put("closeGraceMs", 0);
        use(join(config));
        SessionStore other = BopSessionStore.create(join(config).vertx);
        String id = create(store);
        List<Future<Void>> writers = new ArrayList<>();
        for (SessionStore each : asList(store, store, other, other)) {
            writers.add(Future.future(stopped -> increment(each, id, stopped)));
        }
        awaitIncrements();
        primary(servers).kill();
        awaitIncrements();
        stopping = true;
        of(Future.all(writers));
        assertEquals(acknowledged.get(), value(id, "n"));
    }

    @Test
    void aRequestSpansARestartAndARejoin() {
        server = alone();
        use(join(config(server)));
        Session session = load(create(store));
        server.kill();
        server.start();
        save(session.put("n", 1));
        VxcClient operator = client(server.endpoint());
        Wait.of(operator.cluster().expireSession(node.session(operator).session()));
        assertEquals(1, value(session.id(), "n"));
        Wait.until("the node rejoins", () -> Wait.of(operator.cluster().sessions()).stream()
                .anyMatch(each -> each.nodeId().equals(node.id())));
        save(session.put("n", 2));
        assertEquals(2, value(session.id(), "n"));
    }

    @Test
    void anUnknownOutcomeBecomesNeitherAConflictNorASuccess() {
        start(new JsonObject().put("timeoutMs", SHORT_LEASE_MS));
        Session session = load(create(store));
        relay.cutAt = Kind.TRUTH_REPLY;
        Throwable unknown = failure(store.put(session.put("n", 1)), SHORT_LEASE_MS);
        assertTrue(((VxcException) unknown).isUnknown());
        assertFalse(BopSessionStore.isConflict(unknown));
        relay.cutAt = null;
        Wait.until("the node reconnects", () -> of(store.size().map(true).otherwise(false)));
        assertSame(unknown, failure(store.put(session), 0));
        assertSame(unknown, failure(store.put(session.put("n", 0)), 0));
        assertEquals(1, value(session.id(), "n"));
    }

    @Test
    void sessionsStayReadableWhileWritesAreRejected() {
        start(new JsonObject());
        String id = create(store);
        age(id, 60);
        relay.refusal = request -> request.kind == Kind.MAP_REPLACE_IF ? VxcError.ENOSPC : null;
        assertEquals(0, value(id, "n"));
        failure(store.put(load(id)), 0, "ENOSPC");
    }
}
