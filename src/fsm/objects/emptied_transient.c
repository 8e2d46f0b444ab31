#include "fsm/objects/emptied_transient.h"

#include "base/check.h"
#include "base/planted.h"

static bool find(struct vxc_fsm *fsm, enum vxc_watch_kind kind, uint64_t namespace_id,
                 struct vxc_slice name, struct vxc_row_key *key)
{
    struct vxc_slice body;

    vxc_row_key_begin(key);
    vxc_row_key_append_u8(key, 'v');
    vxc_row_key_append_u8(key, (uint8_t)kind);
    vxc_row_key_append_u64(key, namespace_id);
    vxc_row_key_append_user_key(key, name);
    return vxc_table_get(fsm->table, VXC_DB_CLUSTER, vxc_row_key_slice(key), &body) == 0;
}

void vxc_emptied_transient_record(struct vxc_fsm *fsm, enum vxc_watch_kind kind,
                                  uint64_t namespace_id, struct vxc_slice name)
{
    VXC_UNINITIALIZED struct vxc_row_key key;

    if (vxc_is_watched(fsm, kind, namespace_id, name) &&
        !find(fsm, kind, namespace_id, name, &key) && !VXC_PLANTED(vanished_object_hides_destroy)) {
        vxc_table_put(fsm->table, VXC_DB_CLUSTER, vxc_row_key_slice(&key), vxc_slice(NULL, 0),
                      vxc_slice(NULL, 0));
    }
}

bool vxc_emptied_transient_forget(struct vxc_fsm *fsm, enum vxc_watch_kind kind,
                                  uint64_t namespace_id, struct vxc_slice name)
{
    VXC_UNINITIALIZED struct vxc_row_key key;

    if (fsm->format < VXC_FORMAT_TRANSIENT || kind > VXC_WATCH_MULTIMAP ||
        !find(fsm, kind, namespace_id, name, &key)) {
        return false;
    }
    vxc_table_del(fsm->table, VXC_DB_CLUSTER, vxc_row_key_slice(&key));
    return true;
}
