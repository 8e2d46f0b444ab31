package io.bop.vxc.vertx.config;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.BufferedReader;
import java.io.FileInputStream;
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
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.function.Consumer;

/** The vxcd in the artifact io.bop:vxc-node. It is read as a stream, so the jar may be nested in another. Immutable. */
final class BundledProgram {
    /** Builds kept in a directory: applications with different releases may alternate. */
    static final int BUILDS_KEPT = 3;

    private static final String RESOURCES = "io/bop/vxc/node/";
    /** Hexadecimal digits of the SHA-256 in a file name; the whole hash is verified before each use. */
    private static final int NAME_DIGITS = 16;
    private static final int BLOCK_SIZE = 64 << 10;
    private static final int INSTALL_ATTEMPTS_MAX = 10;
    private static final String PARTIAL = "partial";
    private static final String DESCRIPTOR = "META-INF/maven/io.bop/vxc-vertx-common/pom.properties";

    /** By name. The class loader is not kept, because a server may outlive the application that started it. */
    private final Map<String, URL> urls = new HashMap<>();
    private final String root; // the resource directory that holds those of the architectures
    private final String name;

    /** io.bop:vxc-cli uses this class for vxc. */
    BundledProgram(ClassLoader loader, String root, String name) {
        this.root = root;
        this.name = name;
        for (String resource : Arrays.asList(root + "x86_64/" + name, root + "x86_64/SHA256SUMS",
                root + "aarch64/" + name, root + "aarch64/SHA256SUMS", DESCRIPTOR)) {
            urls.put(resource, loader.getResource(resource));
        }
    }

