/**
 * Membership, connection state, leader election and metrics of a Vert.x node. The manager inherits the entry points
 * from {@link io.bop.vxc.vertx.node.ClusterManagerBase}. An {@link io.bop.vxc.vertx.node.Election} chooses one leader,
 * a {@link io.bop.vxc.vertx.node.ConnectionListener} reports whether this node is a member, and
 * {@link io.bop.vxc.vertx.node.ClusterMetrics} provides Micrometer meters.
 *
 * <pre>{@code
 * class Reporter extends AbstractVerticle {
 *     private final ConnectionListener listener = state -> System.out.println("this node is " + state);
 *
 *     public void start(Promise<Void> started) {
 *         BopClusterManager manager = BopClusterManager.of(vertx);
 *         manager.election("reports") // the campaign ends with this verticle
 *                 .campaign(leadership -> System.out.println("elected with token " + leadership.fencingToken()))
 *                 .onSuccess(candidate -> manager.addConnectionListener(listener))
 *                 .<Void>mapEmpty().onComplete(started);
 *     }
 *
 *     public void stop() {
 *         BopClusterManager.of(vertx).removeConnectionListener(listener);
 *     }
 * }
 * }</pre>
 */
package io.bop.vxc.vertx.node;
