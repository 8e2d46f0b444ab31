package io.bop.vxc.junit5;

import static io.bop.vxc.junit5.Calls.ids;
import static io.bop.vxc.junit5.Calls.increment;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bop.vxc.vertx.config.VxcConfig;
import io.vertx.core.VertxOptions;
import io.vertx.core.json.JsonObject;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.util.Map;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Where the annotation applies, and which methods share a cluster. */
class AnnotationIT {
    @Retention(RetentionPolicy.RUNTIME)
    @VertxCluster(nodes = 3, config = Calls.PATIENT)
    @interface ThreeNodes {
    }

    @VertxCluster(nodes = 2, config = Calls.PATIENT)
    abstract static class Base {
        @Test
        void aSubclassInheritsIt(TestCluster cluster) {
            assertEquals(2, cluster.nodes().size());
        }
    }

    @Nested
    class Subclass extends Base {
        @Test
        @ThreeNodes
        void aMethodOverridesItThroughAnotherAnnotation(TestCluster cluster) {
            for (TestNode node : cluster.nodes()) {
                assertEquals(ids(cluster, 0, 1, 2), node.manager().getNodes());
            }
        }

        @Nested
        class Inner {
            @Test
            void aNestedClassInheritsIt(TestCluster cluster) {
                assertEquals(2, cluster.nodes().size());
            }
        }
    }

    @Nested
    @TestInstance(TestInstance.Lifecycle.PER_CLASS)
    @VertxCluster(config = Calls.PATIENT)
    class OneInstance {
        private TestCluster current;

        @BeforeEach
        void startsEmpty(TestCluster cluster) {
            if (current != null) {
                String message = assertThrows(IllegalStateException.class, current::stopServer).getMessage();
                assertTrue(message.contains("its test has ended"), message);
                assertThrows(IllegalStateException.class, current::managerConfig);
            }
            current = cluster;
            assertEquals(1, increment(cluster.vertx(0)));
        }

        @RepeatedTest(2)
        void eachRepetitionHasItsOwnCluster(TestCluster cluster) {
            assertSame(current, cluster);
        }

        @ParameterizedTest
        @ValueSource(ints = {1, 2})
        void eachInvocationHasItsOwnCluster(int argument, TestCluster cluster) {
            assertSame(current, cluster);
        }

        @AfterEach
        void stillRuns(TestCluster cluster) {
            assertEquals(2, increment(cluster.vertx(0)));
        }
    }

    @TestFactory
    @VertxCluster(config = Calls.PATIENT)
    Stream<DynamicTest> dynamicTestsShareACluster(TestCluster cluster) {
        return LongStream.of(1, 2).mapToObj(value ->
                DynamicTest.dynamicTest("value " + value, () -> assertEquals(value, increment(cluster.vertx(0)))));
    }

    private static final class Named implements NodeCustomizer {
        @Override
        public void customize(int index, VertxOptions options, JsonObject config) {
            config.put("clientName", config.getString("clientName") + index);
            options.getEventBusOptions().setClusterNodeMetadata(new JsonObject().put("index", index));
        }
    }

    @Test
    @VertxCluster(nodes = 2, config = "{\"clientName\": \"shop\", \"ephemeral\": [\"*\"]}", customizers = Named.class)
    void settingsApplyInOrder(TestCluster cluster) {
        cluster.addNode((index, options, config) -> config.put("clientName", config.getString("clientName") + "x"));
        Map.of(0, "shop0", 1, "shop1", 2, "shop2x").forEach((index, name) -> {
            VxcConfig config = cluster.node(index).manager().node().config();
            assertEquals(name, config.clientName());
            assertEquals(index, cluster.node(index).manager().getNodeInfo().metadata().getInteger("index"));
        });
        assertEquals("shop", cluster.managerConfig().getString("clientName"));
    }
}
