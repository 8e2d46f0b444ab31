package io.bop.vxc.bench;

import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.healthchecks.Status;
import java.lang.reflect.Method;
import java.util.Arrays;

/**
 * Polls a cluster manager's health check, as the readiness probe of a rolling update does. Those of Hazelcast and
 * Infinispan pass when their data has been rebalanced.
 */
final class Readiness {
    private static final long POLL_MS = 100;

    private Readiness() {
    }

    /** @param check the name of the manager's class {@code ClusterHealthCheck} */
    static Future<JsonObject> await(Vertx vertx, String check) {
        Promise<JsonObject> ready = Promise.promise();
        try {
            poll(vertx, procedure(vertx, check), ready);
        } catch (ReflectiveOperationException e) {
            ready.fail(e);
        }
        return ready.future();
    }

    /** Some factories have a second parameter, which asks for details. */
    @SuppressWarnings("unchecked")
    private static Handler<Promise<Status>> procedure(Vertx vertx, String check) throws ReflectiveOperationException {
        for (Method method : Class.forName(check).getMethods()) {
            if (method.getName().equals("createProcedure")) {
                Object[] arguments = Arrays.copyOf(new Object[] {vertx, false}, method.getParameterCount());
                return (Handler<Promise<Status>>) method.invoke(null, arguments);
            }
        }
        throw new NoSuchMethodException(check + ".createProcedure");
    }

    private static void poll(Vertx vertx, Handler<Promise<Status>> procedure, Promise<JsonObject> ready) {
        Promise<Status> status = Promise.promise();
        procedure.handle(status);
        status.future().onComplete(result -> {
            if (result.succeeded() && result.result().isOk()) {
                ready.complete(new JsonObject());
            } else {
                vertx.setTimer(POLL_MS, timer -> poll(vertx, procedure, ready));
            }
        });
    }
}
