/* The functions that the portable node imports from the JVM. Each import module is a class in
 * src/vertx/vxc-portable, which does not compile unless it implements all of the module's
 * functions.
 *
 * A negative result is -errno. Other threads run during a call marked "blocks", and only then.
 */
#ifndef VXC_PORTABLE_HOST_H
#define VXC_PORTABLE_HOST_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define HOST(module, name) __attribute__((import_module(#module), import_name(#name)))
#define EXPORT(name)       __attribute__((export_name(#name)))

/* Converts a host result to the system call convention: -1 and errno on failure. */
int vxc_host_result(int result);

/* ---- files: descriptors start at 3, and every call blocks except map and unmap ---- */

enum { HOST_WRITE = 1, HOST_CREATE = 2, HOST_EXCLUSIVE = 4, HOST_TRUNCATE = 8, HOST_SYNC = 16 };
enum { HOST_DIRECTORY = 32 };
enum { HOST_LOCK_TEST, HOST_LOCK_TRY, HOST_LOCK_WAIT };

struct vxc_host_status {
    int64_t size; /* -1 = a directory */
    int64_t modified_ms;
    int64_t identity; /* differs between files; always 0 on Windows */
};

/* `path` is relative to `at`: an open file or directory, or negative for the working directory. */
HOST(files, open) int vxc_host_open(int at, const char *path, int flags);
HOST(files, status) int vxc_host_status(int at, const char *path, struct vxc_host_status *status);
HOST(files, space) int vxc_host_space(int at, const char *path, int64_t total_and_free[2]);
HOST(files, make_directory) int vxc_host_make_directory(const char *path);
HOST(files, remove) int vxc_host_remove(int at, const char *path);
HOST(files, rename) int vxc_host_rename(int from_at, const char *from, int to_at, const char *to);
/* Returns 1, or 0 after the last name. */
HOST(files, next_name) int vxc_host_next_name(int directory, char *name, size_t capacity);
HOST(files, close) int vxc_host_close(int fd);
/* An offset of -1 uses and advances the file position. */
HOST(files, read) int vxc_host_read(int fd, void *bytes, size_t size, int64_t offset);
HOST(files, write) int vxc_host_write(int fd, const void *bytes, size_t size, int64_t offset);
HOST(files, seek) int vxc_host_seek(int fd, int64_t offset);
HOST(files, resize) int vxc_host_resize(int fd, int64_t size);
HOST(files, flush) int vxc_host_flush(int fd);
/* Locks a range exclusively until the file is closed; size 0 = unbounded. -EAGAIN if it is held. */
HOST(files, lock) int vxc_host_lock(int fd, int64_t offset, int64_t size, int how);
/* Returns the address of a read-only view of the file, or of zeroed memory if fd is negative. */
HOST(files, map) int vxc_host_map(int fd, size_t size);
HOST(files, unmap) void vxc_host_unmap(void *address);

/* ---- sockets ---- */

struct vxc_host_address {
    int32_t size; /* length of `bytes`: 4 or 16 */
    int32_t port;
    uint8_t bytes[16];
};

struct vxc_host_ready {
    void *handle;
    int events;
};

HOST(sockets, open) int vxc_host_socket(void);
HOST(sockets, listen) int vxc_host_listen(int socket, const struct vxc_host_address *address);
HOST(sockets, accept) int vxc_host_accept(int listener);
HOST(sockets, address)
int vxc_host_address(int socket, bool of_peer, struct vxc_host_address *address);
/* Returns 0 at the end of the stream. */
HOST(sockets, receive) int vxc_host_receive(int socket, void *bytes, size_t size);
HOST(sockets, send) int vxc_host_send(int socket, const void *bytes, size_t size);
HOST(sockets, close) void vxc_host_close_socket(int socket);
/* `events` is a mask of UV_READABLE and UV_WRITABLE. */
HOST(sockets, watch) void vxc_host_watch(int socket, int events, void *handle);
/* Blocks; -1 = no timeout. Returns the number of ready sockets. */
HOST(sockets, select) int vxc_host_select(struct vxc_host_ready *ready, int capacity, int wait_ms);
HOST(sockets, interrupt) void vxc_host_interrupt_select(void);

/* ---- threads ---- */

/* The new thread calls vxc_portable_run_thread(thread). */
HOST(threads, start) int vxc_host_start_thread(void *thread);
/* The argument that started this thread; NULL on the main thread. */
HOST(threads, current) void *vxc_host_current_thread(void);
/* Blocks until vxc_host_wake(address); -1 = no timeout. Returns false on timeout. */
HOST(threads, sleep) bool vxc_host_sleep(const void *address, int64_t wait_ns);
HOST(threads, wake) void vxc_host_wake(const void *address);

/* ---- the process ---- */

HOST(process, id) int vxc_host_process_id(void);
HOST(process, time) int64_t vxc_host_time_ns(bool wall);
HOST(process, random) void vxc_host_random(void *bytes, size_t size);
/* Blocks. */
HOST(process, print) int vxc_host_print(int stream, const void *bytes, size_t size);
/* Blocks. */
HOST(process, await_signal) int vxc_host_await_signal(void);
HOST(process, raise) void vxc_host_raise(int number);
/* Ignores the terminal's signals from now on. */
HOST(process, detach) void vxc_host_detach(void);

/* ---- algorithms ---- */

HOST(algorithms, crc32) uint32_t vxc_host_crc32(const void *bytes, size_t size);
/* The address `digest` identifies a SHA-256 computation, which the first update starts. */
HOST(algorithms, digest_update)
void vxc_host_digest_update(const void *digest, const void *bytes, size_t size);
/* Writes the hash and discards the computation. */
HOST(algorithms, digest_finish) void vxc_host_digest_finish(const void *digest, uint8_t *out);
/* Both return the size of the output, or -1 if it does not fit or the input is invalid. */
HOST(algorithms, deflate)
int vxc_host_deflate(const void *in, size_t in_size, void *out, size_t capacity, int level);
HOST(algorithms, inflate)
int vxc_host_inflate(const void *in, size_t in_size, void *out, size_t capacity);
HOST(algorithms, compare) int vxc_host_compare(const void *a, const void *b, size_t size);

#endif
