#include "fsm/state.h"

#include "base/check.h"
#include "base/error.h"

uint64_t vxc_fsm_allocate_id(struct vxc_fsm *fsm)
{
    fsm->meta_dirty = true;
    return fsm->next_id++;
}

uint64_t vxc_fsm_allocate_token(struct vxc_fsm *fsm)
{
    fsm->meta_dirty = true;
    return fsm->next_token++;
}

void vxc_fsm_report_corruption(struct vxc_fsm *fsm, enum vxc_database db, const char *what)
{
    if (fsm->corruption.code == 0) {
        (void)vxc_error_set(&fsm->corruption, VXC_ECORRUPT, "corrupt row in database %s: %s",
                            vxc_database_name(db), what);
    }
}

struct vxc_slice vxc_fsm_copy_to_scratch(struct vxc_fsm *fsm, struct vxc_slice bytes)
{
    size_t start = fsm->scratch.size;

    /* The extra byte gives even an empty slice a non-NULL address. */
    if (vxc_buffer_reserve(&fsm->scratch, bytes.size + 1) != 0) {
        vxc_fatal("out of memory for a result of %zu bytes", bytes.size);
    }
    (void)vxc_buffer_append(&fsm->scratch, bytes.data, bytes.size); /* reserved above */
    return vxc_slice(fsm->scratch.data + start, bytes.size);
}
