package io.bop.vxc.vertx.config;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.File;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryStream;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.Paths;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

/** Chooses and creates the directories of the current user. None of them depends on the working directory. */
final class Directories {
    static final FileAttribute<?>[] PRIVATE_FILE = Platform.mode("rw-------");
    static final FileAttribute<?>[] PRIVATE_EXECUTABLE = Platform.mode("rwx------");

    private static final Set<PosixFilePermission> OWNER_ONLY = PosixFilePermissions.fromString("rwx------");
    private static final String NAME = "vertx-cluster";
    private static final String STANDALONE_DATA = "node";
    private static final String THROWAWAY_PREFIX = "vxcd-";
    private static final String THROWAWAY_DATA = "data";

    private static volatile Integer knownUid; // null until it is needed

    private final UnaryOperator<String> environment;
    private final UnaryOperator<String> properties;
    private final Supplier<RuntimeEnvironment> runtime;

    Directories(UnaryOperator<String> environment, UnaryOperator<String> properties) {
        this(environment, properties, () -> new RuntimeEnvironment(environment, properties));
    }

    Directories(UnaryOperator<String> environment, UnaryOperator<String> properties,
            Supplier<RuntimeEnvironment> runtime) {
        this.runtime = runtime;
        this.environment = environment;
        this.properties = properties;
    }

    /** Returns the data directory for these settings. Its parent exists. */
    Path data(ServerConfig config, Consumer<String> warn) throws IOException {
        if (config.directory() != null) {
            Path data = Paths.get(config.directory()).toAbsolutePath().normalize();
            if (data.getParent() == null) {
                throw new IOException("the data directory must not be the root directory");
            }
            if (!Files.isDirectory(data.getParent())) {
                Files.createDirectories(data.getParent());
            }
            // All names of a directory must lead to the same lock file beside it.
            return Files.isSymbolicLink(data) ? data.toRealPath() : data;
        }
        if (config.isTemporary()) {
            Path created = Files.createTempDirectory(temporaryRoot(), THROWAWAY_PREFIX);
            removeAbandoned(created);
            return created.resolve(THROWAWAY_DATA);
        }
        // A standalone node's data would never join a cluster, so members have their own directories.
        Path data = config.isMember() ? persistent("member-" + config.port()) : standalone(warn);
        String storage = config.isMember() && !Files.exists(data) ? runtime.get().temporaryStorage(data) : null;
        if (storage != null) {
            throw new IOException("a cluster member needs a persistent data directory, but " + data + " is " + storage
                    + "; mount a volume, and set server.directory to a subdirectory of it");
        }
        return data;
    }

    private Path standalone(Consumer<String> warn) throws IOException {
        try {
            return inUserState(STANDALONE_DATA);
        } catch (UnusableHome e) {
            Path personal = personal(temporaryRoot());
            // Releases up to 0.5.0 used this directory wherever there was no home.
            boolean inUse = Files.isDirectory(personal.resolve(STANDALONE_DATA)) && !isForeign(personal);
            if (!inUse && (serviceState() != null || !runtime.get().isPlainContainer())) {
                return persistent(STANDALONE_DATA);
            }
            Path data = createPrivate(personal).resolve(STANDALONE_DATA);
            if (inUse && !runtime.get().isPlainContainer()) {
                warn.accept("the existing data of vxcd is in the temporary directory " + data + "; stop the"
                        + " application, move it to a persistent directory, and set server.directory");
            }
            return data;
        }
    }

    private Path persistent(String name) throws IOException {
        try {
            return inUserState(name);
        } catch (UnusableHome e) {
            Path service = serviceState();
            if (service == null) {
                throw new IOException("vxcd needs a persistent data directory, but " + e.getMessage()
                        + "; set server.directory, or StateDirectory= in a systemd unit", e);
            }
            return Files.createDirectories(service, PRIVATE_EXECUTABLE).resolve(name);
        }
    }

    /** A service that already has data keeps using it if its account gets a home directory. */
    private Path inUserState(String name) throws IOException {
        Path service = serviceState();
        return (service != null && Files.isDirectory(service.resolve(name)) ? service : state()).resolve(name);
    }

