package io.bop.vxc.vertx;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.collect.testing.ConcurrentMapTestSuiteBuilder;
import com.google.common.collect.testing.TestStringMapGenerator;
import com.google.common.collect.testing.features.CollectionFeature;
import com.google.common.collect.testing.features.CollectionSize;
import com.google.common.collect.testing.features.MapFeature;
import io.bop.vxc.testing.SharedVxcd;
import io.bop.vxc.testing.Wait;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonObject;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import junit.framework.TestFailure;
import junit.framework.TestResult;
import org.junit.jupiter.api.Test;

/** The blocking map passes Guava's conformance suite for ConcurrentMap. */
class ConcurrentMapIT {
    private static final class Generator extends TestStringMapGenerator {
        private final Map<String, String> map;

        Generator(Map<String, String> map) {
            this.map = map;
        }

        @Override
        protected Map<String, String> create(Map.Entry<String, String>[] entries) {
            map.clear();
            for (Map.Entry<String, String> entry : entries) {
                map.put(entry.getKey(), entry.getValue());
            }
            return map;
        }
    }

    @Test
    void conformsToConcurrentMap() {
        BopClusterManager manager = new BopClusterManager(new JsonObject().put("endpoints", SharedVxcd.endpoint())
                .put("namespace", "concurrent-map").put("timeoutMs", Wait.HANG_MS)
                .put("sessionTimeoutMs", Wait.NEVER_MS));
        Vertx vertx = Wait.of(Vertx.builder().withClusterManager(manager).buildClustered().toCompletionStage());
        try {
            TestResult result = new TestResult();
            ConcurrentMapTestSuiteBuilder.using(new Generator(manager.getSyncMap("map"))).named("getSyncMap")
                    .withFeatures(MapFeature.GENERAL_PURPOSE, CollectionFeature.SUPPORTS_ITERATOR_REMOVE,
                            CollectionSize.ANY)
                    .createTestSuite().run(result);
            List<TestFailure> failures = Collections.list(result.errors());
            failures.addAll(Collections.list(result.failures()));
            assertEquals(List.of(), failures);
            assertTrue(result.runCount() > 900, () -> "only " + result.runCount() + " cases ran");
            System.out.println("# " + result.runCount() + " cases");
        } finally {
            Wait.of(vertx.close().toCompletionStage());
        }
    }
}
