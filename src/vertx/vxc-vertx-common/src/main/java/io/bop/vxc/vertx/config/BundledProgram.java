package io.bop.vxc.vertx.config;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.FileInputStream;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.math.BigInteger;
import java.net.URL;
import java.net.URLConnection;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.Paths;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.FileTime;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Properties;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;

/** The vxcd in the artifact io.bop:vxc-node. It is read as a stream, so the jar may be nested in another. Immutable. */
final class BundledProgram {
    /** Builds kept in a directory: applications with different releases may alternate. */
    static final int BUILDS_KEPT = 3;

    private static final String RESOURCES = "io/bop/vxc/node/";
    private static final String PREFIX = "vxcd-";
    /** Hexadecimal digits of the SHA-256 in a file name; the whole hash is verified before each use. */
    private static final int NAME_DIGITS = 16;
    private static final int BLOCK_SIZE = 64 << 10;
    /** Milliseconds between attempts to lock a directory in which another process is unpacking. */
    private static final int LOCK_RETRY_MS = 10;

    private final ClassLoader loader;

    private BundledProgram(ClassLoader loader) {
        this.loader = loader;
    }

    /** Returns null if the artifact is neither on the application's class path nor on ours. */
    static BundledProgram find() {
        for (ClassLoader loader : Arrays.asList(Thread.currentThread().getContextClassLoader(),
                BundledProgram.class.getClassLoader())) {
            if (loader != null && (loader.getResource(RESOURCES + "x86_64/SHA256SUMS") != null
                    || loader.getResource(RESOURCES + "aarch64/SHA256SUMS") != null)) {
                return new BundledProgram(loader);
            }
        }
        return null;
    }

    /**
     * Returns the resource directory for a platform, given as the properties os.name and os.arch.
     *
     * @throws IllegalStateException if there is none
     */
    String resourcesFor(String system, String processor) {
        String directory = RESOURCES + processor.replace("amd64", "x86_64").replace("arm64", "aarch64") + "/";
        if (!system.equals("Linux") || !processor.matches("amd64|x86_64|arm64|aarch64")) {
            throw new IllegalStateException("the bundled vxcd does not run on " + system + " (" + processor
                    + "): it needs Linux on x86-64 or arm64. Build and load the container image (see"
                    + " docs/containers.md), and run\n    " + imageCommand(version())
                    + "\nThen start the application with -Dvxc.endpoints=127.0.0.1:7400, or set"
                    + " VERTX_CLUSTER_ENDPOINTS=127.0.0.1:7400");
        }
        if (loader.getResource(directory + "SHA256SUMS") == null) {
            throw new IllegalStateException("this vxc-node artifact was built without vxcd for " + processor
                    + ". To include both architectures, run tools/package static and then tools/up vertx");
        }
        return directory;
    }

    static String imageCommand(String version) {
        return "docker run -d --name vertx-cluster -p 127.0.0.1:7400:7400 -v vertx-cluster:/var/lib/vertx-cluster"
                + " vertx-cluster:" + version
                + " --host 0.0.0.0 --i-accept-plaintext-on 0.0.0.0 --advertise 127.0.0.1:7400";
    }

    private String version() {
        Properties descriptor = new Properties();
        try (InputStream in = open("META-INF/maven/io.bop/vxc-vertx-common/pom.properties")) {
            descriptor.load(in);
        } catch (IOException e) {
            // A repackaged jar may lack it.
        }
        return descriptor.getProperty("version", "VERSION");
    }

    /**
     * Returns the executable file, unpacked into the first directory that allows it.
     *
     * @param configured the preferred directory, or null
     * @param besideData the second choice
     */
    Path unpack(String configured, Path besideData, Directories directories, Consumer<String> warn)
            throws IOException {
        String resources = resourcesFor(System.getProperty("os.name"), System.getProperty("os.arch"));
        String hash = expectedHash(resources);
        List<Candidate> candidates = new ArrayList<>();
        if (configured != null) {
            candidates.add(() -> Directories.personal(Paths.get(configured).toAbsolutePath()));
        }
        candidates.add(() -> besideData);
        candidates.add(directories::cache);
        candidates.add(() -> Directories.createPrivate(Directories.personal(directories.temporaryRoot()))
                .resolve("bin"));
        List<String> reasons = new ArrayList<>();
        for (Candidate candidate : candidates) {
            Path directory = null;
            try {
                directory = candidate.get();
                Path program = unpack(resources, hash, Directories.createPrivate(directory));
                if (configured != null && !reasons.isEmpty()) {
                    warn.accept("cannot use server.unpackDirectory, so vxcd runs from " + directory + ": "
                            + reasons.get(0));
                }
                return program;
            } catch (CorruptJar e) {
                throw e;
            } catch (IOException e) {
                String reason = Directories.reason(e);
                reasons.add(directory == null || reason.startsWith(directory.toString())
                        ? reason : directory + ": " + reason);
            }
        }
        throw new IOException("cannot unpack the bundled vxcd; set server.unpackDirectory or XDG_CACHE_HOME to a"
                + " writable directory that allows execution:\n    " + String.join("\n    ", reasons));
    }

