package io.bop.vxc.portable;

import java.io.IOException;
import java.net.BindException;
import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;

/** WASI's error numbers. */
final class Errno {
    static final int EACCES = 2;
    static final int EADDRINUSE = 3;
    static final int EADDRNOTAVAIL = 4;
    static final int EAGAIN = 6;
    static final int EBADF = 8;
    static final int ECONNRESET = 15;
    static final int EDQUOT = 19;
    static final int EEXIST = 20;
    static final int EFBIG = 22;
    static final int EINVAL = 28;
    static final int EIO = 29;
    static final int EISDIR = 31;
    static final int EMFILE = 33;
    static final int ENAMETOOLONG = 37;
    static final int ENOENT = 44;
    static final int ENOMEM = 48;
    static final int ENOSPC = 51;
    static final int ENOTDIR = 54;
    static final int ENOTEMPTY = 55;
    static final int EROFS = 69;
    static final int ESPIPE = 70;

    /** Java reports these only as the operating system's text, which may be translated. */
    private static final Object[][] MESSAGES = {
        {"No space left", ENOSPC}, {"not enough space", ENOSPC}, {"uota exceeded", EDQUOT}, {"File too large", EFBIG},
        {"Read-only file system", EROFS}, {"Not a directory", ENOTDIR}, {"Is a directory", EISDIR},
        {"Too many open files", EMFILE}, {"File name too long", ENAMETOOLONG}, {"Permission denied", EACCES},
        {"assign requested address", EADDRNOTAVAIL},
    };

    private Errno() {}

    /** EIO if the cause is unknown. */
    static int of(IOException e) {
        if (e instanceof NoSuchFileException) {
            return ENOENT;
        } else if (e instanceof FileAlreadyExistsException) {
            return EEXIST;
        } else if (e instanceof AccessDeniedException) {
            return EACCES;
        } else if (e instanceof DirectoryNotEmptyException) {
            return ENOTEMPTY;
        } else if (e instanceof NotDirectoryException) {
            return ENOTDIR;
        }
        String reason = e instanceof FileSystemException ? ((FileSystemException) e).getReason() : e.getMessage();
        for (Object[] row : MESSAGES) {
            if (reason != null && reason.contains((String) row[0])) {
                return (Integer) row[1];
            }
        }
        return e instanceof BindException ? EADDRINUSE : EIO;
    }
}
