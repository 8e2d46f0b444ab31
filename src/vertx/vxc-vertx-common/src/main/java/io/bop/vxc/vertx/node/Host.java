package io.bop.vxc.vertx.node;

import io.vertx.core.Context;
import io.vertx.core.spi.cluster.RegistrationUpdateEvent;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/**
 * The operations of a node's Vert.x instance that differ between Vert.x 4 and 5. Called on the node's threads.
 *
 * @hidden
 */
public interface Host {
    /** Passes all current registrations of an address to the event bus. */
    void registrationsUpdated(RegistrationUpdateEvent event);

    /** Returns whether the event bus caches the registrations of this address. */
    boolean wantsUpdatesFor(String address);

    /** Closes the Vert.x instance, because its session has expired and {@code onExpired} is {@code close}. */
    void closeVertx();

    /** See {@link ClusterNode#onUndeploy}. */
    Runnable onUndeploy(Context context, Supplier<CompletionStage<?>> release);

    /** Returns a new context with the threading model and class loader of this one, but without a verticle. */
    default Context detach(Context context) {
        return context;
    }

    /** Returns the context of which this one is a duplicate, such as that of a request, or otherwise itself. */
    default Context unwrap(Context context) {
        return context;
    }

    /** See {@link ClusterNode#isInSingleton}. */
    default boolean isInSingleton(Context context) {
        return false;
    }

    /** Returns the number of nodes that HA verticles need, or 0 if it is unknown. */
    default int quorumSize() {
        return 0;
    }

    Log log();
}
