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
    /** Set by the cluster manager's Launcher. */
    private static final String PROPERTY = "vxcd.temporary";

    private TemporaryDirectory() {
    }

    /** Call it immediately before the process exits. The directory stays if owners remain to restart the node. */
    static void removeIfAbandoned(HostFiles files) {
        Path ownerLock = files.awaitedLock();
        if (ownerLock == null || !Boolean.getBoolean(PROPERTY)) {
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
