package io.bop.vxc.portable;

import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Path;
import java.util.Iterator;

/** What a descriptor refers to. A directory is only its path, because Java cannot open one on Windows. */
final class OpenFile {
    /** Absolute. Follows renames by this process. */
    Path path;
    /** The path no longer names this file. */
    boolean removed;
    /** null for a directory. */
    final FileChannel channel;
    /** See {@link HostFiles#identity}. */
    final long identity;
    boolean readOnly;
    long position;
    /** Of a directory that is being read. */
    Iterator<String> names;

    OpenFile(Path path, FileChannel channel, long identity) {
        this.identity = identity;
        this.path = path;
        this.channel = channel;
    }

    boolean isAt(Path other) {
        return !removed && path.equals(other);
    }

    /** Fills the buffer unless the file ends, and returns its position. */
    int read(ByteBuffer buffer, long offset) throws IOException {
        while (buffer.hasRemaining() && channel.read(buffer, offset + buffer.position()) > 0) {
            continue;
        }
        return buffer.position();
    }

    void write(ByteBuffer buffer, long offset) throws IOException {
        while (buffer.hasRemaining()) {
            channel.write(buffer, offset + buffer.position());
        }
    }

    void resize(long size) throws IOException {
        if (channel.truncate(size).size() < size) {
            write(ByteBuffer.allocate(1), size - 1);
        }
    }

    void flush() throws IOException {
        if (channel != null) {
            channel.force(false);
        } else if (HostFiles.POSIX) {
            try (FileChannel directory = FileChannel.open(path)) {
                directory.force(true);
            }
        }
    }

    boolean tryLock(long offset, long size) throws IOException {
        return tryLock(channel, offset, size);
    }

    /** Takes the lock for a moment, which needs write access. This process must hold no lock on the file. */
    boolean isLockable(long offset, long size) throws IOException {
        try (FileChannel writable = FileChannel.open(path, READ, WRITE)) {
            return tryLock(writable, offset, size);
        }
    }

    private static boolean tryLock(FileChannel file, long offset, long size) throws IOException {
        try {
            return file.tryLock(offset, size, false) != null;
        } catch (OverlappingFileLockException e) {
            return false;
        }
    }
}
