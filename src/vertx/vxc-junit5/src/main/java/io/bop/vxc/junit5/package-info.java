/**
 * A JUnit 5 extension that gives each test an empty, isolated cluster of Vert.x nodes and injects failures into it.
 * Annotate a test with {@link io.bop.vxc.junit5.VertxCluster}, and it receives a {@link io.bop.vxc.junit5.TestCluster}.
 *
 * <pre><code>
 * &#64;Test
 * &#64;VertxCluster(nodes = 2)
 * void dataSurvivesACrash(TestCluster cluster) {
 *     cluster.node(0).manager().getSyncMap("prices").put("tea", "3.20");
 *     cluster.node(0).kill();
 *     Assertions.assertEquals("3.20", cluster.node(1).manager().getSyncMap("prices").get("tea"));
 * }
 * </code></pre>
 */
package io.bop.vxc.junit5;
