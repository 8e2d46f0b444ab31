package io.bop.vxc.vertx.scenarios;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bop.vxc.testing.Wait;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.spi.cluster.ClusterManager;
import java.io.IOException;
import java.net.URL;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.Enumeration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Another cluster manager precedes ours on the class path. */
public abstract class OtherManagers {
    private final ClassLoader original = Thread.currentThread().getContextClassLoader();
    private final Class<? extends ClusterManager> other;

    protected OtherManagers(Class<? extends ClusterManager> other) {
        this.other = other;
    }

    @BeforeEach
    void putItFirst(@TempDir Path directory) throws IOException {
        URL services = Files.write(directory.resolve("services"), Collections.singleton(other.getName())).toUri()
                .toURL();
        Thread.currentThread().setContextClassLoader(new ClassLoader(original) {
            @Override
            public Enumeration<URL> getResources(String name) throws IOException {
                List<URL> found = Collections.list(super.getResources(name));
                if (name.endsWith("io.vertx.core.spi.VertxServiceProvider")) {
                    found.add(0, services);
                }
                return Collections.enumeration(found);
            }
        });
    }

    @AfterEach
    void restoreTheClassPath() {
        Thread.currentThread().setContextClassLoader(original);
    }

    /** Closes the instance, and returns "clustered", "unclustered" or the reason why it has not started. */
    private static String outcome(Future<Vertx> starting) {
        return Wait.of(starting.toCompletionStage().thenCompose(vertx -> {
            String kind = vertx.isClustered() ? "clustered" : "unclustered";
            return vertx.close().toCompletionStage().thenApply(closed -> kind);
        }).exceptionally(Throwable::getMessage));
    }

    /** One test, because the instances that an earlier one has left behind would count as passed ones. */
    @Test
    void itIsUsedOnlyIfTheApplicationPassesIt() throws ReflectiveOperationException {
        String refusal = "Vert.x would use " + other.getName();
        String found = outcome(Vertx.builder().buildClustered());
        assertTrue(found.contains(refusal) && found.contains("withClusterManager"), found);
        found = outcome(Vertx.clusteredVertx(new VertxOptions()));
        assertTrue(found.contains(refusal), found);

        assertEquals("unclustered", outcome(Future.succeededFuture(Vertx.vertx())));
        ClusterManager passed = other.getConstructor().newInstance();
        assertEquals("clustered", outcome(Vertx.builder().withClusterManager(passed).buildClustered()));
    }
}
