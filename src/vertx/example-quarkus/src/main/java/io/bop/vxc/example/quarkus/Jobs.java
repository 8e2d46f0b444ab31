package io.bop.vxc.example.quarkus;

import io.bop.vxc.vertx.BopClusterManager;
import io.bop.vxc.vertx.data.SharedMap;
import io.quarkus.runtime.StartupEvent;
import io.vertx.core.AbstractVerticle;
import io.vertx.core.Vertx;
import jakarta.enterprise.context.ApplicationScoped;
import jakarta.enterprise.event.Observes;

/** Starts a listener, a watch and a singleton. A live reload replaces all three, so they need no cleanup. */
@ApplicationScoped
public class Jobs {
    void start(@Observes StartupEvent event, Vertx vertx) {
        if (!vertx.isClustered()) {
            return;
        }
        BopClusterManager manager = BopClusterManager.of(vertx);
        manager.addConnectionListener(state -> report("this instance is " + state));
        vertx.sharedData().<String, String>getAsyncMap("settings")
                .compose(map -> SharedMap.of(map).watch(change -> report(change.type() + " " + change.key())))
                .compose(watch -> manager.deploySingleton("scheduler", leadership -> new Scheduler()))
                .onFailure(Throwable::printStackTrace);
    }

    private static void report(String message) {
        System.out.println("jobs: " + message);
    }

    private static final class Scheduler extends AbstractVerticle {
        @Override
        public void start() {
            report("the scheduler runs here");
        }
    }
}
