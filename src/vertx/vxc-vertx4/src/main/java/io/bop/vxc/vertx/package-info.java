/**
 * The cluster manager for Vert.x 4.5. {@link io.bop.vxc.vertx.BopClusterManager} connects the event bus, shared data
 * and HA to vertx-cluster, and {@link io.bop.vxc.vertx.ClusterHealthCheck} reports whether the node is a member.
 *
 * <p>This example joins a cluster and runs a verticle on one node at a time:
 *
 * <pre>{@code
 * Future<Candidate> start(Supplier<Verticle> scheduler) {
 *     BopClusterManager manager = new BopClusterManager(new JsonObject().put("endpoints", "127.0.0.1:7400"));
 *     return Vertx.builder().withClusterManager(manager).buildClustered()
 *             .compose(vertx -> manager.deploySingleton("scheduler", leadership -> scheduler.get()));
 * }
 * }</pre>
 */
package io.bop.vxc.vertx;
