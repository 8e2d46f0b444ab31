package io.bop.vxc.junit5;

import static io.bop.vxc.junit5.Calls.await;
import static io.bop.vxc.junit5.Calls.ids;
import static io.bop.vxc.junit5.Calls.increment;
import static io.bop.vxc.junit5.Calls.lock;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;

import io.bop.vxc.testing.Wait;
import io.bop.vxc.vertx.node.ConnectionState;
import io.vertx.core.VertxOptions;
import io.vertx.core.json.JsonObject;
import java.nio.file.Files;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.RepetitionInfo;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;

/** Complete JUnit runs of the nested classes. None may leave a process, thread or directory behind. */
class RunsIT {
    private static final Set<TestServer> SERVERS = ConcurrentHashMap.newKeySet();

    private Set<Thread> threadsBefore;
    private Set<ProcessHandle> processesBefore;

    @BeforeEach
    void rememberWhatExists() {
        SERVERS.clear();
        threadsBefore = Thread.getAllStackTraces().keySet();
        processesBefore = ProcessHandle.current().descendants().collect(Collectors.toSet());
    }

    @AfterEach
    void nothingRemains() {
        assertEquals(List.of(), ProcessHandle.current().descendants()
                .filter(process -> !processesBefore.contains(process)).collect(Collectors.toList()));
        SERVERS.forEach(server -> assertFalse(Files.exists(server.temporaryDirectory())));
        Wait.until("the threads have exited", () -> Thread.getAllStackTraces().keySet().stream().allMatch(thread ->
                threadsBefore.contains(thread) || !thread.getName().matches("(vert[.]?x|vxc|proxy).*")));
    }

    private static Map<String, String> parallel(int servers) {
        return Map.of("junit.jupiter.execution.parallel.enabled", "true",
                "junit.jupiter.execution.parallel.mode.default", "concurrent",
                "junit.jupiter.execution.parallel.config.strategy", "fixed",
                "junit.jupiter.execution.parallel.config.fixed.parallelism", "4",
                ServerPool.SERVERS_MAX, String.valueOf(servers));
    }

    @VertxCluster(config = Calls.PATIENT)
    abstract static class Sample {
        @BeforeEach
        void rememberTheServer(TestCluster cluster) {
            SERVERS.add(cluster.server());
        }
    }

    static class Counting extends Sample {
        @RepeatedTest(2)
        void counts(TestCluster cluster) {
            assertEquals(1, increment(cluster.vertx(0)));
        }
    }

    @Test
    void aCounterStartsAtItsFirstValueInASecondRun() {
        Run.of(Counting.class, Map.of()).expect(2);
        Run.of(Counting.class, Map.of()).expect(2);
        assertEquals(2, SERVERS.size());
    }

    @VertxCluster(nodes = 2, config = Calls.PATIENT)
    static class Concurrent extends Sample {
        static final AtomicInteger STARTED = new AtomicInteger();

        @RepeatedTest(9)
        void seesOnlyItsOwnFaults(TestCluster cluster, RepetitionInfo repetition) {
            STARTED.incrementAndGet();
            Wait.until("three tests run together", () -> STARTED.get() >= 3);
            lock(cluster.vertx(0), 0);
            assertEquals(1, increment(cluster.vertx(0)));
            if (repetition.getCurrentRepetition() % 3 == 0) {
                cluster.restartServer();
            } else if (repetition.getCurrentRepetition() % 3 == 1) {
                cluster.node(1).expireSession();
            }
            assertEquals(2, increment(cluster.vertx(1)));
            assertEquals(ids(cluster, 0, 1), cluster.node(0).manager().getNodes());
            assertEquals(ConnectionState.CONNECTED, cluster.node(0).manager().connectionState());
        }
    }

    @Test
    void parallelTestsAreIsolatedAndShareABoundedPool() {
        Run.of(Concurrent.class, parallel(3)).expect(9);
        assertEquals(3, SERVERS.size());
    }

    static class Factories extends Sample {
        @TestFactory
        Stream<DynamicTest> first(TestCluster cluster) {
            return IntStream.range(0, 8).mapToObj(i -> DynamicTest.dynamicTest("test " + i,
                    () -> increment(cluster.vertx(0))));
        }

        @TestFactory
        Stream<DynamicTest> second(TestCluster cluster) {
            return first(cluster);
        }
    }

    @Test
    void parallelFactoriesFinishWithOneServer() {
        Run.of(Factories.class, parallel(1)).expect(16);
    }

