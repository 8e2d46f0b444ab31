package io.bop.vxc.portable;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.File;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryStream;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;

/** The module "files" of host.h. */
final class HostFiles implements Host_Files {
    static final boolean POSIX = File.separatorChar == '/';

    private static final int FIRST_FD = 3;
    private static final int WRITE = 1;
    private static final int CREATE = 2;
    private static final int EXCLUSIVE = 4;
    private static final int TRUNCATE = 8;
    private static final int SYNC = 16;
    private static final int DIRECTORY = 32;
    private static final int LOCK_TEST = 0;
    private static final int LOCK_TRY = 1;
    /** Bytes per system call. The JDK keeps a native buffer of this size for each thread. */
    private static final int CHUNK_SIZE = 256 << 10;
    /** Below this many free bytes, an error of unknown cause counts as a full disk. */
    private static final long FULL_BYTES = CHUNK_SIZE;
    /** On Windows, a virus scanner or a reader prevents a rename or deletion for a moment. This waits for 2 s. */
    private static final int SHARING_RETRIES = 100;
    private static final long SHARING_RETRY_NS = 20_000_000;

    /** Runs without the module's lock, so it must not use the module's memory. */
    private interface Call {
        long run() throws IOException;
    }

    private final PagedMemory memory;
    private final HostThreads threads;
    private final Map<Integer, OpenFile> open = new HashMap<>();
    private final ThreadLocal<byte[]> chunks = new ThreadLocal<>();
    private volatile Path awaitedLock;

    HostFiles(PagedMemory memory, HostThreads threads) {
        this.memory = memory;
        this.threads = threads;
    }

    /** Returns the call's result or -errno. The path is null if the descriptor or the name is invalid. */
    private long blocking(Path path, Call call) {
        if (path == null) {
            return -Errno.EINVAL;
        }
        long context = threads.suspend();
        try {
            return call.run();
        } catch (IOException e) {
            return -errno(e, path);
        } finally {
            threads.resume(context);
        }
    }

    private static int errno(IOException e, Path path) {
        int errno = Errno.of(e);
        if (errno != Errno.EIO) {
            return errno;
        }
        File directory = path.resolveSibling(".").toFile();
        if (directory.getTotalSpace() > 0 && directory.getUsableSpace() < FULL_BYTES) {
            return Errno.ENOSPC;
        }
        System.err.println("vxc: " + path + ": " + e); // the module can report only the number
        return errno;
    }

    private Path pathOf(int fd) {
        OpenFile file = open.get(fd);
        return file == null ? null : file.path;
    }

    private Path resolve(int at, int text) {
        try {
            Path path = Path.of(memory.readCString(text, UTF_8));
            if (at < 0) {
                return path.toAbsolutePath();
            }
            // Only here may ".." follow a file.
            return pathOf(at) == null ? null : path.startsWith("..") ? pathOf(at).resolve(path).normalize()
                    : pathOf(at).resolve(path);
        } catch (InvalidPathException e) {
            return null;
        }
    }