    private Path unpack(String resources, String hash, Path directory) throws IOException {
        Path program = directory.resolve(PREFIX + hash.substring(0, NAME_DIGITS));
        Path partial = directory.resolve("partial");
        try (LockFile lock = LockFile.open(directory.resolve("lock"))) {
            long endNs = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(ManagedServer.START_MS_MAX);
            while (!lock.tryLockAll()) {
                if (System.nanoTime() - endNs > 0) {
                    throw new IOException("locked by another process");
                }
                LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(LOCK_RETRY_MS));
            }
            Files.deleteIfExists(partial);
            if (isIntact(program, hash)) {
                Files.setLastModifiedTime(program, FileTime.fromMillis(System.currentTimeMillis()));
                return program;
            }
            try {
                write(resources, hash, partial);
                Files.move(partial, program, StandardCopyOption.ATOMIC_MOVE);
            } finally {
                Files.deleteIfExists(partial);
            }
            removeOldBuilds(program);
            return program;
        }
    }

    /** Does not flush the file: a copy that a power failure has damaged is replaced at the next start. */
    private void write(String resources, String hash, Path file) throws IOException {
        Files.createFile(file, Directories.PRIVATE_EXECUTABLE);
        if (!Files.isExecutable(file)) {
            throw new IOException("the file system does not allow execution (noexec)");
        }
        try (InputStream in = open(resources + "vxcd"); OutputStream out = new FileOutputStream(file.toFile())) {
            if (!hash.equals(sha256(in, out))) {
                throw new CorruptJar(resources + "vxcd does not match its checksum");
            }
        }
    }

    private static boolean isIntact(Path program, String hash) {
        try (InputStream in = new FileInputStream(program.toFile())) {
            return Files.isExecutable(program) && hash.equals(sha256(in, null));
        } catch (IOException e) {
            return false;
        }
    }

    /** Keeps the most recently used builds. Removing the file of a running node does not affect it. */
    private static void removeOldBuilds(Path current) throws IOException {
        List<Path> others = new ArrayList<>();
        try (DirectoryStream<Path> all = Files.newDirectoryStream(current.getParent(), PREFIX + "*")) {
            all.forEach(others::add);
        }
        others.remove(current);
        others.sort(Comparator.comparingLong(each -> each.toFile().lastModified()));
        for (int i = 0; i < others.size() + 1 - BUILDS_KEPT; i++) {
            Files.deleteIfExists(others.get(i));
        }
    }

    private String expectedHash(String resources) throws IOException {
        try (BufferedReader sums = new BufferedReader(new InputStreamReader(open(resources + "SHA256SUMS"), UTF_8))) {
            for (String line = sums.readLine(); line != null; line = sums.readLine()) {
                if (line.matches("[0-9a-f]{64} [ *]vxcd")) {
                    return line.substring(0, line.indexOf(' '));
                }
            }
        }
        throw new CorruptJar(resources + "SHA256SUMS does not list vxcd");
    }

    private InputStream open(String name) throws IOException {
        URL url = loader.getResource(name);
        if (url == null) {
            throw new CorruptJar(name + " is missing");
        }
        URLConnection connection = url.openConnection();
        connection.setUseCaches(false); // a cached jar would stay open
        return connection.getInputStream();
    }

    /** @param copy receives the bytes, unless it is null */
    private static String sha256(InputStream in, OutputStream copy) throws IOException {
        MessageDigest digest;
        try {
            digest = MessageDigest.getInstance("SHA-256");
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("this JVM has no SHA-256", e);
        }
        byte[] block = new byte[BLOCK_SIZE];
        for (int size = in.read(block); size >= 0; size = in.read(block)) {
            digest.update(block, 0, size);
            if (copy != null) {
                copy.write(block, 0, size);
            }
        }
        return String.format("%064x", new BigInteger(1, digest.digest()));
    }

    private interface Candidate {
        Path get() throws IOException;
    }

    /** A failure that no other directory would avoid. */
    private static final class CorruptJar extends IOException {
        private static final long serialVersionUID = 1;

        CorruptJar(String problem) {
            super("the resource " + problem + "; reinstall io.bop:vxc-node, and exclude it from resource filtering");
        }
    }
}
