package io.bop.vxc.example.quarkus4;

import io.quarkus.runtime.StartupEvent;
import io.smallrye.common.annotation.Identifier;
import io.vertx.core.Vertx;
import jakarta.enterprise.context.ApplicationScoped;
import jakarta.enterprise.event.Observes;
import jakarta.inject.Inject;
import java.util.concurrent.TimeUnit;

/** Acquires a lock and holds it until shutdown, so only one replica has it at a time. */
@ApplicationScoped
public class Job {
    private static final long WAIT_MS = TimeUnit.HOURS.toMillis(1);

    @Inject
    @Identifier("clustered")
    Vertx vertx;

    void start(@Observes StartupEvent event) {
        vertx.sharedData().getLockWithTimeout("job", WAIT_MS)
                .onSuccess(lock -> System.out.println("this replica holds the lock"))
                .onFailure(failure -> System.out.println("this replica did not get the lock: " + failure));
    }
}
