/* Formats rows and commands as human-readable JSON, one object per line.
 *
 * Byte strings are written as text if they are valid UTF-8 ("key": "a"), and otherwise as base64
 * with the name suffix 64 ("key64": "/w=="). Each module describes its own rows. No state machine
 * is needed, so offline tools use this too.
 */
#ifndef VXC_FSM_INSPECT_DESCRIBE_H
#define VXC_FSM_INSPECT_DESCRIBE_H

#include "base/bytes.h"

#include <stdint.h>

/* A JSON object being written. Each call adds one member; errors are recorded in `code`. */
struct vxc_json {
    struct vxc_buffer *out; /* borrowed */
    bool comma;             /* the next member needs a comma */
    int code;               /* 0 or VXC_ENOMEM */
};

void vxc_json_open(struct vxc_json *json, struct vxc_buffer *out); /* writes { */
void vxc_json_close(struct vxc_json *json);                        /* writes } */
void vxc_json_u64(struct vxc_json *json, const char *name, uint64_t value);
void vxc_json_i64(struct vxc_json *json, const char *name, int64_t value);
void vxc_json_bool(struct vxc_json *json, const char *name, bool value);
void vxc_json_string(struct vxc_json *json, const char *name, const char *value); /* plain ASCII */
void vxc_json_bytes(struct vxc_json *json, const char *name, struct vxc_slice value);
void vxc_json_hex(struct vxc_json *json, const char *name, struct vxc_slice value);
/* Opens an array named `name`. Start each element with vxc_json_item_open(). */
void vxc_json_array_open(struct vxc_json *json, const char *name);
void vxc_json_item_open(struct vxc_json *json);
void vxc_json_item_close(struct vxc_json *json);
void vxc_json_array_close(struct vxc_json *json);
/* Appends "name":[{"member":ID},...]. */
void vxc_json_member_ids(struct vxc_json *json, const char *name, const uint32_t *ids,
                         uint32_t count);

/* Each of these adds one row's members to a JSON object that already has "db". Returns 0,
 * VXC_ENOTFOUND (a hidden row) or VXC_ECORRUPT. */
[[nodiscard]] int vxc_lock_describe_row(struct vxc_slice key, struct vxc_slice body,
                                        struct vxc_json *json);
[[nodiscard]] int vxc_node_describe_row(struct vxc_slice key, struct vxc_slice body,
                                        struct vxc_json *json);
[[nodiscard]] int vxc_registration_describe_row(struct vxc_slice key, struct vxc_slice body,
                                                struct vxc_buffer *rows, struct vxc_json *json);
[[nodiscard]] int vxc_session_describe_row(struct vxc_slice key, struct vxc_slice body,
                                           struct vxc_json *json);
[[nodiscard]] int vxc_watch_describe_row(struct vxc_slice key, struct vxc_slice body,
                                         struct vxc_json *json);
[[nodiscard]] int vxc_event_describe_row(struct vxc_slice key, struct vxc_slice body,
                                         struct vxc_json *json);
[[nodiscard]] int vxc_cluster_describe_row(struct vxc_slice key, struct vxc_slice body,
                                           struct vxc_json *json);
/* Describes a user row, omitting its token hashes. */
[[nodiscard]] int vxc_user_describe_row(struct vxc_slice key, struct vxc_slice body,
                                        struct vxc_json *json);
[[nodiscard]] int vxc_limit_describe_row(struct vxc_slice body, struct vxc_json *json);
[[nodiscard]] int vxc_mark_describe_row(struct vxc_slice key, struct vxc_slice body,
                                        struct vxc_json *json);
[[nodiscard]] int vxc_site_describe_row(struct vxc_slice key, struct vxc_slice body,
                                        struct vxc_json *json);
[[nodiscard]] int vxc_failover_describe(struct vxc_slice bytes, struct vxc_json *json);
#define VXC_INTENDED_TOPOLOGY_KEY "topology" /* row key in the meta database */
[[nodiscard]] int vxc_intended_topology_describe(struct vxc_slice bytes, struct vxc_json *json);

struct vxc_command;
/* Describes a USER_SET, omitting its token hashes. */
void vxc_user_describe_set(const struct vxc_command *command, struct vxc_json *json);

#endif
