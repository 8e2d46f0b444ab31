package io.bop.vxc;

/** Describes the node that the client is connected to. Immutable. */
public final class ServerInfo {
    /** @hidden */
    public static final ServerInfo UNKNOWN = new ServerInfo(0, new byte[0], "", false);

    private final long nodeId;
    private final byte[] clusterId;
    private final String version;
    private final boolean primary;
    private final boolean deltaEvents;
    private final long epoch;
    private final String site;

    /** @hidden */
    public ServerInfo(long nodeId, byte[] clusterId, String version, boolean primary) {
        this(nodeId, clusterId, version, primary, false);
    }

    /** @hidden */
    public ServerInfo(long nodeId, byte[] clusterId, String version, boolean primary, boolean deltaEvents) {
        this(nodeId, clusterId, version, primary, deltaEvents, 0, "");
    }

    /** @hidden */
    public ServerInfo(long nodeId, byte[] clusterId, String version, boolean primary, boolean deltaEvents, long epoch,
            String site) {
        this.epoch = epoch;
        this.site = site;
        this.nodeId = nodeId;
        this.clusterId = clusterId;
        this.version = version;
        this.primary = primary;
        this.deltaEvents = deltaEvents;
    }

    /**
     * Returns a copy with the given role.
     *
     * @hidden
     */
    public ServerInfo as(boolean primary) {
        return new ServerInfo(nodeId, clusterId, version, primary, deltaEvents, epoch, site);
    }

    public long nodeId() {
        return nodeId;
    }

    /** Returns the 16-byte cluster id, which is the same on all nodes of a cluster. */
    public byte[] clusterId() {
        return clusterId.clone();
    }

    /** Returns the version of the server software. */
    public String version() {
        return version;
    }

    /** Returns the node's epoch: 1 plus the number of site failovers. */
    public long epoch() {
        return epoch;
    }

    /** Returns the node's site. */
    public String site() {
        return site;
    }

    public boolean isPrimary() {
        return primary;
    }

    /** Whether the node announced the feature that {@link VxcOptions#deltaEvents(boolean)} requests. */
    public boolean supportsDeltaEvents() {
        return deltaEvents;
    }

    /**
     * Whether locks can share a session with other work.
     *
     * @deprecated This is true of every server that the client accepts.
     */
    @Deprecated
    public boolean hasSharedLockSessions() {
        return true;
    }
}
