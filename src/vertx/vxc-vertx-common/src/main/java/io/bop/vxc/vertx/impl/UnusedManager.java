package io.bop.vxc.vertx.impl;

import io.vertx.core.VertxException;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Warns once if the application configures the manager but creates only unclustered Vert.x instances, whose locks and
 * maps are local. That cannot be an error, because an application may run without a cluster on purpose. Thread-safe.
 *
 * <p>Vert.x initializes the manager for every instance, before it is known whether that instance will be clustered, and
 * a clustered instance may follow an unclustered one. Therefore the warning comes only if no manager starts to join
 * within a delay. The state is static because each instance has its own manager.
 */
public final class UnusedManager {
    /** Long enough to load a configuration with a temporary Vert.x, and short enough to be part of the startup log. */
    private static final int DELAY_SECONDS = 15;
    private static final String QUARKUS_PROPERTY = "quarkus.vertx.cluster.clustered";

    private static final AtomicBoolean WATCHING = new AtomicBoolean();
    private static final CountDownLatch USED = new CountDownLatch(1);

    private UnusedManager() {
    }

    /** Called when a Vert.x instance is created. Returns immediately. */
    public static void onVertxCreated(Consumer<String> warn) {
        if (USED.getCount() == 0 || WATCHING.get()) {
            return;
        }
        try {
            String setting = findSetting();
            if (setting != null && WATCHING.compareAndSet(false, true)) {
                Thread thread = new Thread(() -> watch(setting, warn), "vert.x-vxc-unused-check");
                thread.setDaemon(true);
                thread.start();
            }
        } catch (SecurityException denied) {
            // An unclustered application need not permit the manager to read its settings.
        }
    }

    /**
     * Called when a Vert.x 5 instance is created. Quarkus 4, which has that version, ignores its former property.
     *
     * @throws VertxException if the application expects Quarkus to cluster its instance
     */
    public static void rejectQuarkusClustering() {
        if (Boolean.TRUE.equals(quarkusClustered())) {
            throw new VertxException(QUARKUS_PROPERTY + " is true, but Quarkus 4 has removed clustering, so locks, maps"
                    + " and the event bus would be local to each replica. Remove the property, and create a separate"
                    + " clustered Vert.x instance (see \"Quarkus\" in docs/reference/vertx.md)", true);
        }
    }

    /** Called when a manager starts to join, whether or not that succeeds. */
    public static void onJoin() {
        USED.countDown();
    }

    private static void watch(String setting, Consumer<String> warn) {
        try {
            do {
                if (USED.await(DELAY_SECONDS, TimeUnit.SECONDS)) {
                    return;
                }
            } while (isQuarkusStarting()); // it creates its own Vert.x before it runs the application's startup code
        } catch (InterruptedException e) {
            return;
        }
        String remedy = quarkusApplication() == null
                ? "Create Vert.x with buildClustered() or the launcher's option -cluster, or remove the configuration"
                : "Quarkus 4 has removed clustering: create a separate clustered Vert.x instance (see \"Quarkus\" in"
                        + " docs/reference/vertx.md), or set " + QUARKUS_PROPERTY + "=false to run without a cluster";
        warn.accept("the cluster manager is configured by " + setting + ", but no Vert.x instance uses it, so locks,"
                + " maps, counters and the event bus are local to this process. " + remedy);
    }

    /** Returns a setting that shows the intent to cluster, or {@code null}. */
    private static String findSetting() {
        Boolean clustered = quarkusClustered();
        if (clustered != null) {
            return clustered ? QUARKUS_PROPERTY : null;
        }
        // Not every VERTX_CLUSTER_*: a Kubernetes service named vertx-cluster sets some of them in all containers.
        Stream<String> variables = Stream.of("VERTX_CLUSTER_ENDPOINTS", "VERTX_CLUSTER_DISCOVER")
                .filter(name -> isSet(System.getenv(name)));
        Stream<String> properties = System.getProperties().stringPropertyNames().stream()
                .filter(name -> name.startsWith("vxc.") && isSet(System.getProperty(name))).map(name -> "-D" + name);
        Stream<String> files = Stream.of("vxc.json").filter(UnusedManager::isOnClassPath);
        return Stream.concat(variables, Stream.concat(properties, files)).findFirst().orElse(null);
    }

    private static boolean isSet(String value) {
        return value != null && !value.isEmpty();
    }

    private static boolean isOnClassPath(String name) {
        return Stream.of(Thread.currentThread().getContextClassLoader(), UnusedManager.class.getClassLoader())
                .anyMatch(loader -> loader != null && loader.getResource(name) != null);
    }

    // ---- Quarkus, by reflection. A failure counts as its absence, because it must not affect the application. ----

    /** Returns the value of {@link #QUARKUS_PROPERTY}, or {@code null} if there is none. */
    private static Boolean quarkusClustered() {
        if (quarkusApplication() == null) {
            return null;
        }
        try {
            Object config = Class.forName("org.eclipse.microprofile.config.ConfigProvider").getMethod("getConfig")
                    .invoke(null);
            Object value = Class.forName("org.eclipse.microprofile.config.Config")
                    .getMethod("getOptionalValue", String.class, Class.class)
                    .invoke(config, QUARKUS_PROPERTY, Boolean.class);
            return (Boolean) ((Optional<?>) value).orElse(null);
        } catch (ReflectiveOperationException | LinkageError e) {
            return null;
        }
    }

    private static boolean isQuarkusStarting() {
        Object application = quarkusApplication();
        try {
            return application != null
                    && Boolean.FALSE.equals(application.getClass().getMethod("isStarted").invoke(application));
        } catch (ReflectiveOperationException | LinkageError e) {
            return false;
        }
    }

    private static Object quarkusApplication() {
        try {
            return Class.forName("io.quarkus.runtime.Application").getMethod("currentApplication").invoke(null);
        } catch (ReflectiveOperationException | LinkageError e) {
            return null;
        }
    }
}
