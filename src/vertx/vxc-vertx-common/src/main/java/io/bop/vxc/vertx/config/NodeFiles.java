package io.bop.vxc.vertx.config;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.bop.vxc.core.Endpoint;
import java.io.IOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.Paths;
import java.nio.file.attribute.FileTime;

/**
 * The files in and beside a data directory, and what they reveal about its node, whichever process started it. Used by
 * one thread at a time.
 */
final class NodeFiles {
    /** The byte of the file "lock" that a node locks while it has the directory. */
    private static final long NODE_LOCK_POSITION = 1L << 30;

    final Path data;
    final Path log;
    final Path ownerLock;
    /** Where the bundled program is unpacked. */
    final Path programs;
    final Path roster;

    private final Path nodeLock;
    /** The entry in /proc through which the node was last seen to have nodeLock open, or null. */
    private Path descriptor;
    private final boolean hasProc = Platform.hasProc();
    /** Without /proc: the process id and start time in nodeLock when it was last seen unlocked. */
    private String exitedNode;

    NodeFiles(Path data) {
        this.data = data;
        log = data.resolveSibling(data.getFileName() + ".log");
        ownerLock = data.resolveSibling(data.getFileName() + ".lock");
        programs = data.resolveSibling(data.getFileName() + ".bin");
        roster = data.resolveSibling(data.getFileName() + ".nodes");
        nodeLock = data.resolve("lock");
    }

    /**
     * Whether a visible process has the directory. A process id alone may have been reused, so this checks that the
     * process has the lock file open. Unlike a test of the lock, that cannot block a node if this JVM is paused.
     */
    boolean isRunning() {
        if (!hasProc) {
            return isLocked();
        }
        if (descriptor == null || !isSameFile(descriptor, nodeLock)) {
            descriptor = descriptorOf(nodeLock);
        }
        return descriptor != null;
    }

    /** A new node counts once it has written its process id, which invalidates the address of its predecessor. */
    private boolean isLocked() {
        String node = pid() + " " + startTime();
        try {
            if (LockFile.isLockedExclusively(nodeLock, NODE_LOCK_POSITION)) {
                return !node.equals(exitedNode);
            }
            exitedNode = node;
            return false;
        } catch (IOException e) {
            return false; // no node has run yet
        }
    }

    /**
     * Whether the node stops when its last owner leaves. A node started by hand does not. Where there is no /proc,
     * such a node shows by not writing to the log.
     */
    boolean watchesOwners() {
        return hasProc ? descriptorOf(ownerLock) != null : isLocked() && modified(log).compareTo(startTime()) >= 0;
    }

    /** The process id of the node that started last, or 0. */
    int pid() {
        return number(nodeLock);
    }

    /** The port of the node that started last, or 0. */
    int lastPort() {
        int port = number(data.resolve("port"));
        Endpoint endpoint = port == 0 ? endpoint() : null;
        return endpoint == null ? port : endpoint.port;
    }

    /** When a node last took the directory; the epoch if none has. */
    FileTime startTime() {
        return modified(nodeLock);
    }

    /** The address of the node that started last, or null if it has not listened yet or has stopped cleanly. */
    Endpoint endpoint() {
        Path file = data.resolve("endpoint");
        String text = modified(file).compareTo(startTime()) < 0 ? "" : read(file, 0);
        try {
            // A node that has no space for that file writes its address below its process id.
            return Endpoint.parse(text.isEmpty() ? read(nodeLock, 1) : text).get(0);
        } catch (IllegalArgumentException e) {
            return null;
        }
    }

    /** Exists only where the node cannot tell the account of a connection. Thread-safe. */
    static Path tokenFile(Path data) {
        return data.resolve("token");
    }

    /** The contents of {@link #tokenFile}, or null. Thread-safe. */
    static byte[] token(Path data) {
        String token = read(tokenFile(data), 0);
        return token.isEmpty() ? null : token.getBytes(ISO_8859_1);
    }

    private Path descriptorOf(Path file) {
        try (DirectoryStream<Path> all = Files.newDirectoryStream(Paths.get("/proc/" + pid() + "/fd"))) {
            for (Path each : all) {
                if (isSameFile(each, file)) {
                    return each;
                }
            }
            return null;
        } catch (IOException | DirectoryIteratorException e) {
            return null; // it has exited, or belongs to another user
        }
    }

    private static boolean isSameFile(Path one, Path other) {
        try {
            return Files.isSameFile(one, other);
        } catch (IOException e) {
            return false;
        }
    }

    private static FileTime modified(Path file) {
        try {
            return Files.getLastModifiedTime(file);
        } catch (IOException e) {
            return FileTime.fromMillis(0);
        }
    }

    private static int number(Path file) {
        try {
            return Integer.parseInt(read(file, 0));
        } catch (NumberFormatException e) {
            return 0;
        }
    }

    /** The line with this index; "" if there is no such file or line. */
    private static String read(Path file, int index) {
        try {
            String[] lines = new String(Files.readAllBytes(file), ISO_8859_1).split("\n");
            return index < lines.length ? lines[index].trim() : "";
        } catch (IOException e) {
            return "";
        }
    }
}
