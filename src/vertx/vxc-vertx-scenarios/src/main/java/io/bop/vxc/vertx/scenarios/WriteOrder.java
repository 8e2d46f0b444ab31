package io.bop.vxc.vertx.scenarios;

import static io.bop.vxc.vertx.scenarios.OrderedWriter.Operation.GET;
import static io.bop.vxc.vertx.scenarios.OrderedWriter.Operation.PUT;
import static io.bop.vxc.vertx.scenarios.OrderedWriter.Operation.REMOVE;
import static io.bop.vxc.vertx.scenarios.OrderedWriter.Operation.REPLACE;
import static java.util.Collections.emptyMap;
import static java.util.Collections.singleton;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bop.vxc.VxcClient;
import io.bop.vxc.VxcError;
import io.bop.vxc.testing.Proxy;
import io.bop.vxc.testing.Settings;
import io.bop.vxc.testing.Users;
import io.bop.vxc.testing.Vxcd;
import io.bop.vxc.testing.Wait;
import io.vertx.core.json.JsonObject;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.MethodSource;

/** The calls of one caller take effect in submission order, or fail. */
@ParameterizedClass
@MethodSource("io.bop.vxc.vertx.scenarios.Caller$Kind#selected")
public abstract class WriteOrder extends NearCacheScenario {
    private static final int KEYS = 300;
    private static final int VALUE_SIZE = 10_000; // the old values of all keys exceed the response cache

    @Parameter
    private Caller.Kind kind;
    private Vxcd server;
    private Proxy proxy;
    private JsonObject config;

    @BeforeEach
    void begin() {
        server = hidden();
        proxy = closing(server.proxy());
        config = config(proxy.endpoint()).put("sessionTimeoutMs", Wait.NEVER_MS).put("closeGraceMs", 0);
    }

    @Test
    void pipelinedCallsKeepTheirOrder() {
        OrderedWriter writer = filled(join(config));
        overflowResponseCache(writer, REMOVE, PUT);
        writer.pipeline(KEYS, VALUE_SIZE, PUT, REMOVE, REPLACE, PUT);
        assertAllSucceed(writer);
    }

    @Test
    void aNearCacheKeepsTheOrder() {
        OrderedWriter writer = filled(joinCaching(config, OrderedWriter.MAP, patient()));
        writer.pipeline(KEYS, 0, GET);
        writer.awaitCalls();
        overflowResponseCache(writer, GET, REMOVE, GET, PUT, GET, REPLACE, GET);
        writer.pipeline(KEYS, 0, GET);
        assertAllSucceed(writer);
    }

    @Test
    void unsentWritesKeepTheirOrderInTheNextSession() {
        checkUnsentWrites(join(config));
    }

    @Test
    void aNearCacheKeepsTheOrderInTheNextSession() {
        checkUnsentWrites(joinCaching(config, OrderedWriter.MAP, patient()));
    }

    /** The stream adds calls during each step of the rejoin. */
    private void checkUnsentWrites(Node node) {
        OrderedWriter writer = filled(node);
        proxy.cutLoudly();
        Wait.until("the node tries to reconnect", () -> proxy.refused() > 1);
        writer.pipeline(KEYS, VALUE_SIZE, REMOVE, GET, PUT, REPLACE);
        writer.startStream();
        VxcClient operator = client(server.endpoint());
        Wait.of(operator.cluster().expireSession(node.session(operator).session()));
        proxy.heal();
        awaitRejoin(node, operator);
        writer.awaitProgress(10);
        assertAllSucceed(writer);
    }

    @Test
    void anExpiryDuringABurstReordersNothing() {
        Node node = join(config);
        OrderedWriter writer = filled(node);
        VxcClient operator = client(server.endpoint());
        writer.startStream();
        for (int i = 0; i < 2; i++) {
            long session = node.session(operator).session();
            writer.pipeline(KEYS, VALUE_SIZE, REMOVE, PUT);
            Wait.of(operator.cluster().expireSession(session));
            awaitRejoin(node, operator);
            writer.awaitProgress(10);
        }
        writer.verify();
    }

    @Test
    void writesOverATenantLimitFailInTheirPlace() {
        OrderedWriter writer = filled(join(config.put("namespace", "shop")));
        new Users(folder, "--endpoints", server.endpoint()).vxc("limit", "set", "namespace-bytes", "shop", "4MiB");
        overflowResponseCache(writer, REMOVE, PUT);
        writer.pipeline(KEYS, 2 * VALUE_SIZE, REPLACE, REMOVE, PUT, GET);
        writer.verify();
        assertEquals(singleton(VxcError.ELIMIT.name()), writer.failures().keySet());
    }

    /** The requests are small, so all are sent before the first response, and the server refuses most of them. */
    private void overflowResponseCache(OrderedWriter writer, OrderedWriter.Operation... operations) {
        proxy.cutSilently();
        writer.pipeline(KEYS, 0, operations);
        proxy.heal();
        writer.verify();
    }

    private OrderedWriter filled(Node node) {
        OrderedWriter writer = new OrderedWriter(node, closing(new Caller(kind, node)), "key", Settings.seed());
        writer.pipeline(KEYS, VALUE_SIZE, PUT);
        writer.awaitCalls();
        return writer;
    }

    private static void awaitRejoin(Node node, VxcClient operator) {
        Wait.until("the node rejoins", () -> Wait.of(operator.cluster().sessions()).stream()
                .anyMatch(session -> session.nodeId().equals(node.id())) && node.isConnected());
    }

    private static void assertAllSucceed(OrderedWriter writer) {
        writer.verify();
        assertEquals(emptyMap(), writer.failures());
    }
}
