/* Definitions shared by the node and the client: version, log levels, compression, allocator. */
#ifndef VXC_H
#define VXC_H

#include <stddef.h>

#ifdef __cplusplus
extern "C" {
#endif

/* Returns the version of the linked library, such as "0.6.0". It may be newer than this header.
 * Thread-safe. */
const char *vxc_version(void);

/* Returns a static description with the versions of the linked components: "vertx-cluster 0.6.0,
 * protocol version 1, libraft 0.22.1, LMDB 0.9.24". Thread-safe. */
const char *vxc_greeting(void);

/* ---- log lines ---- */

/* error: an operator must act; warn: the node continued despite a problem; info: life-cycle
 * events. */
enum vxc_log_level { VXC_LOG_ERROR, VXC_LOG_WARN, VXC_LOG_INFO, VXC_LOG_DEBUG };

/* ---- snapshots ---- */

enum vxc_snapshot_compression {
    VXC_SNAPSHOT_PLAIN = 0,
    VXC_SNAPSHOT_LZ4 = 1,
    VXC_SNAPSHOT_ZLIB = 2
};

/* ---- memory ---- */

/* A custom allocator. Its functions must be thread-safe and behave like libc's: return NULL when
 * out of memory, and accept NULL in free and realloc. */
struct vxc_allocator {
    void *data; /* passed to each function */
    void *(*malloc)(void *data, size_t size);
    void *(*realloc)(void *data, void *memory, size_t size);
    void (*free)(void *data, void *memory);
};

/* Sets the allocator (copied) for the whole library in this process; NULL restores libc's. Call it
 * only before the first object is created or after the last one is freed. It covers the library and
 * libraft; LMDB, libuv, liburing and the compression libraries always use libc's. */
void vxc_set_allocator(const struct vxc_allocator *allocator);

#ifdef __cplusplus
}
#endif

#endif
