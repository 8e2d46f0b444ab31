package example;

import io.bop.vxc.vertx.data.EntryChange;
import io.bop.vxc.vertx.data.SharedMap;
import io.bop.vxc.vertx.node.Leadership;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import java.util.function.Function;

/**
 * A singleton that handles each entry of the map "jobs" at least once. Producers use a new key for each job. After any
 * failure it steps down, and the next leader retries the jobs that remain.
 */
public final class JobRunner extends VerticleBase {
    private final Leadership leadership;
    private final Function<String, Future<Void>> handler;
    private SharedMap<String, String> jobs;

    /** @param handler must be idempotent, and should fail only if a retry can succeed */
    public JobRunner(Leadership leadership, Function<String, Future<Void>> handler) {
        this.leadership = leadership;
        this.handler = handler;
    }

    @Override
    public Future<?> start() {
        return leadership.sharedData().<String, String>getAsyncMap("jobs").compose(map -> {
            jobs = SharedMap.of(map);
            return jobs.watchEntries(false, change -> {
                if (change.type() == EntryChange.Type.ADDED) {
                    runAndRemove(change.key(), change.value());
                } else if (change.type() == EntryChange.Type.MISSED) {
                    runAllStored();
                }
            }).onSuccess(watch -> runAllStored());
        });
    }

    private void runAllStored() {
        jobs.entries().onSuccess(stored -> stored.forEach(this::runAndRemove)).onFailure(this::stepDown);
    }

    private void runAndRemove(String id, String job) {
        Future.succeededFuture(job).compose(handler).compose(done -> jobs.remove(id)).onFailure(this::stepDown);
    }

    private void stepDown(Throwable failure) {
        System.err.println("the next leader retries the remaining jobs: " + failure);
        leadership.stepDown();
    }
}
