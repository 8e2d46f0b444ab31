package io.bop.vxc.vertx.node;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bop.vxc.testing.Wait;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class StagesTest implements Log {
    private final CompletableFuture<Throwable> logged = new CompletableFuture<>();

    @Override
    public void info(String message) {
        throw new AssertionError(message);
    }

    @Override
    public void warn(String message) {
        throw new AssertionError(message);
    }

    @Override
    public void error(String message, Throwable cause) {
        logged.complete(cause);
    }

    @Test
    void aContinuationOnTheWrongThreadIsLogged() {
        OrderedThread dispatcher = new OrderedThread("test", logged::completeExceptionally);
        Stages.logTo(this);
        Wait.of(CompletableFuture.runAsync(dispatcher::assertHere, dispatcher));

        Stages.then(CompletableFuture.completedFuture(null), dispatcher::assertHere);

        assertTrue(logged.getNow(null) instanceof AssertionError);
    }
}
