package io.bop.vxc.junit5;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Gives each test an empty cluster of Vert.x nodes that no other test can see or disturb. The test and its
 * {@code @BeforeEach} and {@code @AfterEach} methods receive it as a {@link TestCluster} parameter:
 *
 * <pre>
 *     &#64;Test
 *     &#64;VertxCluster(nodes = 3)
 *     void failsOver(TestCluster cluster) {
 *         cluster.node(0).kill();
 *     }
 * </pre>
 *
 * <p>It applies to a method, or to a class with its subclasses and nested classes, also through another annotation.
 * The nearest one applies as a whole. Each invocation of a repeated or parameterized test gets a new cluster, and the
 * dynamic tests of a factory share one.
 *
 * <p>The nodes read the application's configuration, except for the keys that select a cluster: see {@link
 * TestCluster#managerConfig}.
 */
@Documented
@Inherited
@Retention(RetentionPolicy.RUNTIME)
@Target({ElementType.TYPE, ElementType.METHOD})
@ExtendWith(ClusterExtension.class)
public @interface VertxCluster {
    /** The number of nodes that have joined when the test starts; at least 1. */
    int nodes() default 1;

    /** A JSON object with settings for every node's cluster manager, such as <code>{"timeoutMs": 1000}</code>. */
    String config() default "{}";

    /**
     * Classes that adjust each node before it starts, in this order and after {@link #config}. They need a constructor
     * without parameters, and are instantiated once per test.
     */
    Class<? extends NodeCustomizer>[] customizers() default {};
}
