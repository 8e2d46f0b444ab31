/* The data directory and whose it is.
 *
 *   DIR/node       who this node is: node id, the directory's incarnation, which no other directory
 *                  has, and its life, one more with each start; written anew, whole, by each start
 *   DIR/lock       held by flock() for the life of the process; never left behind by a crash.
 *                  It holds the process id and, if there is no space for endpoint, the address
 *   DIR/endpoint   host:port while the node listens
 *   DIR/port       the port it listened on last; stays
 *   DIR/peers      where the other members were last, as in --initial-cluster; stays
 *   DIR/alone      when it began a cluster of its own, in seconds since 1970 (founding.h)
 *   DIR/discovery  the state of --discover, until the node has data (discover.h)
 *   DIR/fenced     a site failover has removed this node (site.h)
 *   DIR/lost-writes/  entries that a site failover did not keep (lost_writes.h)
 *   DIR/clock      the time record (clock_file.h)
 *   DIR/clean      written by a clean stop, removed at start: tells people how the last run ended
 *   DIR/spare      reserves the space of endpoint and clean while neither exists
 *   DIR/log/ DIR/vote/ DIR/state/   see docs/reference/format.md
 */
#ifndef VXC_NODE_DATA_IDENTITY_H
#define VXC_NODE_DATA_IDENTITY_H

#include "base/bytes.h"
#include "base/error.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct vxc_identity {
    char path[1024]; /* without symbolic links; use this, not the option, to access files */
    uint64_t node_id;
    uint64_t incarnation; /* random, never 0; for ever the same for one directory */
    uint64_t life;        /* this is its life-th start; durable before open() returns */
    int lock_descriptor;
    bool fresh; /* the directory is new */
    bool clean; /* the last stop was clean */
};

/* Creates the directory when absent (mode 0700), locks it, checks or writes whose it is,
 * begins a life of it. VXC_ELOCKED (names the holder's pid), VXC_EREADONLY, VXC_ENOSPC,
 * VXC_EFOREIGN, VXC_ECORRUPT; VXC_EINVAL for an LMDB directory or a part of a data directory. */
int vxc_identity_open(const char *path, uint64_t node_id, struct vxc_identity *identity,
                      struct vxc_error *err);
/* The two halves of that. After the first, node_id and incarnation are those of the directory, or 0
 * if it is fresh; the caller may then set them. */
int vxc_identity_lock(const char *path, struct vxc_identity *identity, struct vxc_error *err);
int vxc_identity_claim(struct vxc_identity *identity, uint64_t node_id, struct vxc_error *err);
uint64_t vxc_identity_new_incarnation(void);
/* Gives the lock back. clean = everything is settled and synced. */
void vxc_identity_close(struct vxc_identity *identity, bool clean);

/* VXC_ENOSPC only if no space was reserved, or if the file system needs space to overwrite. */
int vxc_identity_write_endpoint(const struct vxc_identity *identity, const char *endpoint,
                                struct vxc_error *err);
void vxc_identity_remove_endpoint(const struct vxc_identity *identity);

/* Whether the directory was moved or deleted. Its path may then belong to another node. */
bool vxc_identity_is_displaced(const struct vxc_identity *identity);

/* For a member that is not told where to listen: where the others look for it. Without it nothing
 * is lost but that, so a failure is none. */
void vxc_identity_write_port(const struct vxc_identity *identity, uint16_t port);
uint16_t vxc_identity_read_port(const struct vxc_identity *identity); /* 0 = not known */

/* Likewise where the other members are. The text of size bytes is "" when that is not known. */
void vxc_identity_write_peers(const struct vxc_identity *identity, const char *peers);
void vxc_identity_read_peers(const struct vxc_identity *identity, char *peers, size_t size);

/* 0 = it did not, or that does not matter any more. */
void vxc_identity_write_alone(const struct vxc_identity *identity, uint64_t began_s);
uint64_t vxc_identity_read_alone(const struct vxc_identity *identity);

/* One-line files whose loss is harmless: not flushed, errors ignored. "" = there is no line. */
void vxc_identity_read_line(const struct vxc_identity *identity, const char *name, char *line,
                            size_t size);
void vxc_identity_write_line(const struct vxc_identity *identity, const char *name,
                             const char *line);

/* Small files that matter. *size is the capacity, and then the size. VXC_ENOTFOUND leaves *err
 * unchanged. A write is atomic and durable. */
int vxc_identity_read_file(const struct vxc_identity *identity, const char *name, uint8_t *bytes,
                           size_t *size, struct vxc_error *err);
int vxc_identity_write_file(const struct vxc_identity *identity, const char *name,
                            struct vxc_slice bytes, struct vxc_error *err);

/* Makes the names in the directory durable. */
int vxc_identity_flush(const struct vxc_identity *identity, struct vxc_error *err);

/* Joins a name to the path; out holds 1200 bytes. */
void vxc_identity_path(const struct vxc_identity *identity, const char *name, char out[1200]);

#endif
