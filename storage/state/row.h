/* The layout of keys and values in LMDB, and row checksums.
 *
 * Each kind of data (not each map) has one named database. A row key is a fixed prefix followed by
 * the user's key. A user key longer than VXC_ROW_KEY_PLAIN_MAX is replaced by its first 440 bytes
 * and 128 bits of its SHA-256; the full key is then stored in the value and compared. Keys sort by
 * memcmp in memory and in LMDB, without custom comparators, so that stock mdb_dump and mdb_load
 * work.
 *
 * Every value begins with the row checksum (XXH3-64 of the database, the row key and the rest of
 * the value), which storage/ writes and verifies. src/fsm defines the rest, the body
 * (docs/reference/format.md, "State rows").
 */
#ifndef VXC_STORAGE_STATE_ROW_H
#define VXC_STORAGE_STATE_ROW_H

#include "base/bytes.h"
#include "base/limits.h"

#include <string.h>

/* The named databases, in the order of commits and dumps. The position seeds the row checksums, so
 * add new ones at the end. At most VXC_LMDB_DATABASES_MAX. */
#define VXC_DATABASE_MAP(X)                                                                        \
    X(META, "meta")             /* applied index, term, cluster time, configuration, next ids */   \
    X(NAMESPACES, "namespaces") /* name -> namespace id */                                         \
    X(NAMES, "names")           /* (kind, namespace, name) -> id of a map, set or multimap */      \
    X(MAPS, "maps")             /* object rows: header, then elements */                           \
    X(SETS, "sets")                                                                                \
    X(MULTIMAPS, "multimaps")                                                                      \
    X(COUNTERS, "counters")                                                                        \
    X(LOCKS, "locks") /* lock heads and their waiters */                                           \
    X(NODES, "nodes")                                                                              \
    X(REGISTRATIONS, "registrations")                                                              \
    X(SESSIONS, "sessions") /* leases, what they own, cached replies */                            \
    X(WATCHES, "watches")                                                                          \
    X(DEADLINES, "deadlines") /* TTLs and lock waits, ordered by due time */                       \
    X(EVENTS, "events")       /* membership and registration events kept for resuming */           \
    X(GARBAGE, "garbage")     /* local: cleared generations whose rows await deletion */           \
    X(CLUSTER, "cluster")     /* members, users, limits, marks of large removals, state syncs */

enum vxc_database {
#define X(name, text) VXC_DB_##name,
    VXC_DATABASE_MAP(X)
#undef X
        VXC_DB_COUNT
};

static_assert(VXC_DB_COUNT <= VXC_LMDB_DATABASES_MAX,
              "one named database per kind, not per object");

const char *vxc_database_name(enum vxc_database db);

/* True for maps, sets, multimaps: keys are id(8, big-endian) for the header row and
 * id(8) generation(8) user-key for element rows; header values begin with the generation (u64). */
static inline bool vxc_database_has_objects(enum vxc_database db)
{
    return db == VXC_DB_MAPS || db == VXC_DB_SETS || db == VXC_DB_MULTIMAPS;
}

struct vxc_row_key {
    uint16_t size;
    bool hashed; /* the user's key was longer than VXC_ROW_KEY_PLAIN_MAX */
    uint8_t data[VXC_ROW_KEY_SIZE_MAX];
};

static inline struct vxc_slice vxc_row_key_slice(const struct vxc_row_key *key)
{
    return vxc_slice(key->data, key->size);
}

/* Copies an encoded key of at most VXC_ROW_KEY_SIZE_MAX bytes. Does not set `hashed`. */
static inline void vxc_row_key_set(struct vxc_row_key *key, struct vxc_slice encoded)
{
    memcpy(key->data, encoded.data, encoded.size);
    key->size = (uint16_t)encoded.size;
}

/* To build a key: reset it, append big-endian integers, then at most one user key or name. */
void vxc_row_key_begin(struct vxc_row_key *key);
void vxc_row_key_append_u8(struct vxc_row_key *key, uint8_t v);
void vxc_row_key_append_u64(struct vxc_row_key *key, uint64_t v);
/* Appends a user key. If that is too long, appends its prefix and hash and sets key->hashed. */
void vxc_row_key_append_user_key(struct vxc_row_key *key, struct vxc_slice user_key);

/* The fixed parts of row keys and values. */
constexpr unsigned VXC_ROW_CHECKSUM_SIZE = 8;    /* bytes before the body of every value in LMDB */
constexpr unsigned VXC_ROW_OBJECT_ID_SIZE = 8;   /* bytes; a header row's whole key */
constexpr unsigned VXC_ROW_ELEMENT_KEY_MIN = 16; /* bytes: id and generation */
/* bytes into a header's body, after the generation (u64, LE) */
constexpr unsigned VXC_ROW_DIGEST_OFFSET = 8;
constexpr unsigned VXC_ROW_HEADER_SIZE_MIN = 16; /* bytes: generation and digest slot */

/* True for the header row of a map, set or multimap. */
bool vxc_row_is_header(enum vxc_database db, struct vxc_slice key);

/* Checksum of a row: XXH3-64 over key and body, seeded by the database. It excludes a header's
 * digest slot (u64 at body offset 8), which the storage thread maintains and src/fsm writes as
 * 0. */
uint64_t vxc_row_checksum(enum vxc_database db, struct vxc_slice key, struct vxc_slice body);

/* SHA-256 (OpenSSL); out is 32 bytes. */
void vxc_sha256(struct vxc_slice bytes, uint8_t out[32]);

#endif
