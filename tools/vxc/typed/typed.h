/* Finds the stored form of the keys and values that a user has typed, in collections of Vert.x
 * applications (tools/inspect/value.h).
 *
 * With --type, arguments are text and are encoded. Without it they are stored bytes, and the same
 * functions compute what the user probably meant, for the messages of guard.h.
 *
 * The lookups need only read permission, which every writer has. With --type or before a write, a
 * failed lookup fails the command. Otherwise the failure is silent and ends all further lookups.
 */
#ifndef VXC_TOOLS_TYPED_TYPED_H
#define VXC_TOOLS_TYPED_TYPED_H

#include "tools/inspect/value.h"
#include "tools/vxc/cli.h"

#define VXC_TYPED_BINARY_TAGS "uckoU" /* the types whose payload is not their text */

/* The encoding inferred from a collection's first entries. */
struct vxc_collection_sample {
    int scan;               /* the scan operation; 0 = not sampled yet */
    struct vxc_buffer name; /* of the collection */
    unsigned rows;
    bool is_tagged; /* at least half of the sampled rows have valid Vert.x type tags */
    char key_tag;   /* the type tag that all validly tagged keys share; 0 if they differ */
    char value_tag;
};

/* The type that the keys, or the values, of a tagged collection share; 0 if there is none. */
char vxc_collection_sample_tag(const struct vxc_collection_sample *sample, bool for_keys);

struct vxc_typed {
    struct vxc_cli *cli;
    bool encodes;          /* --type is given */
    char key_tag;          /* from --type; 0 = auto */
    char value_tag;        /* from --type; 0 = auto */
    bool accepts_untagged; /* an existing key without a tag matches, as in a plain read */
    bool guards_write;     /* the lookups decide whether a write is refused */

    /* results */
    bool has_failed;   /* a lookup has failed */
    int status;        /* its exit status, if the failure was reported */
    bool is_found;     /* the last resolved request matches an existing entry */
    char other_tag;    /* tag of a second key with the same text; 0 = none */
    char problem[256]; /* why the last request could not be resolved */
    struct vxc_collection_sample sample;

    /* private */
    struct vxc_reply reply;
    struct vxc_buffer owned; /* pointers to the encoded arguments */
};

/* Reads --type. One type applies to the value, or to the key if `has_value` is false; `has_key`
 * allows a type for the key. Returns 0, or an exit status after a message. Deinit in any case. */
[[nodiscard]] int vxc_typed_init(struct vxc_typed *typed, struct vxc_cli *cli, bool has_key,
                                 bool has_value);
void vxc_typed_deinit(struct vxc_typed *typed);

/* The scan operation for the collection type that `operation` works on; 0 if there is none. */
int vxc_typed_scan_operation_for(int operation);
/* Whether the operation stores a key or value in a map, set or multimap. */
bool vxc_typed_is_storing_operation(int operation);

/* Samples a request's collection, unless it was just sampled. The sample is empty if the lookup
 * fails. */
const struct vxc_collection_sample *vxc_typed_sample(struct vxc_typed *typed,
                                                     const struct vxc_request *request);

/* Replaces a request's key, value and expected value with their stored forms, valid until deinit.
 * Each takes its type from --type, else the existing entry, else the sample, else its first
 * character (JsonObject, JsonArray or String). Returns false and sets `problem` if one does not fit
 * its type. */
bool vxc_typed_resolve_stored_form(struct vxc_typed *typed, struct vxc_request *request);
/* Calls vxc_typed_resolve_stored_form() if --type is given. Returns 0, or an exit status after a
 * message. `location` is the position in a transaction, such as "then[0]", or "". */
[[nodiscard]] int vxc_typed_encode(struct vxc_typed *typed, struct vxc_request *request,
                                   const char *location);

/* Reads a map entry's remaining TTL (0 = none). Returns false if the entry is absent or the lookup
 * fails. Prints nothing. */
bool vxc_typed_read_ttl(struct vxc_typed *typed, const struct vxc_request *request,
                        uint64_t *ttl_ms);

/* Exits the process on VXC_ENOMEM. Returns whether `rv` is VXC_OK. */
bool vxc_typed_ok_or_exit_on_oom(int rv);

#endif
