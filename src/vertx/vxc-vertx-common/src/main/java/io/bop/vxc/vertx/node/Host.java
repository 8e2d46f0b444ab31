package io.bop.vxc.vertx.node;

import io.vertx.core.Context;
import io.vertx.core.spi.cluster.RegistrationUpdateEvent;

/**
 * The operations of a node's Vert.x instance that differ between Vert.x 4 and 5. Called on the node's threads. The
 * host of an instance that deploys verticles also implements {@code Deployments}, which must not appear in a signature.
 *
 * @hidden
 */
public interface Host {
    /** Passes all current registrations of an address to the event bus. */
    void registrationsUpdated(RegistrationUpdateEvent event);

    /** Returns whether the event bus caches the registrations of this address. */
    boolean wantsUpdatesFor(String address);

    /**
     * Runs the last step of an outbound interceptor on a thread on which the event bus selects the nodes for the
     * caller's messages without delay.
     */
    default void routeInOrder(Runnable step) {
        step.run();
    }

    /** Whether the event bus sends to an address's consumers in turn, and not by a selector of the application. */
    default boolean selectsInTurn() {
        return true;
    }

    /** Closes the Vert.x instance, because its session has expired and {@code onExpired} is {@code close}. */
    void closeVertx();

    /** Returns a new context with the threading model and class loader of this one, but without a verticle. */
    default Context detach(Context context) {
        return context;
    }

    /** Returns the number of nodes that HA verticles need, or 0 if it is unknown. */
    default int quorumSize() {
        return 0;
    }

    Log log();
}
