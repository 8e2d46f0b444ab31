/**
 * The effective configuration of a cluster manager. {@link io.bop.vxc.vertx.config.VxcConfig} merges {@code vxc.json},
 * environment variables, system properties and the manager's constructor argument. An unknown key or an invalid value
 * causes a {@link io.bop.vxc.vertx.config.ConfigException}.
 *
 * <pre>{@code
 * void printConfiguration(Vertx vertx) {
 *     VxcConfig config = BopClusterManager.of(vertx).node().config();
 *     System.out.println(config.toJson().encodePrettily() + " from " + config.sources());
 * }
 * }</pre>
 */
package io.bop.vxc.vertx.config;
