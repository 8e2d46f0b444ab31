/* import --replace: removes what is there before the first entry is written. */
#include "tools/vxc/source.h"
#include "tools/vxc/transfer.h"

#include "client/payload.h"

static const struct {
    int clear, destroy;
} calls[] = {
    [VXC_ENTRY_OF_MAP] = {VXC_CALL_MAP_CLEAR, VXC_CALL_MAP_DESTROY},
    [VXC_ENTRY_OF_SET] = {VXC_CALL_SET_CLEAR, VXC_CALL_SET_DESTROY},
    [VXC_ENTRY_OF_MULTIMAP] = {VXC_CALL_MULTIMAP_CLEAR, VXC_CALL_MULTIMAP_DESTROY},
    [VXC_ENTRY_OF_COUNTERS] = {.destroy = VXC_CALL_COUNTER_DESTROY},
};

struct removal {
    struct vxc_cli *cli;
    enum vxc_entry_of of;
};

bool vxc_transfer_skips(enum vxc_entry_of of, struct vxc_slice name)
{
    return of == VXC_ENTRY_OF_MAP && vxc_slice_equal(name, vxc_slice_of_string(VXC_VERTX_HA_MAP));
}

static int call(struct vxc_cli *cli, int operation, struct vxc_bytes name)
{
    struct vxc_request request = vxc_request(operation);
    struct vxc_reply reply;

    request.name = name;
    return vxc_cli_call(cli, &request, &reply);
}

static int destroy(void *data, const struct vxc_source_row *row)
{
    const struct removal *r = data;

    return vxc_transfer_skips(r->of, row->key)
               ? 0
               : call(r->cli, calls[r->of].destroy, vxc_bytes_of(row->key));
}

int vxc_transfer_remove_existing(struct vxc_cli *cli, enum vxc_entry_of of, struct vxc_bytes name)
{
    struct vxc_source source;
    int rv;

    if (of != VXC_ENTRY_OF_NAMESPACE) {
        return call(cli, calls[of].clear, name);
    }
    rv = vxc_source_open(cli, &source);
    for (int kind = 0; rv == 0 && kind < VXC_ENTRY_OF_NAMESPACE; kind++) {
        struct removal removal = {cli, (enum vxc_entry_of)kind};

        rv = vxc_source_list(&source, removal.of, &removal, destroy);
    }
    vxc_source_close(&source);
    return rv;
}
