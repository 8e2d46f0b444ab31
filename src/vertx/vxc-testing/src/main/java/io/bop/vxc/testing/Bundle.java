package io.bop.vxc.testing;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.math.BigInteger;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.Paths;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.function.Supplier;
import java.util.zip.Deflater;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;

/** A jar with the layout of io.bop:vxc-node, and the nodes that managers start from it. */
public final class Bundle {
    public final Path jar;

    /** Bundles the vxcd under test. */
    public Bundle(Path jar) {
        this(jar, read(Project.programs().resolve("vxcd")));
    }

    public Bundle(Path jar, byte[] program) {
        this(jar, program, sha256(program));
    }

    public Bundle(Path jar, byte[] program, String hash) {
        this.jar = jar;
        String directory = "io/bop/vxc/node/" + System.getProperty("os.arch").replace("amd64", "x86_64") + "/";
        try (ZipOutputStream out = new ZipOutputStream(Files.newOutputStream(jar))) {
            out.setLevel(Deflater.NO_COMPRESSION);
            add(out, directory + "vxcd", program);
            add(out, directory + "SHA256SUMS", (sha256(new byte[0]) + "  vxc\n" + hash + "  vxcd\n").getBytes(UTF_8));
            // Enough to select and unpack the portable node. The lines end as in a build on Windows.
            add(out, "io/bop/vxc/node/jvm/vxcd.jar", program);
            add(out, "io/bop/vxc/node/jvm/SHA256SUMS", (hash + "  vxcd.jar\r\n").getBytes(UTF_8));
            add(out, "io/bop/vxc/node/jvm/jvm.options", "-Xss1m\r\n-Xms8m\r\n".getBytes(UTF_8));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static void add(ZipOutputStream out, String name, byte[] content) throws IOException {
        out.putNextEntry(new ZipEntry(name));
        out.write(content);
    }

    /** Runs the task with the jar on the thread's context class path, where the jar remains readable afterward. */
    public <T> T onClassPath(Supplier<T> task) {
        ClassLoader before = Thread.currentThread().getContextClassLoader();
        try {
            // The loader stays open, because threads that the task starts inherit it.
            Thread.currentThread().setContextClassLoader(new URLClassLoader(new URL[] {jar.toUri().toURL()}, before));
            return task.get();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } finally {
            Thread.currentThread().setContextClassLoader(before);
        }
    }

    /** The process id of the vxcd that took the data directory last. */
    public static long pid(Path data) {
        return Long.parseLong(text(data.resolve("lock")).trim());
    }

    /** Whether the process exists and is not a zombie. */
    public static boolean isAlive(long pid) {
        return Files.exists(Paths.get("/proc/" + pid + "/fd/0"));
    }

    public static String text(Path file) {
        return new String(read(file), UTF_8);
    }

    private static byte[] read(Path file) {
        try {
            return Files.readAllBytes(file);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static String sha256(byte[] bytes) {
        try {
            return String.format("%064x", new BigInteger(1, MessageDigest.getInstance("SHA-256").digest(bytes)));
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException(e);
        }
    }
}
