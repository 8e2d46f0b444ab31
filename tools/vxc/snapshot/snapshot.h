/* Helpers shared by the `vxc snapshot` commands. */
#ifndef VXC_TOOLS_SNAPSHOT_SNAPSHOT_H
#define VXC_TOOLS_SNAPSHOT_SNAPSHOT_H

#include "tools/vxc/text/progress.h"

#include <jansson.h>

/* Reports an error and returns its exit status: 6 for corruption, 2 for a newer version or a
 * missing file, 7 for a non-empty directory. */
[[nodiscard]] int vxc_snapshot_fail(struct vxc_cli *cli, const struct vxc_progress_bar *bar,
                                    int code, const struct vxc_error *err);

/* Parses --compression. Returns 0, or an exit status after a message. */
[[nodiscard]] int vxc_snapshot_parse_compression(const struct vxc_cli *cli,
                                                 enum vxc_snapshot_codec *compression);

/* Unpacks and verifies the snapshot of this argument. Returns 0, or an exit status after a
 * message. */
[[nodiscard]] int vxc_snapshot_unpack_argument(struct vxc_cli *cli, const char *argument,
                                               struct vxc_snapshot_unpacked *view);

/* ---- the input argument (input.c) ---- */

struct vxc_snapshot_input {
    const char
        *path; /* for vxc_snapshot_reader_open_file_or_pipe(); a stream can be read only once */
    const char *name; /* for messages */
};

/* Checks the argument. Returns 0, or an exit status after a message. */
[[nodiscard]] int vxc_snapshot_input(struct vxc_cli *cli, const char *argument,
                                     struct vxc_snapshot_input *input);

/* ---- metadata (show.c) ---- */

/* Returns all metadata as one JSON object. */
json_t *vxc_snapshot_describe(const struct vxc_snapshot_metadata *info, const char *path);
/* Adds the state format and the oldest release that reads it. */
[[nodiscard]] int vxc_snapshot_add_state_format(struct vxc_store *store, json_t *all,
                                                struct vxc_error *err);
/* Adds the object counts and the largest objects. */
[[nodiscard]] int vxc_snapshot_find_largest(struct vxc_store *store, json_t *all,
                                            struct vxc_error *err);
/* Prints and releases `all`. Returns the exit status. */
[[nodiscard]] int vxc_snapshot_show(struct vxc_cli *cli, json_t *all);

/* Returns an object's header row as JSON, or NULL if it cannot be decoded. */
json_t *vxc_snapshot_describe_header(enum vxc_database db, uint64_t id, struct vxc_slice body);
/* Copies the object's name from `header` to the field "name", or "name64" if it is not UTF-8. */
void vxc_snapshot_copy_name(json_t *to, const json_t *header);

/* Adds the name of each namespace to the object `names`, by id. Omits names that are not UTF-8. */
[[nodiscard]] int vxc_snapshot_read_namespaces(struct vxc_store *store, json_t *names,
                                               struct vxc_error *err);
/* Resolves the id in item's field "namespace". For a terminal, replaces it with the name; for JSON,
 * adds "namespace_name". Other output keeps the id. */
void vxc_snapshot_resolve_namespace(const struct vxc_cli *cli, const json_t *names, json_t *item);

/* ---- restore (restore.c) ---- */

[[nodiscard]] int vxc_run_snapshot_restore(struct vxc_cli *cli);

/* ---- save (save.c) ---- */

[[nodiscard]] int vxc_run_snapshot_save(struct vxc_cli *cli);

/* ---- save --data (offline.c) ---- */

[[nodiscard]] int vxc_run_snapshot_save_offline(struct vxc_cli *cli,
                                                enum vxc_snapshot_codec compression);

/* ---- replay (replay.c) ---- */

[[nodiscard]] int vxc_run_snapshot_replay(struct vxc_cli *cli);

#endif
