package io.bop.vxc.vertx.impl;

import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.Collection;
import java.util.Collections;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.function.BiFunction;
import java.util.function.Supplier;

/**
 * Recognizes singleton verticles and their descendants. Thread-safe.
 *
 * <p>Vert.x does not expose the parent of a deployment, but a child inherits its context class loader. A singleton
 * therefore gets an empty class loader as a marker. With {@code disableTCCL}, only the singleton itself is recognized.
 */
public final class SingletonScope {
    private final Set<Object> singletons = Collections.synchronizedSet(Collections.newSetFromMap(new WeakHashMap<>()));

    /**
     * Returns a function that deploys a verticle like {@code deploy}, as a singleton.
     *
     * @param keepLoader omits the marker, so that its descendants are not recognized
     * @param configured the class loader of the application's options, which their copies lack; may be {@code null}
     */
    public <V> BiFunction<Supplier<V>, DeploymentOptions, Future<String>> deployer(boolean keepLoader,
            ClassLoader configured, BiFunction<Supplier<V>, DeploymentOptions, Future<String>> deploy) {
        // One marker for all terms, because libraries keep state per class loader.
        ClassLoader loader = keepLoader ? configured : new Marker(configured != null ? configured : callerLoader());
        return (factory, options) -> deploy.apply(() -> {
            V verticle = factory.get();
            singletons.add(verticle);
            return verticle;
        }, options.setClassLoader(loader));
    }

    /** Whether a deployment with this class loader, which may be {@code null}, and these verticles is in the scope. */
    public boolean contains(ClassLoader loader, Collection<?> verticles) {
        for (ClassLoader each = loader; each != null; each = each.getParent()) {
            if (each instanceof Marker) {
                return true;
            }
        }
        return verticles.stream().anyMatch(singletons::contains);
    }

    private static ClassLoader callerLoader() {
        ClassLoader loader = Thread.currentThread().getContextClassLoader();
        return loader != null ? loader : Vertx.class.getClassLoader();
    }

    private static final class Marker extends ClassLoader {
        static {
            registerAsParallelCapable();
        }

        Marker(ClassLoader parent) {
            super(parent);
        }
    }
}