    /** Returns this product's directory in the first StateDirectory= of a systemd service, or null. */
    private Path serviceState() {
        String list = environment.apply("STATE_DIRECTORY");
        Path first = list == null ? null : absolute(list.split(File.pathSeparator, 2)[0]);
        return first == null ? null : first.resolve(NAME);
    }

    /** A disk that is full or has become read-only is an error: another directory would hide the data. */
    private Path state() throws IOException {
        Path state = base("XDG_STATE_HOME", ".local/state", "Library/Application Support").resolve(NAME);
        Path existing = state;
        while (!Files.exists(existing) && existing.getParent() != null) { // on Windows, a drive may be missing
            existing = existing.getParent();
        }
        if (!Files.isDirectory(existing) || !Files.isWritable(existing) && !existing.equals(state)) {
            throw new UnusableHome(existing + " is not a writable directory");
        }
        // As under sudo -E: root's files would lock that user out.
        if (Platform.POSIX && uid() == 0 && isForeign(existing)) {
            throw new UnusableHome(existing + " belongs to another user");
        }
        return existing.equals(state) ? state : Files.createDirectories(state, PRIVATE_EXECUTABLE);
    }

    /** Returns this product's directory in the user's cache, which may not exist yet. */
    Path cache() throws IOException {
        return base("XDG_CACHE_HOME", ".cache", "Library/Caches").resolve(NAME);
    }

    Path temporaryRoot() {
        return Paths.get(properties.apply("java.io.tmpdir")).toAbsolutePath();
    }

    /** Returns this user's subdirectory of a directory that users may share. */
    static Path personal(Path shared) throws IOException {
        return shared.resolve(NAME + "-" + (Platform.POSIX ? uid() : System.getProperty("user.name")));
    }

    /** The XDG variable applies on all systems. Its specification declares relative paths invalid. */
    private Path base(String variable, String belowHome, String belowMacHome) throws UnusableHome {
        String system = String.valueOf(properties.apply("os.name"));
        Path given = absolute(environment.apply(variable));
        if (given != null) {
            return given;
        }
        if (system.startsWith("Windows")) { // HOME is set only in some shells there
            Path local = absolute(environment.apply("LOCALAPPDATA"));
            return local != null ? local : home(null).resolve("AppData/Local");
        }
        return home(environment.apply("HOME")).resolve(system.startsWith("Mac") ? belowMacHome : belowHome);
    }

    private Path home(String given) throws UnusableHome {
        String name = given == null || given.isEmpty() ? properties.apply("user.home") : given;
        Path home = absolute(name);
        if (home == null || !Files.isDirectory(home)) {
            throw new UnusableHome("the home directory \"" + name + "\" does not exist");
        }
        return home;
    }

    /** Returns null unless the text is an absolute path. */
    private static Path absolute(String text) {
        return text != null && new File(text).isAbsolute() ? Paths.get(text) : null;
    }

    /**
     * Creates a directory of mode 0700, or verifies that an existing one is just as private. Access for the group,
     * which Kubernetes adds at each mount of a volume with {@code fsGroup}, is revoked; the group may have changed the
     * contents meanwhile. On Windows, the directory is as private as its parent.
     */
    static Path createPrivate(Path directory) throws IOException {
        try {
            Files.createDirectories(directory, PRIVATE_EXECUTABLE);
        } catch (FileAlreadyExistsException e) {
            if (!Files.exists(directory, LinkOption.NOFOLLOW_LINKS)) {
                throw new FileSystemException(e.getFile(), null, "not a directory");
            }
        }
        if (Platform.POSIX) {
            makePrivate(directory);
        } else if (!Files.isDirectory(directory)) {
            throw new FileSystemException(directory.toString(), null, "is not a directory; remove it");
        }
        return directory;
    }

    private static void makePrivate(Path directory) throws IOException {
        PosixFileAttributes found =
                Files.readAttributes(directory, PosixFileAttributes.class, LinkOption.NOFOLLOW_LINKS);
        String mode = PosixFilePermissions.toString(found.permissions());
        String problem = found.isSymbolicLink() ? "is a symbolic link; remove it"
                : !found.isDirectory() ? "is not a directory; remove it"
                : isForeign(directory) ? "belongs to another user, " + found.owner().getName()
                : !mode.endsWith("---") ? "is accessible to other users (" + mode + "); check its contents and run"
                        + " chmod 700 on it"
                : null;
        if (problem != null) {
            throw new FileSystemException(directory.toString(), null, problem);
        }
        if (!isPrivate(directory)) {
            Files.getFileAttributeView(directory, PosixFileAttributeView.class, LinkOption.NOFOLLOW_LINKS)
                    .setPermissions(OWNER_ONLY);
        }
        if (!isPrivate(directory)) {
            throw new FileSystemException(directory.toString(), null,
                    "is accessible to its group (" + mode + "), and the file system ignores chmod");
        }
    }

