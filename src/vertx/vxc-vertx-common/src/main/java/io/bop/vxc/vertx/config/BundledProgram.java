package io.bop.vxc.vertx.config;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.BufferedReader;
import java.io.FileInputStream;
import java.io.File;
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
import java.util.Comparator;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;

/**
 * A program in an artifact: a native one, or a runnable jar. It is read as a stream, so the artifact may be nested in
 * another jar. Immutable.
 */
final class BundledProgram {
    /** Builds kept in a directory: applications with different releases may alternate. */
    static final int BUILDS_KEPT = 3;
    static final String CHECKSUMS = "SHA256SUMS";

    /** Hexadecimal digits of the SHA-256 in a file name; the whole hash is verified before each use. */
    private static final int NAME_DIGITS = 16;
    private static final int BLOCK_SIZE = 64 << 10;
    private static final int INSTALL_ATTEMPTS_MAX = 10;
    private static final String PARTIAL = "partial";
    private static final String JAR = ".jar";

    private final String resources; // the directory of both URLs
    private final String name;
    private final String extension; // JAR or ""
    private final URL content;
    private final URL checksums;

    private BundledProgram(String resources, String fileName, URL content, URL checksums) {
        this.resources = resources;
        this.content = content;
        this.checksums = checksums;
        extension = fileName.endsWith(JAR) ? JAR : "";
        name = fileName.substring(0, fileName.length() - extension.length());
    }

    /** Returns the program in a resource directory, or null if there is no such directory. */
    static BundledProgram find(ClassLoader loader, String resources, String fileName) {
        URL checksums = loader.getResource(resources + CHECKSUMS);
        return checksums == null ? null
                : new BundledProgram(resources, fileName, loader.getResource(resources + fileName), checksums);
    }

    /** Returns the directory of native programs for the properties os.name and os.arch, or null if none are built. */
    static String architecture(UnaryOperator<String> properties) {
        String processor = properties.apply("os.arch").replace("amd64", "x86_64").replace("arm64", "aarch64");
        return properties.apply("os.name").equals("Linux") && processor.matches("x86_64|aarch64") ? processor : null;
    }

    /** Like the other method, for a program that has neither settings nor data. */
    Path unpack(Directories directories) throws IOException {
        return unpack(new ArrayList<>(), directories, "", reason -> { });
    }

    /**
     * Returns the program's file, unpacked into the first directory that allows it.
     *
     * @param configured the preferred directory, or null
     * @param besideData the second choice, or null
     */
    Path unpack(String configured, Path besideData, Directories directories, Consumer<String> warn)
            throws IOException {
        List<Candidate> preferred = new ArrayList<>();
        if (configured != null) {
            preferred.add(() -> Directories.personal(Paths.get(configured).toAbsolutePath()));
        }
        if (besideData != null) {
            preferred.add(() -> Directories.unlessForeign(besideData));
        }
        return unpack(preferred, directories, "server.unpackDirectory or ", fallback -> {
            if (configured != null) {
                warn.accept("cannot use server.unpackDirectory, so vxcd runs from " + fallback);
            }
        });
    }

