/* Predicts whether the cluster will accept all writes of an import. The server still decides each
 * write, so other writers or a lowered limit can make an import fail later.
 *
 * The checks need a session, and change nothing. They return 0, or an exit status after a message.
 */
#ifndef VXC_TOOLS_IMPORT_CHECK_H
#define VXC_TOOLS_IMPORT_CHECK_H

#include "tools/vxc/import/input.h"

/* ---- capacity.c ---- */

/* A size in bytes, as counted by the state quota and by a namespace limit. */
struct vxc_import_size {
    int64_t quota, usage;
};

/* Adds the maximum size of a line's write. */
void vxc_import_size_add(struct vxc_import_size *size, const struct vxc_import_input *input,
                         const struct vxc_entry_line *line);

/* Checks the namespace limit, the state quota and the primary's disk space. `at_most` is the sum
 * over all validated lines. */
[[nodiscard]] int vxc_import_check_capacity(struct vxc_import_input *input,
                                            struct vxc_import_size at_most);

/* After --replace has removed data, waits briefly until the primary has reclaimed the disk space.
 * The client must wait because a primary that has just rejected a write does not delay further
 * writes until the space is free. */
[[nodiscard]] int vxc_import_await_space(struct vxc_import_input *input,
                                         struct vxc_import_size at_most);

/* ---- permission.c ---- */

/* Checks the write permission for every object that the import writes or removes. */
[[nodiscard]] int vxc_import_check_permission(struct vxc_import_input *input);

/* ---- lines without valid type tags ---- */

/* Adds the line to `list`, which starts empty, if it is its object's first line without valid
 * Vert.x type tags. Returns whether it was added. Needs no connection. */
bool vxc_import_note_untagged_line(struct vxc_buffer *list, const struct vxc_import_input *input,
                                   const struct vxc_entry_line *line);
/* Samples each line's object, and refuses or warns as typed/guard.h describes. */
[[nodiscard]] int vxc_import_check_untagged_lines(const struct vxc_buffer *list,
                                                  const struct vxc_import_input *input);
void vxc_import_free_untagged_lines(struct vxc_buffer *list);

#endif
