package io.bop.vxc.testing;

import java.io.File;
import java.io.UncheckedIOException;
import java.lang.ref.WeakReference;
import java.net.MalformedURLException;
import java.net.URL;
import java.net.URLClassLoader;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/** Runs code in class loaders as an application server does. */
public final class Deployment {
    private static final long BETWEEN_COLLECTIONS_MS_MIN = 50;
    private static final long BETWEEN_COLLECTIONS_MS_MAX = 2000;

    private Deployment() {
    }

    /** Returns a loader with its own copy of everything on the class path, and of these jars. */
    public static ClassLoader isolatedLoader(File... jars) {
        // Otherwise that copy of Netty registers a Flight Recorder listener, which retains the loader forever.
        System.setProperty("io.netty.jfr.enabled", "false");
        List<File> files = new ArrayList<>(Arrays.asList(jars));
        for (String entry : System.getProperty("java.class.path").split(File.pathSeparator)) {
            files.add(new File(entry));
        }
        return loader(ClassLoader.getSystemClassLoader().getParent(), files.toArray(new File[0]));
    }

    public static ClassLoader loader(ClassLoader parent, File... files) {
        URL[] urls = new URL[files.length];
        try {
            for (int i = 0; i < files.length; i++) {
                urls[i] = files[i].toURI().toURL();
            }
        } catch (MalformedURLException e) {
            throw new UncheckedIOException(e);
        }
        return new URLClassLoader(urls, parent);
    }

    /** Calls a static method of the loader's copy of a class. Returns its result, a task that undoes the call. */
    public static Runnable call(ClassLoader loader, Class<?> type, String method, String... arguments) {
        Class<?>[] types = new Class<?>[arguments.length];
        Arrays.fill(types, String.class);
        Runnable undo = (Runnable) in(loader,
                () -> loader.loadClass(type.getName()).getMethod(method, types).invoke(null, (Object[]) arguments));
        return () -> in(loader, () -> {
            undo.run();
            return null;
        });
    }

    /** Uses a new thread, so that the thread-local variables of libraries retain nothing. */
    private static Object in(ClassLoader loader, Callable<?> work) {
        CompletableFuture<Object> result = new CompletableFuture<>();
        Thread thread = new Thread(() -> {
            try {
                result.complete(work.call());
            } catch (Exception | Error e) {
                result.completeExceptionally(e);
            }
        });
        thread.setContextClassLoader(loader);
        thread.start();
        return Wait.of(result);
    }

    /** Waits until the garbage collector has reclaimed the loader. Idle threads exit only after some seconds. */
    public static void awaitCollection(WeakReference<ClassLoader> loader) {
        long[] pauseMs = {BETWEEN_COLLECTIONS_MS_MIN};
        Wait.until("the class loader is collected", () -> {
            if (loader.get() != null) {
                LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(pauseMs[0]));
                pauseMs[0] = Math.min(2 * pauseMs[0], BETWEEN_COLLECTIONS_MS_MAX);
                System.gc();
            }
            return loader.get() == null;
        });
    }
}
