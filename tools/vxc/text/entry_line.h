/* What exports write and imports read: a line of JSON for each entry. Pure.
 *
 *   maps       {"key":"…","value":"…","ttl_ms":5000}   without ttl_ms, or with 0, for ever
 *   sets       {"value":"…"}
 *   multimaps  {"key":"…","value":"…"}
 *   counters   {"name":"…","value":5}
 *
 * In a namespace each line also names its object, and the last line marks the end:
 *
 *   {"map":"m"}                            the object exists, perhaps without entries
 *   {"map":"m","key":"…","value":"…"}      likewise "set" and "multimap"
 *   {"counter":"c","value":5}
 *   {"end":true}
 *
 * A member whose name ends in 64 (key64, map64) has its bytes as base64. */
#ifndef VXC_TOOLS_TEXT_ENTRY_LINE_H
#define VXC_TOOLS_TEXT_ENTRY_LINE_H

#include "base/bytes.h"
#include "vxc/client.h"

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

enum vxc_entry_of {
    VXC_ENTRY_OF_MAP,
    VXC_ENTRY_OF_SET,
    VXC_ENTRY_OF_MULTIMAP,
    VXC_ENTRY_OF_COUNTERS,
    VXC_ENTRY_OF_NAMESPACE /* all of the above */
};

#define VXC_ENTRY_LINE_END "{\"end\":true}"

/* Commas and opening brackets outside the strings of a line. A valid line has four at most, and
 * parsing takes about a hundred bytes of memory for each. */
#define VXC_ENTRY_LINE_PUNCTUATION_MAX 1000u

/* "map", "set", "multimap", "counter". */
const char *vxc_entry_type_name(enum vxc_entry_of of);

struct vxc_entry_line {
    json_t *object; /* owns the text that key and value may point into; NULL = there is no line */
    struct vxc_buffer decoded[3];
    enum vxc_entry_of of;  /* of this line; VXC_ENTRY_OF_NAMESPACE: it marks the end */
    struct vxc_bytes name; /* in a namespace: of the map, set or multimap */
    bool is_object;        /* there: it has no entry */
    struct vxc_bytes key;  /* of sets: the value; of counters: the name */
    struct vxc_bytes value;
    bool key64; /* the key was given as base64 */
    uint64_t ttl_ms;
    int64_t number;  /* of a counter */
    char wrong[300]; /* what is wrong with the line */
};

/* Reads a line, also a bad one: free it in any case. VXC_OK, or VXC_EINVAL and entry->wrong. */
int vxc_entry_line_read(enum vxc_entry_of of, struct vxc_slice line, struct vxc_entry_line *entry);
void vxc_entry_line_free(struct vxc_entry_line *entry);

/* True if a line that begins like this is over VXC_ENTRY_LINE_PUNCTUATION_MAX. */
bool vxc_entry_line_is_too_complex(struct vxc_slice beginning);

struct vxc_entry {
    enum vxc_entry_of of;
    bool in_namespace;
    struct vxc_slice name; /* in a namespace: of the map, set or multimap */
    struct vxc_slice key;  /* of sets: the value; of counters: the name */
    struct vxc_slice value;
    uint64_t ttl_ms;
    int64_t number;
    /* Appends the members for a key or value; NULL = its bytes. */
    void (*put_decoded)(struct vxc_buffer *out, const char *name, struct vxc_slice bytes);
};

/* These append a line with its newline. 0 or VXC_ENOMEM. */
int vxc_entry_line_write(struct vxc_buffer *out, const struct vxc_entry *entry);
int vxc_entry_line_write_object(struct vxc_buffer *out, enum vxc_entry_of of,
                                struct vxc_slice name);

#endif
