/**
 * A JUnit 5 extension that gives each test an empty, isolated cluster of Vert.x nodes and injects failures into it.
 * Start with {@link io.bop.vxc.junit5.VertxCluster}.
 */
package io.bop.vxc.junit5;
