package io.bop.vxc.core;

import io.bop.vxc.Limits;
import io.bop.vxc.ServerInfo;
import io.bop.vxc.VxcError;
import io.bop.vxc.VxcException;

/**
 * Tracks whether the current server can serve the client, when to leave it, and why no server has been found. The
 * {@link Router} chooses the next address.
 *
 * <p>The client leaves a server that is not the primary and follows its redirect, if any. While it is leaving, it sends
 * no requests, but briefly waits for the responses to those that cannot be retried elsewhere.
 */
final class PrimarySearch {
    private ServerInfo server = ServerInfo.UNKNOWN;
    private String primaryAddress = "";
    private boolean searching; // the last server was not the primary
    private long leaveMs = Long.MAX_VALUE; // when the connection is closed at the latest, if the client is leaving
    private boolean renewing; // it is leaving only to present new credentials

    private long epoch; // the highest seen in the cluster
    private boolean lacksMembers; // no member list has been received
    private boolean spansSites; // the members are in more than one site

    private long maxStalenessMs; // 0 = no limit
    private boolean readsLocally; // a node has rejected a stale read, which it also does once when its epoch changes
    private long settledMs; // when the connection became ready, or a call last needed the primary

    private String lastFailure = ""; // why the last connection or attempt ended, until one is ready
    private boolean incompatible; // that failure needs the user's attention, so later ones do not replace it
    private boolean accepted; // an endpoint has accepted a TCP connection
    private String unreachablePrimary = "";

    void setCluster(long highestEpoch, boolean knowsMembers, boolean inSeveralSites) {
        epoch = highestEpoch;
        lacksMembers = !knowsMembers;
        spansSites = inSeveralSites;
    }

    void setMaxStalenessMs(long limitMs) {
        maxStalenessMs = limitMs;
    }

    void setUnreachablePrimary(String description) {
        unreachablePrimary = description;
    }

    // ---- the connection ----

    void accepted() {
        accepted = true;
    }

    void connected() {
        leaveMs = Long.MAX_VALUE;
        renewing = false;
        primaryAddress = "";
    }

    void greeted(ServerInfo node, String primary) {
        server = node;
        epoch = Math.max(epoch, node.epoch());
        primaryAddress = node.isPrimary() ? "" : primary;
    }

    /** The server has granted a session, which only the primary does. */
    void confirmPrimary() {
        server = server.as(true);
    }

    void ready(long nowMs) {
        settledMs = nowMs;
        lastFailure = "";
        unreachablePrimary = "";
        incompatible = false;
        searching = searching && !server.isPrimary();
    }

    void incompatible(String reason) {
        lastFailure = reason;
        incompatible = true;
    }

    void disconnected(String reason) {
        if (!incompatible) {
            lastFailure = reason;
        }
    }

    // ---- leaving a server ----

    void continueSearch() {
        searching = true;
    }

    /** Records a redirect during the handshake. Returns the exception that ends the connection. */
    VxcException redirected(String primary) {
        primaryAddress = primary;
        searching = true;
        return notPrimary();
    }

    /** Records that a call was redirected. Other responses may still be due. */
    void callRedirected(String primary, boolean staleRead, long nowMs) {
        primaryAddress = primary;
        readsLocally |= staleRead;
        leave(nowMs);
    }

    void leave(long nowMs) {
        searching = true;
        server = server.as(false);
        renewing = false;
        if (!isLeaving()) {
            leaveMs = nowMs + Limits.LEAVE_MS;
        }
    }

    void leaveToRenewCredentials(long nowMs) {
        renewing = true;
        leaveMs = nowMs + Limits.RENEW_MS;
    }

    /** Returns the exception that ends a connection that is being left. */
    VxcException leaveReason() {
        return renewing ? VxcException.failed(VxcError.ECLOSED, "reconnecting with renewed credentials") : notPrimary();
    }

    private VxcException notPrimary() {
        return VxcException.failed(VxcError.ENOTPRIMARY, "node " + Long.toUnsignedString(server.nodeId())
                + " is not the primary" + (primaryAddress.isEmpty() ? "" : "; it redirects to " + primaryAddress));
    }

    // ---- stale reads ----

    void primaryNeeded(long nowMs) {
        settledMs = nowMs;
    }

    boolean prefersLocal(long nowMs, long afterMs) {
        return (readsLocally || maxStalenessMs != 0) && nowMs - settledMs >= afterMs;
    }

    void returnToLocal() {
        searching = false;
    }

    // ---- failures ----

    /** Returns the failure of a call whose deadline passes during the search. */
    VxcException noServer(boolean staleRead) {
        String text = unreachablePrimary.isEmpty() ? "the cluster currently has no primary" + because()
                : unreachablePrimary;
        return VxcException.failed(VxcError.ENOTPRIMARY, !staleRead || maxStalenessMs == 0 ? text
                : "no node is known to be within the staleness limit of " + maxStalenessMs + " ms, and " + text);
    }

    /** Returns the failure of a session request whose deadline has passed. */
    VxcException noSession(boolean connected) {
        if (searching) {
            return noServer(false);
        }
        return VxcException.failed(connected ? VxcError.ETIMEOUT : VxcError.ECLOSED, "timed out waiting for a session"
                + (lastFailure.isEmpty() ? ": the server is not responding"
                        : because() + (accepted || connected ? "" : "; " + Core.NO_SERVER)));
    }

    /** Returns the latest known cause as a suffix for a message, or "". */
    String because() {
        String cause = unreachablePrimary.isEmpty() ? lastFailure : unreachablePrimary;
        return cause.isEmpty() ? "" : ": " + cause;
    }

    // ---- inspection ----

    ServerInfo server() {
        return server;
    }

    String primaryAddress() {
        return primaryAddress;
    }

    long epoch() {
        return epoch;
    }

    boolean spansSites() {
        return spansSites;
    }

    boolean isSearching() {
        return searching;
    }

    boolean needsMembers() {
        return searching && lacksMembers;
    }

    boolean isLeaving() {
        return leaveMs != Long.MAX_VALUE;
    }

    boolean isRenewing() {
        return renewing;
    }

    long leaveMs() {
        return leaveMs;
    }
}
