package io.bop.vxc.vertx;

import io.bop.vxc.vertx.impl.ManagerDiscovery;
import io.vertx.core.Vertx;
import io.vertx.core.spi.cluster.ClusterManager;
import java.lang.management.ManagementFactory;
import java.util.List;
import java.util.stream.Collectors;
import javax.management.ObjectName;

/**
 * Determines whether Vert.x has discovered another manager, or the application has passed it. Vert.x 5 stores both in
 * the same field of its bootstrap, before it calls the later service providers.
 */
final class ManagerOrigin {
    private ManagerOrigin() {
    }

    /** Call it from a service provider. It returns false for an unclustered Vert.x, and if in doubt. */
    static boolean isDiscovered(ClusterManager chosen) {
        List<String> callers = StackWalker.getInstance().walk(frames -> frames
                .filter(frame -> frame.getClassName().startsWith(Vertx.class.getName()))
                .map(StackWalker.StackFrame::getMethodName).collect(Collectors.toList()));
        // Vertx.clusteredVertx accepts no manager.
        return callers.contains("buildClustered") && ManagerDiscovery.finds(chosen.getClass())
                && (callers.contains("clusteredVertx") || hasOneInstance(chosen.getClass()));
    }

    /**
     * Vert.x holds an instance of every service provider at this point, so a manager that was passed is a second one.
     * Counting costs a garbage collection, but only an application with two managers on its class path gets here.
     */
    private static boolean hasOneInstance(Class<?> type) {
        try {
            String histogram = (String) ManagementFactory.getPlatformMBeanServer().invoke(
                    new ObjectName("com.sun.management:type=DiagnosticCommand"), "gcClassHistogram",
                    new Object[] {new String[0]}, new String[] {String[].class.getName()});
            // The columns are the rank, the instances, their bytes and the class.
            return histogram.lines().map(line -> line.trim().split(" +"))
                    .anyMatch(row -> row.length > 3 && row[1].equals("1") && row[3].equals(type.getName()));
        } catch (Exception | LinkageError unsupported) { // catching JMException would require java.management
            return false;
        }
    }
}
