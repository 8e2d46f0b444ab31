package io.bop.vxc.portable;

import java.io.File;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;

/**
 * Removes the temporary directory of an embedded node whose applications were killed. For the native node a shell does
 * that, which Windows lacks. The directory holds the data, the log and the file of --owner-lock.
 */
final class TemporaryDirectory {
    /** Names the directory. The cluster manager's Launcher sets it. */
    private static final String VARIABLE = "VXCD_TEMPORARY_DIRECTORY";

    private TemporaryDirectory() {
    }

    /** Call it immediately before the process exits. The directory stays if owners remain to restart the node. */
    static void removeIfAbandoned(HostFiles files) {
        Path ownerLock = files.awaitedLock();
        String directory = System.getenv(VARIABLE);
        // An argument may have moved the lock file to a directory that is not ours to remove.
        if (ownerLock == null || directory == null || !ownerLock.getParent().equals(Path.of(directory))) {
            return;
        }
        // Windows does not remove a directory in which files are open.
        files.closeAll();
        close(FileDescriptor.out);
        close(FileDescriptor.err);
        remove(ownerLock.getParent().toFile());
    }

    private static void close(FileDescriptor stream) {
        try {
            new FileOutputStream(stream).close();
        } catch (IOException e) {
            return; // both streams may have had the same handle
        }
    }

    /** What remains is removed when the next temporary node starts. */
    private static void remove(File top) {
        File[] entries = Files.isDirectory(top.toPath(), LinkOption.NOFOLLOW_LINKS) ? top.listFiles() : null;
        for (File entry : entries == null ? new File[0] : entries) {
            remove(entry);
        }
        top.delete();
    }
}
