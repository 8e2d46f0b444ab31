/* The encoding in which the Vert.x cluster manager stores keys and values: a one-letter type tag, a
 * colon and a payload (docs/reference/vertx.md, "Value encoding"). No I/O.
 *
 * Values.java is the other implementation, and tests/vectors/values.txt checks both. Bytes are
 * valid here if Java can decode them, except that a Java object (k: and o:) is checked only up to
 * its class name. No object is ever deserialized.
 */
#ifndef VXC_TOOLS_INSPECT_VALUE_H
#define VXC_TOOLS_INSPECT_VALUE_H

#include "base/bytes.h"

constexpr unsigned VXC_VALUE_TAG_SIZE = 2; /* bytes of "s:" */
/* bytes for a type name; a longer class name is truncated */
constexpr unsigned VXC_VALUE_TYPE_SIZE = 160;
#define VXC_VALUE_KEY_TAGS "slihydftcjabBU" /* the types that text can express, likeliest first */

/* A pseudo-tag for an o: value that holds a java.util.UUID, which is a common key and has a fixed
 * layout. It is never stored. */
#define VXC_VALUE_UUID 'U'

/* A parsed value. The slices borrow from the stored bytes. */
struct vxc_value {
    char tag;            /* 0 if the bytes have no known tag */
    const char *problem; /* NULL if valid; else a phrase such as "has no type tag" */
    /* the bytes after the tag and any k: class name; all of them if untagged */
    struct vxc_slice payload;
    struct vxc_slice class_name; /* of a k: or o: value; may be empty for o: */
};

/* Runs in linear time and does not allocate. */
struct vxc_value vxc_value_parse(struct vxc_slice bytes);

/* "String", "JsonObject", "web session", "java.util.UUID", "untagged", "malformed Long" and so on,
 * in printable ASCII. Returns `name`. */
const char *vxc_value_type(const struct vxc_value *value, char name[VXC_VALUE_TYPE_SIZE]);

/* Appends the value for display: text, a number or JSON as it is stored, a UUID as text, a web
 * session as a JSON object, and "(12 bytes)" for anything else. The result is UTF-8, but may have
 * control characters. Beyond size_max bytes it is truncated and ends with an ellipsis. 0 or
 * VXC_ENOMEM. */
[[nodiscard]] int vxc_value_text(const struct vxc_value *value, size_t size_max,
                                 struct vxc_buffer *out);

/* Whether vxc_value_text() without a limit yields a JSON object or array. */
bool vxc_value_is_json(const struct vxc_value *value);

/* The Java type of a tag, and the reverse for VXC_VALUE_KEY_TAGS, ignoring case. NULL or 0 if there
 * is none. */
const char *vxc_value_tag_name(char tag);
char vxc_value_tag_of(struct vxc_slice name);

/* Appends the bytes that Java writes for `text` as the type `tag`. An `element` is a member of a
 * set, or a key or value of a multimap, whose JSON is normalized and has sorted fields. 0,
 * VXC_EINVAL if the type cannot hold the text (nothing is appended), or VXC_ENOMEM. */
[[nodiscard]] int vxc_value_encode(char tag, struct vxc_slice text, bool element,
                                   struct vxc_buffer *out);

/* Sets *prefix to the stored prefix of the keys with this tag whose text begins with `typed`. With
 * tag 0, the prefix is `typed` itself. 0, VXC_ENOMEM, or VXC_EINVAL if there is nothing to search:
 * the prefix for tag 0 covers these keys, or `typed` is not a whole UUID. */
[[nodiscard]] int vxc_value_key_prefix(char tag, struct vxc_slice typed, struct vxc_buffer *prefix);

/* Iterates over the stored keys that a user may mean by `typed`: "color" is s:color, and "17" is
 * s:17, l:17, i:17 and so on. `typed` itself is not among them. *position is 0 before the first
 * call. Replaces the contents of *key. Returns false at the end, or if memory runs out. */
bool vxc_value_next_candidate_key(struct vxc_slice typed, bool element, unsigned *position,
                                  struct vxc_buffer *key);

#endif
