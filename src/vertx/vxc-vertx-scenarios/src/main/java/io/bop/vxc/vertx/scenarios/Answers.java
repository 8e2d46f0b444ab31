package io.bop.vxc.vertx.scenarios;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;

import io.bop.vxc.testing.Wait;
import io.bop.vxc.vertx.data.LockTimeoutException;
import io.vertx.core.AbstractVerticle;
import io.vertx.core.Context;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.ThreadingModel;
import io.vertx.core.Vertx;
import io.vertx.core.shareddata.AsyncMap;
import io.vertx.core.shareddata.SharedData;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Where code of an application runs that hangs on an answer: on the context that asked. */
public abstract class Answers extends Scenario {
    private Node node;

    @BeforeEach
    void begin() {
        node = join(config(alone()));
    }

    /** Runs all on the verticle's context. Which contexts were their functions run on? */
    private final class Asking extends AbstractVerticle {
        final Map<String, Set<Context>> seen = new ConcurrentHashMap<>();

        Context context() {
            return context;
        }

        private <T> Future<T> here(String what, Future<T> answer) {
            Function<T, T> look = result -> {
                seen.computeIfAbsent(what, none -> Collections.synchronizedSet(new HashSet<>()))
                        .add(Vertx.currentContext());
                return result;
            };
            return answer.map(look).compose(result -> Future.succeededFuture(look.apply(result)));
        }

        private Future<?> all() {
            SharedData data = vertx.sharedData();
            return here("map", data.<String, String>getClusterWideMap("map"))
                    .compose(map -> here("put", map.put("key", "value"))
                            .compose(done -> here("get", map.get("key")))
                            .compose(done -> here("entries", map.entries()))
                            .compose(done -> here("size", map.size())))
                    .compose(done -> data.getCounter("counter"))
                    .compose(counter -> here("counter", counter.incrementAndGet()))
                    .compose(done -> here("lock", data.getLockWithTimeout("lock", 1000)))
                    .compose(lock -> here("timeout", data.getLockWithTimeout("lock", 0).map("").otherwise("held"))
                            .onComplete(held -> lock.release()))
                    .compose(done -> here("unregister", vertx.eventBus().consumer("nobody").unregister()));
        }
    }

    @Test
    void allComeOnTheContextOfTheCaller() {
        for (ThreadingModel model : new ThreadingModel[] {ThreadingModel.EVENT_LOOP, ThreadingModel.WORKER}) {
            Asking asking = new Asking();
            of(node.vertx.deployVerticle(() -> asking, new DeploymentOptions().setThreadingModel(model)));
            Context context = asking.context();
            Future<?>[] end = new Future<?>[1];
            context.runOnContext(none -> end[0] = asking.all());
            Wait.until("all is answered", () -> end[0] != null && end[0].isComplete());
            of(end[0]);
            assertEquals(new HashSet<>(Arrays.asList("map", "put", "get", "entries", "size", "counter", "lock",
                    "timeout", "unregister")), asking.seen.keySet());
            asking.seen.forEach((what, seen) -> assertEquals(Collections.singleton(context), seen, what));
        }
    }

    /** Its threads end with it: the answers that it waits for must have come by then. */
    @Test
    void aWorkerWithThreadsOfItsOwnIsUndeployed() {
        AbstractVerticle worker = new AbstractVerticle() {
            @Override
            public void start() {
                vertx.eventBus().consumer("worker", message -> message.reply("done"));
            }
        };
        String id = of(node.vertx.deployVerticle(() -> worker, new DeploymentOptions()
                .setThreadingModel(ThreadingModel.WORKER).setWorkerPoolName("own").setWorkerPoolSize(1)));
        of(node.vertx.undeploy(id));
        Wait.until("it listens no more", () -> node.listeners("worker").isEmpty());
    }

    /** It would hold up everybody's answers, and wait for itself. */
    @Test
    void whatFollowsAnAnswerMayBlockItsOwnThreadOnly() {
        AsyncMap<String, String> map = of(node.vertx.sharedData().getClusterWideMap("map"));
        Future<String> blocking = map.put("key", "value")
                .map(done -> node.manager.<String, String>getSyncMap("map").get("key"));
        assertEquals("value", of(blocking));
    }

    @Test
    void aLockThatIsHeldIsToldApartFromAClusterThatIsAway() {
        of(node.locking("lock", 1000));
        Throwable held = failure(node.locking("lock", 0), PROMPT_MS, "Timed out waiting to get lock lock");
        assertSame(LockTimeoutException.class, held.getClass());
        assertEquals("lock", ((LockTimeoutException) held).lockName());
    }
}
