package io.bop.vxc.vertx.config;

import java.io.File;
import java.nio.file.FileSystems;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;

/** What the operating system offers for files and processes. */
final class Platform {
    /** Whether files have a mode and a numeric owner. On Windows, they inherit the access rules of their directory. */
    static final boolean POSIX = FileSystems.getDefault().supportedFileAttributeViews().contains("unix");

    private Platform() {
    }

    /** Whether /proc lists the open files of processes. */
    static boolean hasProc() {
        return POSIX && new File("/proc/self/fdinfo").isDirectory();
    }

    /** Returns the attributes that give a new file a mode such as "rw-------", where files have modes. */
    static FileAttribute<?>[] mode(String mode) {
        return POSIX ? new FileAttribute<?>[] {
            PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString(mode))} : new FileAttribute<?>[0];
    }

    static File nullDevice() {
        return new File(POSIX ? "/dev/null" : "NUL");
    }
}
