/* The data directory: its lock, the identity of its node, and its small files.
 *
 *   DIR/node       node id, incarnation and life (start count); rewritten atomically by each start
 *   DIR/lock       locked while the process runs; a crash releases the lock.
 *                  It holds the process id and, if there is no space for endpoint, the address
 *   DIR/endpoint   host:port while the node listens
 *   DIR/port       the last listening port; survives a stop
 *   DIR/peers      last known member addresses, as in --initial-cluster; survives a stop
 *   DIR/alone      Unix time (s) at which the node founded a single-node cluster (founding.h)
 *   DIR/discovery  the state of --discover, until the node has data (discover.h)
 *   DIR/fenced     a site failover has removed this node (site.h)
 *   DIR/lost-writes/  entries that a site failover did not keep (lost_writes.h)
 *   DIR/token      stands for the node's own account where that cannot be checked (access.h)
 *   DIR/clock      the time record (clock_file.h)
 *   DIR/corruption counters of detected corruption (corruption.h)
 *   DIR/restored   the first log entry after a restore (storage/log/restore_entry.h)
 *   DIR/clean      written by a clean stop and removed at startup
 *   DIR/spare      reserves the space of endpoint and clean while neither exists
 *   DIR/log/ DIR/vote/ DIR/state/   see docs/reference/format.md
 */
#ifndef VXC_NODE_DATA_IDENTITY_H
#define VXC_NODE_DATA_IDENTITY_H

#include "base/bytes.h"
#include "base/error.h"

#include <stddef.h>
#include <stdint.h>

struct vxc_identity {
    char path[1024]; /* without symbolic links; use this, not the option, to access files */
    uint64_t node_id;
    uint64_t incarnation; /* random, never 0; constant and unique for each directory */
    uint64_t life;        /* number of starts, including this one; durable before open() returns */
    int lock_descriptor;
    bool fresh; /* the directory is new */
    bool clean; /* the last stop was clean */
};

/* Creates the directory if absent (mode 0700), locks it, checks or records its node id, and
 * increments `life`. VXC_ELOCKED (names the holder's pid), VXC_EREADONLY, VXC_ENOSPC, VXC_EFOREIGN,
 * VXC_ECORRUPT; VXC_EINVAL for an LMDB directory or a subdirectory of a data directory. */
[[nodiscard]] int vxc_identity_open(const char *path, uint64_t node_id,
                                    struct vxc_identity *identity, struct vxc_error *err);
/* vxc_identity_open() in two steps: lock, then register the start. After the first, node_id and
 * incarnation are the directory's, or 0 if it is new; the caller may then set them. */
[[nodiscard]] int vxc_identity_lock(const char *path, struct vxc_identity *identity,
                                    struct vxc_error *err);
[[nodiscard]] int vxc_identity_register_start(struct vxc_identity *identity, uint64_t node_id,
                                              struct vxc_error *err);
uint64_t vxc_identity_new_incarnation(void);
/* Releases the lock. `clean`: the node stopped with all data flushed. */
void vxc_identity_close(struct vxc_identity *identity, bool clean);

/* VXC_ENOSPC only if no space was reserved, or if the file system needs space to overwrite. */
[[nodiscard]] int vxc_identity_write_endpoint(const struct vxc_identity *identity,
                                              const char *endpoint, struct vxc_error *err);
void vxc_identity_remove_endpoint(const struct vxc_identity *identity);

/* Whether the directory was moved or deleted. Its path may then belong to another node. */
bool vxc_identity_was_moved_or_deleted(const struct vxc_identity *identity);

/* Remembers the port for a member without a configured one, so that its peers find it after a
 * restart. Errors are ignored. */
void vxc_identity_write_port(const struct vxc_identity *identity, uint16_t port);
uint16_t vxc_identity_read_port(const struct vxc_identity *identity); /* 0 = unknown */

/* Remembers the other members' addresses; errors are ignored. Reading yields "" if they are
 * unknown. */
void vxc_identity_write_peers(const struct vxc_identity *identity, const char *peers);
void vxc_identity_read_peers(const struct vxc_identity *identity, char *peers, size_t size);

/* When the node founded a single-node cluster; 0 = never, or that has had another voter since. */
void vxc_identity_write_founded_alone_at(const struct vxc_identity *identity, uint64_t founded_s);
uint64_t vxc_identity_read_founded_alone_at(const struct vxc_identity *identity);

/* One-line files whose loss is harmless: not flushed, errors ignored. "" = there is no line. */
void vxc_identity_read_line(const struct vxc_identity *identity, const char *name, char *line,
                            size_t size);
void vxc_identity_write_line(const struct vxc_identity *identity, const char *name,
                             const char *line);

/* Small files that must not be lost; writes are atomic and durable. *size is the capacity on entry
 * and the size on return. VXC_ENOTFOUND leaves *err unchanged. */
[[nodiscard]] int vxc_identity_read_file(const struct vxc_identity *identity, const char *name,
                                         uint8_t *bytes, size_t *size, struct vxc_error *err);
[[nodiscard]] int vxc_identity_write_file(const struct vxc_identity *identity, const char *name,
                                          struct vxc_slice bytes, struct vxc_error *err);

/* Makes the directory entries durable. */
[[nodiscard]] int vxc_identity_flush_directory(const struct vxc_identity *identity,
                                               struct vxc_error *err);

/* Writes DIR/name to `out`. */
void vxc_identity_path(const struct vxc_identity *identity, const char *name, char out[1200]);

#endif
