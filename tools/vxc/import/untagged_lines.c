/* Finds the lines of an import that a Vert.x application could not read. */
#include "client/payload/payload.h"
#include "tools/vxc/import/check.h"
#include "tools/vxc/typed/guard.h"

/* one line per object; checking each object costs a round trip */
constexpr unsigned UNTAGGED_LINES_MAX = 1000;

struct untagged_line {
    int operation;
    uint64_t line;
    char reason[VXC_TYPED_GUARD_REASON_SIZE];
    struct vxc_buffer name;
};

bool vxc_import_note_untagged_line(struct vxc_buffer *list, const struct vxc_import_input *input,
                                   const struct vxc_entry_line *line)
{
    const struct vxc_request write = vxc_import_request_of(input, line);
    const struct untagged_line *known = (void *)list->data;
    const size_t count = list->size / sizeof *known;
    struct untagged_line suspect = {.operation = write.operation, .line = input->lines.number};

    if (count == UNTAGGED_LINES_MAX ||
        (count > 0 && known[count - 1].operation == write.operation &&
         vxc_slice_equal(vxc_buffer_slice(&known[count - 1].name), vxc_slice_of(write.name))) ||
        !vxc_typed_guard_java_cannot_read(&write, suspect.reason)) {
        return false;
    }
    (void)vxc_typed_ok_or_exit_on_oom(
        vxc_buffer_append(&suspect.name, write.name.data, write.name.size));
    return vxc_typed_ok_or_exit_on_oom(vxc_buffer_append(list, &suspect, sizeof suspect));
}

int vxc_import_check_untagged_lines(const struct vxc_buffer *list,
                                    const struct vxc_import_input *input)
{
    const struct untagged_line *suspects = (void *)list->data;
    int rv = 0;

    for (size_t i = 0; rv == 0 && i < list->size / sizeof *suspects; i++) {
        struct vxc_request write = vxc_request(suspects[i].operation);

        write.name = vxc_bytes_of(vxc_buffer_slice(&suspects[i].name));
        rv = vxc_typed_guard_check_import_line(input->typed, &write, suspects[i].line,
                                               suspects[i].reason);
    }
    return rv;
}

void vxc_import_free_untagged_lines(struct vxc_buffer *list)
{
    struct untagged_line *suspects = (void *)list->data;

    for (size_t i = 0; i < list->size / sizeof *suspects; i++) {
        vxc_buffer_free(&suspects[i].name);
    }
    vxc_buffer_free(list);
}