    /** @param onFallback receives the directory and the reason if the first candidate is unusable */
    private Path unpack(List<Candidate> candidates, Directories directories, String setting,
            Consumer<String> onFallback) throws IOException {
        String hash = expectedHash();
        candidates.add(directories::cache);
        candidates.add(() -> Directories.createPrivate(Directories.personal(directories.temporaryRoot()))
                .resolve("bin"));
        List<String> reasons = new ArrayList<>();
        for (Candidate candidate : candidates) {
            Path directory = null;
            try {
                directory = candidate.get();
                requireLoadable(directory);
                Path program = unpack(hash, Directories.createPrivate(directory));
                if (!reasons.isEmpty()) {
                    onFallback.accept(directory + ": " + reasons.get(0));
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
        throw new IOException("cannot unpack the bundled " + name + "; set " + setting + "XDG_CACHE_HOME to a writable"
                + " directory" + (isNative() ? " that allows execution" : "") + ":\n    "
                + String.join("\n    ", reasons));
    }

    /** The JDK refers to a jar by a URL, in which "!/" ends the file name and emoji are encoded wrongly. */
    private void requireLoadable(Path directory) throws IOException {
        String path = directory + File.separator;
        if (!isNative() && (path.contains("!" + File.separator) || path.length() != path.codePoints().count())) {
            throw new IOException("Java cannot run a jar below a name that ends with \"!\" or contains an emoji");
        }
    }

    private boolean isNative() {
        return extension.isEmpty();
    }

    /** The lock only protects the removal of files. Nobody waits for it, because its holder may be paused. */
    private Path unpack(String hash, Path directory) throws IOException {
        Path program = directory.resolve(name + "-" + hash.substring(0, NAME_DIGITS) + extension);
        try (LockFile lock = LockFile.open(directory.resolve("lock"))) {
            boolean exclusive = lock.tryLockAll();
            if (exclusive) {
                removeAll(list(directory, PARTIAL));
            }
            if (isIntact(program, hash)) {
                program.toFile().setLastModified(System.currentTimeMillis()); // only orders the removal of builds
                return program;
            }
            freeDiskSpace(program);
            install(hash, program);
            if (exclusive) {
                List<Path> others = list(directory, name + "-");
                others.remove(program);
                removeAll(others.subList(0, Math.max(0, others.size() + 1 - BUILDS_KEPT)));
            }
            return program;
        }
    }

    /** On a full disk, removes other builds and an untrusted copy of this one, but only if that frees enough. */
    private void freeDiskSpace(Path program) throws IOException {
        List<Path> builds = list(program.getParent(), name + "-");
        if (builds.isEmpty()) {
            return;
        }
        long missing = size() - program.getParent().toFile().getUsableSpace();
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

    /**
     * Starts over if the holder of the lock takes the partial file for the remains of a crash, and removes it. Another
     * JVM may have installed the program meanwhile, and Windows does not replace a file that is in use.
     */
    private void install(String hash, Path program) throws IOException {
        for (int attempt = 1; ; attempt++) {
            Path partial = Files.createTempFile(program.getParent(), PARTIAL + "-", "", Directories.PRIVATE_EXECUTABLE);
            try {
                write(hash, partial);
                Files.move(partial, program, StandardCopyOption.ATOMIC_MOVE);
                return;
            } catch (IOException e) {
                if (isIntact(program, hash)) {
                    return;
                }
                if (Files.exists(partial) || attempt == INSTALL_ATTEMPTS_MAX) {
                    throw e;
                }
            } finally {
                Files.deleteIfExists(partial);
            }
        }
    }

    /** Does not flush the file: a copy that a power failure has damaged is replaced at the next start. */
    private void write(String hash, Path file) throws IOException {
        if (isNative() && !Files.isExecutable(file)) {
            throw new IOException("the file system does not allow execution (noexec)");
        }
        try (InputStream in = openContent(); OutputStream out = Files.newOutputStream(file, WRITE)) {
            if (!hash.equals(sha256(in, out))) {
                throw new CorruptJar(resources + name + extension + " does not match its checksum");
            }
        }
    }

    /**
     * Whether the file can be run, and no other user can have changed it. A file that its group could once write is
     * never reused, whatever it contains: another user may still have it open.
     */
    boolean isTrusted(Path program) {
        return Directories.isPrivate(program.getParent()) && Directories.isPrivate(program)
                && Files.isRegularFile(program) && (!isNative() || Files.isExecutable(program));
    }

    private boolean isIntact(Path program, String hash) {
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

    /** A running node is not affected: its file either stays readable or, on Windows, is not removed. */
    private static void removeAll(List<Path> files) {
        files.forEach(Directories::removeTree);
    }

    private long size() throws IOException {
        try (InputStream in = openContent()) {
            byte[] block = new byte[BLOCK_SIZE];
            long total = 0;
            for (int size = in.read(block); size >= 0; size = in.read(block)) {
                total += size;
            }
            return total;
        }
    }

    private String expectedHash() throws IOException {
        for (String line : lines(checksums, resources + CHECKSUMS)) {
            if (line.matches("[0-9a-f]{64} [ *]" + Pattern.quote(name + extension))) {
                return line.substring(0, line.indexOf(' '));
            }
        }
        throw new CorruptJar(resources + CHECKSUMS + " does not list " + name + extension);
    }

    private InputStream openContent() throws IOException {
        return open(content, resources + name + extension);
    }

    /** Reads a text resource, with any line terminators. */
    static List<String> lines(URL url, String resource) throws IOException {
        List<String> lines = new ArrayList<>();
        try (BufferedReader in = new BufferedReader(new InputStreamReader(open(url, resource), UTF_8))) {
            for (String line = in.readLine(); line != null; line = in.readLine()) {
                lines.add(line);
            }
        }
        return lines;
    }

    /** @param url null if the resource was not found */
    static InputStream open(URL url, String resource) throws IOException {
        if (url == null) {
            throw new CorruptJar(resource + " is missing");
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