    private static FileAttribute<?>[] permissions(String mode) {
        return !POSIX ? new FileAttribute<?>[0]
                : new FileAttribute<?>[] {PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString(mode))};
    }

    // ---- paths ----

    @Override
    public int open(int at, int text, int flags) {
        Path path = resolve(at, text);
        FileChannel[] channel = {null};
        long result = blocking(path, () -> {
            if ((flags & DIRECTORY) != 0 || Files.isDirectory(path)) {
                if (!Files.readAttributes(path, BasicFileAttributes.class).isDirectory()) {
                    throw new NotDirectoryException(path.toString());
                }
                return (flags & WRITE) != 0 ? -Errno.EISDIR : 0;
            }
            channel[0] = FileChannel.open(path, options(flags), permissions("rw-------"));
            try {
                return identity(Files.readAttributes(path, BasicFileAttributes.class));
            } catch (IOException e) {
                channel[0].close();
                throw e;
            }
        });
        if (result < 0) {
            return (int) result;
        }
        int fd = FIRST_FD;
        while (open.containsKey(fd)) {
            fd++;
        }
        open.put(fd, new OpenFile(path, channel[0], result));
        open.get(fd).readOnly = (flags & (WRITE | CREATE)) == 0;
        return fd;
    }

    /** Stands for the inode number, and is never negative. */
    private static long identity(BasicFileAttributes attributes) {
        return Integer.toUnsignedLong(Objects.hashCode(attributes.fileKey()));
    }

    private static Set<StandardOpenOption> options(int flags) {
        Set<StandardOpenOption> options = EnumSet.of(StandardOpenOption.READ);
        if ((flags & (WRITE | CREATE)) != 0) {
            options.add(StandardOpenOption.WRITE);
        }
        if ((flags & CREATE) != 0) {
            options.add((flags & EXCLUSIVE) != 0 ? StandardOpenOption.CREATE_NEW : StandardOpenOption.CREATE);
        }
        if ((flags & TRUNCATE) != 0) {
            options.add(StandardOpenOption.TRUNCATE_EXISTING);
        }
        if ((flags & SYNC) != 0) {
            options.add(StandardOpenOption.DSYNC);
        }
        return options;
    }

    @Override
    public int status(int at, int text, int out) {
        Path path = resolve(at, text);
        OpenFile file = memory.read(text) == 0 ? open.get(at) : null;
        return store(out, 3, path, values -> {
            if (file != null && file.channel != null) { // it may have no name
                values[0] = file.channel.size();
                values[2] = file.identity;
            } else {
                BasicFileAttributes found = Files.readAttributes(path, BasicFileAttributes.class);
                values[0] = found.isDirectory() ? -1 : found.size();
                values[1] = found.lastModifiedTime().toMillis();
                values[2] = identity(found);
            }
        });
    }

    @Override
    public int space(int at, int text, int out) {
        Path path = resolve(at, text);
        return store(out, 2, path, values -> {
            File directory = (Files.isDirectory(path) ? path : path.resolveSibling(".")).toFile();
            values[0] = directory.getTotalSpace();
            values[1] = directory.getUsableSpace();
        });
    }

    private interface Query {
        void run(long[] values) throws IOException;
    }

    /** Writes the numbers that the query finds. */
    private int store(int out, int count, Path path, Query query) {
        long[] values = new long[count];
        long result = blocking(path, () -> {
            query.run(values);
            return 0;
        });
        for (int i = 0; i < count; i++) {
            memory.writeLong(out + 8 * i, values[i]);
        }
        return (int) result;
    }

    @Override
    public int makeDirectory(int text) {
        Path path = resolve(-1, text);
        return (int) blocking(path, () -> {
            Files.createDirectory(path, permissions("rwx------"));
            return 0;
        });
    }

    @Override
    public int remove(int at, int text) {
        Path path = resolve(at, text);
        return change(path, null, () -> {
            Files.delete(path);
            return 0;
        });
    }

    @Override
    public int rename(int fromAt, int fromText, int toAt, int toText) {
        Path from = resolve(fromAt, fromText);
        Path to = resolve(toAt, toText);
        // Windows cannot replace an open file. A compaction keeps the old state open only to close it later.
        List<FileChannel> readers = new ArrayList<>();
        for (OpenFile file : open.values()) {
            if (!POSIX && file.readOnly && file.channel != null && file.isAt(to)) {
                readers.add(file.channel);
            }
        }
        return from == null ? -Errno.EINVAL : change(to, from, () -> {
            for (FileChannel reader : readers) {
                reader.close();
            }
            if (!POSIX && Files.isDirectory(to)) {
                Files.delete(to); // POSIX replaces an empty directory
            }
            Files.move(from, to, StandardCopyOption.ATOMIC_MOVE);
            return 0;
        });
    }

    /** Runs a call that removes the target or replaces it with the source, and updates the open files. */
    private int change(Path target, Path source, Call call) {
        long result = blocking(target, () -> {
            for (int retries = POSIX ? 0 : SHARING_RETRIES;; retries--) {
                try {
                    return call.run();
                } catch (FileSystemException e) {
                    if (retries == 0 || !(e instanceof AccessDeniedException || Errno.of(e) == Errno.EIO)) {
                        throw e;
                    }
                    LockSupport.parkNanos(SHARING_RETRY_NS);
                }
            }
        });
        for (OpenFile file : open.values()) {
            if (result == 0 && file.isAt(target)) {
                file.removed = true;
            } else if (result == 0 && source != null && !file.removed && file.path.startsWith(source)) {
                file.path = target.resolve(source.relativize(file.path));
            }
        }
        return (int) result;
    }

    // ---- open files ----

    @Override
    public int nextName(int fd, int out, int capacity) {
        OpenFile directory = open.get(fd);
        if (directory.names == null) {
            List<String> names = new ArrayList<>();
            long result = blocking(directory.path, () -> {
                try (DirectoryStream<Path> entries = Files.newDirectoryStream(directory.path)) {
                    for (Path entry : entries) {
                        names.add(entry.getFileName().toString());
                    }
                }
                return 0;
            });
            if (result < 0) {
                return (int) result;
            }
            directory.names = names.iterator();
        }
        if (!directory.names.hasNext()) {
            return 0;
        }
        byte[] name = (directory.names.next() + '\0').getBytes(UTF_8);
        if (name.length > capacity) {
            return -Errno.ENAMETOOLONG;
        }
        memory.write(out, name);
        return 1;
    }

    @Override
    public int close(int fd) {
        OpenFile file = open.remove(fd);
        return file == null ? -Errno.EBADF : file.channel == null ? 0 : (int) blocking(file.path, () -> {
            file.channel.close();
            return 0;
        });
    }

    @Override
    public int read(int fd, int address, int size, long offset) {
        return transfer(fd, address, size, offset, false);
    }

    @Override
    public int write(int fd, int address, int size, long offset) {
        return transfer(fd, address, size, offset, true);
    }

    private int transfer(int fd, int address, int size, long offset, boolean writes) {
        OpenFile file = open.get(fd);
        if (file == null || file.channel == null) {
            return file == null ? -Errno.EBADF : -Errno.EISDIR;
        }
        long start = offset < 0 ? file.position : offset;
        int done = 0;
        while (done < size) {
            int wanted = Math.min(size - done, CHUNK_SIZE);
            int part = writes ? writeChunk(file, address + done, wanted, start + done)
                    : readChunk(file, address + done, wanted, start + done);
            if (part < 0) {
                return part;
            }
            done += part;
            if (part < wanted) {
                break;
            }
        }
        file.position += offset < 0 ? done : 0;
        return done;
    }

    private byte[] chunk(int size) {
        if (chunks.get() == null || chunks.get().length < size) {
            chunks.set(new byte[size]);
        }
        return chunks.get();
    }

    private int readChunk(OpenFile file, int address, int size, long offset) {
        byte[] chunk = chunk(size);
        int result = (int) blocking(file.path, () -> file.read(ByteBuffer.wrap(chunk, 0, size), offset));
        memory.write(address, chunk, 0, Math.max(result, 0));
        return result;
    }

    private int writeChunk(OpenFile file, int address, int size, long offset) {
        byte[] chunk = chunk(size);
        memory.read(address, chunk, size);
        int result = (int) blocking(file.path, () -> {
            file.write(ByteBuffer.wrap(chunk, 0, size), offset);
            return size;
        });
        if (result < 0) {
            memory.mappings.dropFiles();
        } else if (!file.removed) {
            memory.mappings.update(file.path, offset, chunk, size);
        }
        return result;
    }

    @Override
    public int seek(int fd, long offset) {
        OpenFile file = open.get(fd);
        if (file == null) {
            return -Errno.EBADF;
        }
        file.position = offset;
        file.names = null;
        return 0;
    }

    @Override
    public int resize(int fd, long size) {
        OpenFile file = open.get(fd);
        int result = (int) blocking(pathOf(fd), () -> {
            file.resize(size);
            return 0;
        });
        if (memory.mappings.isMapped(pathOf(fd))) {
            memory.mappings.dropFiles();
        }
        return result;
    }

    @Override
    public int flush(int fd) {
        OpenFile file = open.get(fd);
        return (int) blocking(pathOf(fd), () -> {
            file.flush();
            return 0;
        });
    }

    @Override
    public int lock(int fd, long offset, long size, int how) {
        OpenFile file = open.get(fd);
        long length = size == 0 ? Long.MAX_VALUE - offset : size;
        return (int) blocking(pathOf(fd), () -> {
            boolean locked = how == LOCK_TEST ? file.isLockable(offset, length)
                    : how == LOCK_TRY ? file.tryLock(offset, length)
                    : file.channel.lock(offset, length, false) != null;
            if (how != LOCK_TEST && how != LOCK_TRY) {
                awaitedLock = file.path;
            }
            return locked ? 0 : -Errno.EAGAIN;
        });
    }

    /** Returns the file of --owner-lock, the only lock that vxcd waits for, once vxcd holds it; until then null. */
    Path awaitedLock() {
        return awaitedLock;
    }

    /** Unlike {@link #close}, it lets no other thread of the module run. */
    void closeAll() {
        for (OpenFile file : open.values()) {
            try {
                if (file.channel != null) {
                    file.channel.close();
                }
            } catch (IOException e) {
                continue; // the process is about to exit
            }
        }
    }

    @Override
    public int map(int fd, int size) {
        return size == 0 || fd >= 0 && !open.containsKey(fd) ? -Errno.EINVAL
                : memory.mappings.map(open.get(fd), Integer.toUnsignedLong(size));
    }

    @Override
    public void unmap(int address) {
        memory.mappings.unmap(address);
    }
}