    @TestMethodOrder(MethodOrderer.OrderAnnotation.class)
    static class Failing extends Sample {
        private static final CompletableFuture<TestCluster> TIMED_OUT = new CompletableFuture<>();

        @Test
        @Order(1)
        void failsWithAStoppedServer(TestCluster cluster) {
            cluster.stopServer();
            fail("first failure");
        }

        @Test
        @Order(2)
        void failsWithACutOffLockHolder(TestCluster cluster) {
            lock(cluster.vertx(0), 0);
            cluster.node(0).cutOff();
            Thread.currentThread().interrupt();
            fail("second failure");
        }

        @Test
        @Order(3)
        @Timeout(value = 1, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
        void timesOutDuringAChange(TestCluster cluster) {
            TIMED_OUT.complete(cluster);
            while (true) {
                cluster.node(0).expireSession();
                Thread.interrupted();
            }
        }

        @Test
        @Order(4)
        void isNotDisturbed(TestCluster cluster) {
            assertSame(TIMED_OUT.join().server(), cluster.server());
            assertThrows(IllegalStateException.class, TIMED_OUT.join()::stopServer);
            assertEquals(1, increment(cluster.vertx(0)));
            assertEquals(1, cluster.server().sessions(new Deadline("list the sessions", () -> false)).size());
        }
    }

    @Test
    void failedAndTimedOutTestsDoNotAffectTheNext() {
        Run.of(Failing.class, Map.of()).expect(1, "first failure", "second failure", "timed out after 1 second");
    }

    static class Large extends Sample {
        private static TestServer filled;

        @RepeatedTest(2)
        void getsAnotherServerAfterALargeTest(TestCluster cluster) {
            assertNotSame(filled, cluster.server());
            for (int i = 0; filled == null && i <= TestServer.STATE_BYTES_MAX >> 20; i++) {
                String key = "key " + i;
                await(cluster.vertx(0).sharedData().getAsyncMap("map").compose(map -> map.put(key, new byte[1 << 20])));
            }
            assertTrue(filled == null || !Files.exists(filled.temporaryDirectory()));
            filled = cluster.server();
        }
    }

    @Test
    void dataDoesNotAccumulate() {
        Run.of(Large.class, Map.of()).expect(2);
    }

    static class Mistakes {
        @Test
        @VertxCluster(nodes = 0)
        void noNodes() {
        }

        @Test
        @VertxCluster(config = "timeoutMs=1")
        void notJson() {
        }

        @Test
        @VertxCluster(config = "null")
        void notAnObject() {
        }

        @Test
        @VertxCluster(config = "{\"endpoints\": \"127.0.0.1:1\"}")
        void anotherCluster() {
        }

        @Test
        @VertxCluster(config = "{\"sessionTimeout\": 1}")
        void unknownKey() {
        }

        @Test
        @VertxCluster(config = "{\"timeoutMs\": 1, \"timeoutMs\": 2}")
        void repeatedKey() {
        }

        class Inner implements NodeCustomizer {
            @Override
            public void customize(int index, VertxOptions options, JsonObject config) {
            }
        }

        @Test
        @VertxCluster(customizers = Inner.class)
        void innerCustomizer() {
        }

        static class SecondFails implements NodeCustomizer {
            @Override
            public void customize(int index, VertxOptions options, JsonObject config) {
                assertEquals(0, index, "the customizer failed");
            }
        }

        @Test
        @VertxCluster(nodes = 2, customizers = SecondFails.class)
        void partialStart() {
        }
    }

    static class TooEarly extends Counting {
        @BeforeAll
        static void beforeAll(TestCluster cluster) {
        }
    }

    @Test
    void mistakesAreExplained() {
        Run.of(Mistakes.class, Map.of(ServerPool.SERVERS_MAX, "1")).expect(0, "nodes must be at least 1, but is 0",
                "but is: timeoutMs=1", "but is: null", "sets \"endpoints\" itself", "sessionTimeoutMs",
                "must be a top-level or static class", "the customizer failed", "the key is repeated");
        Run.of(TooEarly.class, Map.of()).expect(0, "each test has its own cluster");
        String limit = ServerPool.SERVERS_MAX + " must be a positive number";
        Run.of(Counting.class, Map.of(ServerPool.SERVERS_MAX, "0")).expect(0, limit, limit);
        String misspelled = ServerPool.SERVERS_MAX + "s";
        System.setProperty(misspelled, "1");
        try {
            Run.of(Counting.class, Map.of()).expect(0, misspelled, misspelled);
        } finally {
            System.clearProperty(misspelled);
        }
    }
}
