package io.bop.vxc.vertx.scenarios;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bop.vxc.testing.Vxc;
import io.vertx.core.Future;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.vertx.core.shareddata.AsyncMap;
import io.vertx.ext.auth.User;
import io.vertx.ext.web.Session;
import io.vertx.ext.web.handler.SimpleAuthenticationHandler;
import io.vertx.ext.web.sstore.SessionStore;
import java.util.Collections;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** vxc reads and corrects the data of a running application. */
public abstract class Inspection extends WebSessionScenario {
    @BeforeEach
    void begin() {
        start(new JsonObject());
    }

    private JsonObject entry(String map, String key) {
        return new JsonObject(Vxc.awaitOutput("-e", server.endpoint(), "map", "get", "--type", "auto", "-o", "json",
                "--", map, key)); // a random session id can start with "-"
    }

    @Test
    void vxcCorrectsAJsonObjectAndKeepsItsTtl() {
        AsyncMap<Long, JsonObject> orders = of(node.vertx.sharedData().getClusterWideMap("orders"));
        of(orders.put(17L, new JsonObject().put("item", "tee"), TIMEOUT_MS));
        long beforeMs = entry("orders", "17").getLong("ttl_ms");

        Vxc.run("-e", server.endpoint(), "map", "put", "orders", "17", "{\"item\": \"tea\"}", "--type", "auto",
                "--keep-ttl");

        assertEquals(Collections.singletonMap(17L, new JsonObject().put("item", "tea")), of(orders.entries()));
        assertTrue(entry("orders", "17").getLong("ttl_ms") <= beforeMs);
    }

    @Test
    void vxcShowsTheSessionsOfBothStores() {
        JsonObject data = new JsonObject().put("n", 1).put("cart", new JsonObject().put("tea", 2)).put("name", "ann");
        for (SessionStore each : new SessionStore[] {stock, store}) {
            Session session = each.createSession(TIMEOUT_MS);
            data.forEach(field -> session.put(field.getKey(), field.getValue()));
            of(each.put(session));

            JsonObject shown = entry(MAP, session.id());
            assertEquals("web session", shown.getString("value_type"));
            assertEquals(data, shown.getJsonObject("value_display").getJsonObject("data"));
            assertEquals(TIMEOUT_MS, shown.getJsonObject("value_display").getLong("timeout_ms"));
        }
    }

    @Test
    void vxcShowsTheUserOfASession() {
        WebApplication web = new WebApplication(node.vertx);
        web.router.route("/login").handler(SimpleAuthenticationHandler.create()
                .authenticate(request -> Future.succeededFuture(User.fromName("ann"))));
        web.route("/login", request -> { });
        assertEquals(200, web.get("/login"));

        JsonObject data = entry(MAP, web.cookie).getJsonObject("value_display").getJsonObject("data");
        assertEquals("ann", data.getJsonObject("__vertx.userHolder").getJsonObject("principal").getString("username"));
    }

    @Test
    void vxcShowsTheSuccessorOfARegeneratedId() {
        String id = create(store);
        Session session = load(id);
        of(regenerate(session));

        assertEquals(new JsonArray().add(session.id()),
                entry(MAP + ".former", id).getJsonObject("value_display").getJsonArray("successors"));
    }
}
