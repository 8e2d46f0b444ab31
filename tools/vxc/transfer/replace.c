/* import --replace: removes the existing data before the first entry is written. */
#include "tools/vxc/import/input.h"
#include "tools/vxc/transfer/source.h"
#include "tools/vxc/transfer/transfer.h"

#include "client/payload/payload.h"

static const struct {
    int clear, destroy;
} calls[] = {
    [VXC_ENTRY_OF_MAP] = {VXC_CALL_MAP_CLEAR, VXC_CALL_MAP_DESTROY},
    [VXC_ENTRY_OF_SET] = {VXC_CALL_SET_CLEAR, VXC_CALL_SET_DESTROY},
    [VXC_ENTRY_OF_MULTIMAP] = {VXC_CALL_MULTIMAP_CLEAR, VXC_CALL_MULTIMAP_DESTROY},
    [VXC_ENTRY_OF_COUNTERS] = {.destroy = VXC_CALL_COUNTER_DESTROY},
};

bool vxc_transfer_is_excluded_object(enum vxc_entry_kind kind, struct vxc_slice name)
{
    return kind == VXC_ENTRY_OF_MAP && vxc_slice_equal(name, vxc_slice_of_string(VXC_VERTX_HA_MAP));
}

bool vxc_transfer_replaces_object(const struct vxc_import_input *input, enum vxc_entry_kind kind,
                                  struct vxc_slice name)
{
    return vxc_cli_has(input->cli, VXC_OPTION_REPLACE) &&
           !(input->kind == VXC_ENTRY_OF_NAMESPACE && vxc_transfer_is_excluded_object(kind, name));
}

struct listing {
    enum vxc_entry_kind kind;
    void *data;
    vxc_replaced_cb on_object;
};

static int on_listed_object(void *data, const struct vxc_source_row *row)
{
    const struct listing *l = data;

    return vxc_transfer_is_excluded_object(l->kind, row->key)
               ? 0
               : l->on_object(l->data, l->kind, row->key);
}

int vxc_transfer_for_each_replaced_object(struct vxc_import_input *input, void *data,
                                          vxc_replaced_cb on_object)
{
    struct vxc_source source;
    int rv;

    if (!vxc_cli_has(input->cli, VXC_OPTION_REPLACE)) {
        return 0;
    }
    if (input->kind != VXC_ENTRY_OF_NAMESPACE) {
        return on_object(data, input->kind, vxc_slice_of(input->name));
    }
    rv = vxc_source_open(input->cli, &source);
    for (int kind = 0; rv == 0 && kind < VXC_ENTRY_OF_NAMESPACE; kind++) {
        struct listing listing = {(enum vxc_entry_kind)kind, data, on_object};

        rv = vxc_source_list(&source, listing.kind, &listing, on_listed_object);
    }
    vxc_source_close(&source);
    return rv;
}

struct removal {
    struct vxc_import_input *input;
    bool has_changed;
};

static int remove_object(void *data, enum vxc_entry_kind kind, struct vxc_slice name)
{
    struct removal *r = data;
    struct vxc_request request = vxc_request(
        r->input->kind == VXC_ENTRY_OF_NAMESPACE ? calls[kind].destroy : calls[kind].clear);
    struct vxc_reply reply = {0};
    int rv = vxc_import_check_signal(r->input);

    if (rv == 0) {
        request.name = vxc_bytes_of(name);
        rv = vxc_cli_call(r->input->cli, &request, &reply);
        r->has_changed = r->has_changed || reply.code != VXC_EDENIED;
    }
    return rv;
}

int vxc_transfer_remove_existing(struct vxc_import_input *input, bool *has_changed)
{
    struct removal removal = {.input = input};
    const int rv = vxc_transfer_for_each_replaced_object(input, &removal, remove_object);

    *has_changed = removal.has_changed;
    return rv;
}