    /** Returns null if the artifact is neither on the application's class path nor on ours. */
    static BundledProgram find() {
        for (ClassLoader loader : Arrays.asList(Thread.currentThread().getContextClassLoader(),
                BundledProgram.class.getClassLoader())) {
            if (loader != null && (loader.getResource(RESOURCES + "x86_64/SHA256SUMS") != null
                    || loader.getResource(RESOURCES + "aarch64/SHA256SUMS") != null)) {
                return new BundledProgram(loader, RESOURCES, "vxcd");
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
        String directory = root + processor.replace("amd64", "x86_64").replace("arm64", "aarch64") + "/";
        if (!runsOn(system, processor)) {
            throw new IllegalStateException("the bundled vxcd does not run on " + system + " (" + processor
                    + "): it needs Linux on x86-64 or arm64. Build and load the container image (see"
                    + " docs/containers.md), and run\n    " + imageCommand(version())
                    + "\nThen start the application with -Dvxc.endpoints=127.0.0.1:7400, or set"
                    + " VERTX_CLUSTER_ENDPOINTS=127.0.0.1:7400");
        }
        if (urls.get(directory + "SHA256SUMS") == null) {
            throw new IllegalStateException("this artifact was built without " + name + " for " + processor
                    + ". To include both architectures, run tools/package static and then tools/up vertx");
        }
        return directory;
    }

    static boolean runsOn(String system, String processor) {
        return system.equals("Linux") && processor.matches("amd64|x86_64|arm64|aarch64");
    }

    static String imageCommand(String version) {
        return "docker run -d --name vertx-cluster -p 127.0.0.1:7400:7400 -v vertx-cluster:/var/lib/vertx-cluster"
                + " vertx-cluster:" + version
                + " --host 0.0.0.0 --i-accept-plaintext-on 0.0.0.0 --advertise 127.0.0.1:7400";
    }

    private String version() {
        Properties descriptor = new Properties();
        try (InputStream in = open(DESCRIPTOR)) {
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
     * @param besideData the second choice, or null for a program without data
     */
    Path unpack(String configured, Path besideData, Directories directories, Consumer<String> warn)
            throws IOException {
        String resources = resourcesFor(System.getProperty("os.name"), System.getProperty("os.arch"));
        String hash = expectedHash(resources);
        List<Candidate> candidates = new ArrayList<>();
        if (configured != null) {
            candidates.add(() -> Directories.personal(Paths.get(configured).toAbsolutePath()));
        }
        if (besideData != null) {
            candidates.add(() -> Directories.unlessForeign(besideData));
        }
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
        throw new IOException("cannot unpack the bundled " + name + "; set "
                + (besideData == null ? "" : "server.unpackDirectory or ") + "XDG_CACHE_HOME to a"
                + " writable directory that allows execution:\n    " + String.join("\n    ", reasons));
    }

    /** The lock only protects the removal of files. Nobody waits for it, because its holder may be paused. */
    private Path unpack(String resources, String hash, Path directory) throws IOException {
        Path program = directory.resolve(name + "-" + hash.substring(0, NAME_DIGITS));
        try (LockFile lock = LockFile.open(directory.resolve("lock"))) {
            boolean exclusive = lock.tryLockAll();
            if (exclusive) {
                removeAll(list(directory, PARTIAL));
            }
            if (isIntact(program, hash)) {
                program.toFile().setLastModified(System.currentTimeMillis()); // only orders the removal of builds
                return program;
            }
            freeDiskSpace(resources, program);
            install(resources, hash, program);
            if (exclusive) {
                List<Path> others = list(directory, name + "-");
                others.remove(program);
                removeAll(others.subList(0, Math.max(0, others.size() + 1 - BUILDS_KEPT)));
            }
            return program;
        }
    }

    /** On a full disk, removes other builds and an untrusted copy of this one, but only if that frees enough. */
    private void freeDiskSpace(String resources, Path program) throws IOException {
        List<Path> builds = list(program.getParent(), name + "-");
        if (builds.isEmpty()) {
            return;
        }
        long missing = sizeOf(resources + name) - program.getParent().toFile().getUsableSpace();
        if (builds.remove(program)) {
            builds.add(0, program);
        }
        int count = 0;
        while (missing > 0 && count < builds.size()) {
            missing -= builds.get(count++).toFile().length();
        }
        if (missing <= 0) {
            removeAll(builds.subList(0, count));
        }
    }

    /** Starts over if the holder of the lock takes the partial file for the remains of a crash, and removes it. */
    private void install(String resources, String hash, Path program) throws IOException {
        for (int attempt = 1; ; attempt++) {
            Path partial = Files.createTempFile(program.getParent(), PARTIAL + "-", "", Directories.PRIVATE_EXECUTABLE);
            try {
                write(resources, hash, partial);
                Files.move(partial, program, StandardCopyOption.ATOMIC_MOVE);
                return;
            } catch (IOException e) {
                if (Files.exists(partial) || attempt == INSTALL_ATTEMPTS_MAX) {
                    throw e;
                }
            } finally {
                Files.deleteIfExists(partial);
            }
        }
    }

    /** Does not flush the file: a copy that a power failure has damaged is replaced at the next start. */
    private void write(String resources, String hash, Path file) throws IOException {
        if (!Files.isExecutable(file)) {
            throw new IOException("the file system does not allow execution (noexec)");
        }
        try (InputStream in = open(resources + name); OutputStream out = Files.newOutputStream(file, WRITE)) {
            if (!hash.equals(sha256(in, out))) {
                throw new CorruptJar(resources + name + " does not match its checksum");
            }
        }
    }

    /**
     * Whether the file can be run, and no other user can have changed it. A file that its group could once write is
     * never reused, whatever it contains: another user may still have it open.
     */
    static boolean isTrusted(Path program) {
        return Directories.isPrivate(program.getParent()) && Directories.isPrivate(program)
                && Files.isRegularFile(program) && Files.isExecutable(program);
    }

    private static boolean isIntact(Path program, String hash) {
        if (!isTrusted(program)) {
            return false;
        }
        try (InputStream in = new FileInputStream(program.toFile())) {
            return hash.equals(sha256(in, null));
        } catch (IOException e) {
            return false;
        }
    }

    /** The files whose names have this prefix, least recently used first. */
    private static List<Path> list(Path directory, String prefix) throws IOException {
        List<Path> files = new ArrayList<>();
        try (DirectoryStream<Path> all = Files.newDirectoryStream(directory, prefix + "*")) {
            all.forEach(files::add);
        }
        files.sort(Comparator.comparingLong(each -> each.toFile().lastModified()));
        return files;
    }

    /** Removing the file of a running node does not affect it. */
    private static void removeAll(List<Path> files) {
        files.forEach(Directories::removeTree);
    }

    private long sizeOf(String resource) throws IOException {
        try (InputStream in = open(resource)) {
            byte[] block = new byte[BLOCK_SIZE];
            long total = 0;
            for (int size = in.read(block); size >= 0; size = in.read(block)) {
                total += size;
            }
            return total;
        }
    }

    private String expectedHash(String resources) throws IOException {
        try (BufferedReader sums = new BufferedReader(new InputStreamReader(open(resources + "SHA256SUMS"), UTF_8))) {
            for (String line = sums.readLine(); line != null; line = sums.readLine()) {
                if (line.matches("[0-9a-f]{64} [ *]" + name)) {
                    return line.substring(0, line.indexOf(' '));
                }
            }
        }
        throw new CorruptJar(resources + "SHA256SUMS does not list " + name);
    }

    private InputStream open(String name) throws IOException {
        URL url = urls.get(name);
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
            super("the resource " + problem + "; reinstall its artifact, and exclude it from resource filtering");
        }
    }
}
