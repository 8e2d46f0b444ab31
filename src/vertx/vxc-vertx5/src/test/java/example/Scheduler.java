package example;

import io.bop.vxc.vertx.BopClusterManager;
import io.bop.vxc.vertx.node.ConnectionState;
import java.util.concurrent.atomic.AtomicBoolean;

/** Work that must stop while the node is not certain to be a member. */
public final class Scheduler {
    private Scheduler() {
    }

    public static void follow(BopClusterManager manager, AtomicBoolean jobsEnabled, Runnable register) {
        manager.addConnectionListener(state -> {
            jobsEnabled.set(state.isConnected());
            if (state == ConnectionState.REJOINED) {
                register.run(); // the other nodes have removed this node's entries in nodeLeft
            }
        });
    }
}
