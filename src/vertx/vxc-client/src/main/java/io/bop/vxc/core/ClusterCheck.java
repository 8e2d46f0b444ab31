package io.bop.vxc.core;

/** Decides whether the node at the other end of a new connection may be used. */
public interface ClusterCheck {
    /** Whether a node that reports this id belongs to a cluster. One that has no state yet reports zeros. */
    static boolean isIdentified(byte[] clusterId) {
        for (byte part : clusterId) {
            if (part != 0) {
                return true;
            }
        }
        return false;
    }

    /** Whether the address came from a server rather than from the configuration. */
    boolean isLearned();

    /** @throws io.bop.vxc.VxcException EFOREIGN: the node is in another cluster or an older epoch */
    void verify(byte[] clusterId, long epoch);
}
