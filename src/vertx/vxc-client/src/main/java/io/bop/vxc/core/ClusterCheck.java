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

    /** @throws io.bop.vxc.VxcException EFOREIGN: the node must not be used */
    void verify(byte[] clusterId);
}
