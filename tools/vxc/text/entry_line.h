/* The format of exports and imports: one JSON line per entry. No I/O.
 *
 *   maps       {"key":"…","value":"…","ttl_ms":5000}   ttl_ms absent or 0: no expiry
 *   sets       {"value":"…"}
 *   multimaps  {"key":"…","value":"…"}
 *   counters   {"name":"…","value":5}
 *
 * In a namespace export, each line also names its object, and the last line marks the end:
 *
 *   {"map":"m"}                            the object exists, perhaps without entries
 *   {"map":"m","key":"…","value":"…"}      likewise "set" and "multimap"
 *   {"counter":"c","value":5}
 *   {"end":true}
 *
 * A member whose name ends in 64 (key64, map64) is base64-encoded.
 */
#ifndef VXC_TOOLS_TEXT_ENTRY_LINE_H
#define VXC_TOOLS_TEXT_ENTRY_LINE_H

#include "base/bytes.h"
#include "vxc/client.h"

#include <jansson.h>
#include <stdint.h>

enum vxc_entry_kind {
    VXC_ENTRY_OF_MAP,
    VXC_ENTRY_OF_SET,
    VXC_ENTRY_OF_MULTIMAP,
    VXC_ENTRY_OF_COUNTERS,
    VXC_ENTRY_OF_NAMESPACE /* all of the above */
};

#define VXC_ENTRY_LINE_END "{\"end\":true}"

/* Limit on the commas and opening brackets outside a line's strings. A valid line has at most four,
 * and parsing takes about 100 bytes of memory for each. */
constexpr unsigned VXC_ENTRY_LINE_PUNCTUATION_MAX = 1000;

/* "map", "set", "multimap", "counter". */
const char *vxc_entry_type_name(enum vxc_entry_kind kind);

struct vxc_entry_line {
    json_t *object; /* owns the text that key and value may point into; NULL = not parsed */
    struct vxc_buffer decoded[3];
    enum vxc_entry_kind kind; /* VXC_ENTRY_OF_NAMESPACE marks the last line */
    struct vxc_bytes name;    /* of the map, set or multimap, in a namespace export */
    bool is_object;           /* the line only declares an object */
    struct vxc_bytes key;     /* a set's value, or a counter's name */
    struct vxc_bytes value;
    bool key64; /* the key was given as base64 */
    uint64_t ttl_ms;
    int64_t number;       /* a counter's value */
    char error_text[300]; /* why the line is invalid */
};

/* Parses a line. Returns VXC_OK, or VXC_EINVAL with entry->error_text. Free the entry in any
 * case. */
[[nodiscard]] int vxc_entry_line_read(enum vxc_entry_kind kind, struct vxc_slice line,
                                      struct vxc_entry_line *entry);
void vxc_entry_line_free(struct vxc_entry_line *entry);

/* Whether the start of a line already exceeds VXC_ENTRY_LINE_PUNCTUATION_MAX. */
bool vxc_entry_line_is_too_complex(struct vxc_slice prefix);

struct vxc_entry_to_write {
    enum vxc_entry_kind kind;
    bool in_namespace;
    struct vxc_slice name; /* of the map, set or multimap, in a namespace export */
    struct vxc_slice key;  /* a set's value, or a counter's name */
    struct vxc_slice value;
    uint64_t ttl_ms;
    int64_t number;
    /* Appends the JSON members for a decoded key or value. If NULL, the raw bytes are written. */
    void (*put_decoded)(struct vxc_buffer *out, const char *name, struct vxc_slice bytes);
};

/* Both functions append one line, with its newline. They return 0 or VXC_ENOMEM. */
[[nodiscard]] int vxc_entry_line_write(struct vxc_buffer *out,
                                       const struct vxc_entry_to_write *entry);
[[nodiscard]] int vxc_entry_line_write_object(struct vxc_buffer *out, enum vxc_entry_kind kind,
                                              struct vxc_slice name);

#endif