    /** Whether this is a file or directory of the current user to which nobody else has access. */
    static boolean isPrivate(Path path) {
        try {
            return !Platform.POSIX || !isForeign(path)
                    && OWNER_ONLY.containsAll(Files.getPosixFilePermissions(path, LinkOption.NOFOLLOW_LINKS));
        } catch (IOException e) {
            return false;
        }
    }

    /** Returns this path or, if another user owns it, a sibling for the current user. A container's uid may change. */
    static Path unlessForeign(Path path) throws IOException {
        return Files.exists(path, LinkOption.NOFOLLOW_LINKS) && isForeign(path)
                ? path.resolveSibling(path.getFileName() + "-" + uid()) : path;
    }

    /** Removes the temporary data directories that a crash has left beside this new one. */
    private static void removeAbandoned(Path created) {
        try (DirectoryStream<Path> all = Files.newDirectoryStream(created.getParent(), THROWAWAY_PREFIX + "[0-9]*")) {
            for (Path other : all) {
                if (isAbandoned(other)) {
                    removeTree(other);
                }
            }
        } catch (IOException | RuntimeException e) {
            // The next start tries again.
        }
    }

    private static boolean isAbandoned(Path other) {
        NodeFiles files = new NodeFiles(other.resolve(THROWAWAY_DATA));
        try {
            // The log is created after its first owner has locked the lock file.
            if (!Files.isDirectory(other, LinkOption.NOFOLLOW_LINKS) || isForeign(other) || !Files.exists(files.log)
                    || !Files.exists(files.ownerLock)) {
                return false;
            }
            try (LockFile lock = LockFile.open(files.ownerLock)) {
                return lock.tryLockAll() && !files.isRunning();
            }
        } catch (IOException e) {
            return false; // another process is removing it
        }
    }

    /** What cannot be removed is left to the system's cleanup of temporary files. */
    static void removeTree(Path top) {
        File[] entries = Files.isDirectory(top, LinkOption.NOFOLLOW_LINKS) ? top.toFile().listFiles() : null;
        for (File entry : entries == null ? new File[0] : entries) {
            removeTree(entry.toPath());
        }
        top.toFile().delete();
    }

    /** Some exceptions of java.nio.file name only the file. */
    static String reason(IOException e) {
        String cause = e instanceof AccessDeniedException ? ": permission denied"
                : e instanceof NoSuchFileException ? ": no such file or directory"
                : e instanceof FileAlreadyExistsException ? ": not a directory"
                : "";
        return e.getMessage() + cause;
    }

    private static boolean isForeign(Path path) throws IOException {
        return Platform.POSIX && ownerOf(path) != uid();
    }

    private static int ownerOf(Path path) throws IOException {
        return (Integer) Files.getAttribute(path, "unix:uid", LinkOption.NOFOLLOW_LINKS);
    }

    /** The effective user id. In a container, the user may have neither a name nor a writable directory. */
    private static int uid() throws IOException {
        if (knownUid == null) {
            knownUid = Platform.hasProc() ? uidInProc() : ownerOfNewFile();
        }
        return knownUid;
    }

    private static int ownerOfNewFile() throws IOException {
        Path file = Files.createTempFile(NAME, null);
        try {
            return ownerOf(file);
        } finally {
            Files.delete(file);
        }
    }

    private static int uidInProc() throws IOException {
        for (String line : Files.readAllLines(Paths.get("/proc/self/status"), ISO_8859_1)) {
            if (line.startsWith("Uid:")) {
                return Integer.parseUnsignedInt(line.split("\\s+")[2]);
            }
        }
        throw new IOException("/proc/self/status has no user id");
    }

    private static final class UnusableHome extends IOException {
        private static final long serialVersionUID = 1;

        UnusableHome(String reason) {
            super(reason);
        }
    }
}
