/* The terminal view of the namespaces, largest first. */
#include "tools/vxc/view/view.h"

#include "base/check.h"
#include "base/permission.h"
#include "base/text/size.h"
#include "client/auth/levels.h"

#include <stdlib.h>

struct namespace_totals {
    struct vxc_buffer name;
    bool is_measured; /* false if the user may not read it */
    uint64_t objects, entries, bytes;
    struct vxc_buffer largest; /* "map carts" */
    uint64_t largest_bytes;
};

static void exit_if_out_of_memory(int rv)
{
    if (rv != 0) {
        vxc_fatal("out of memory while formatting the output");
    }
}

static int by_name(const void *left, const void *right)
{
    const struct namespace_totals *a = left, *b = right;

    return vxc_slice_compare(vxc_buffer_slice(&a->name), vxc_buffer_slice(&b->name));
}

static int by_size(const void *left, const void *right)
{
    const struct namespace_totals *a = left, *b = right;

    return a->bytes == b->bytes ? by_name(a, b) : a->bytes > b->bytes ? -1 : 1;
}

/* view->data is a buffer of totals. NULL for a namespace that was created after the listing. */
static struct namespace_totals *find_total(const struct vxc_view *view, struct vxc_slice name)
{
    const struct vxc_buffer *totals = view->data;
    const struct namespace_totals key = {
        .name = {.data = (uint8_t *)(uintptr_t)name.data, .size = name.size}};

    return bsearch(&key, totals->data, totals->size / sizeof key, sizeof key, by_name);
}

static int add_namespace(struct vxc_view *view, struct vxc_slice name, struct vxc_slice id)
{
    struct namespace_totals total = {.is_measured = false};

    (void)id;
    exit_if_out_of_memory(vxc_buffer_append(&total.name, name.data, name.size));
    exit_if_out_of_memory(vxc_buffer_append(view->data, &total, sizeof total));
    return 0;
}

static int add_usage(struct vxc_view *view, struct vxc_slice name, struct vxc_slice record)
{
    static const char *const kinds[] = {"", "map ", "set ", "multimap ", "counter "};
    struct namespace_totals *total = find_total(view, name);
    struct vxc_message m;

    if (total == NULL || vxc_message_decode(VXC_KIND_USAGE_INFO, record, &m) != 0) {
        return 0;
    }
    const struct vxc_msg_usage_info *usage = &m.usage_info;

    if (total->objects == 0 || usage->largest_bytes > total->largest_bytes) {
        const char *kind = kinds[usage->kind <= VXC_OBJECT_COUNTER ? usage->kind : 0];

        total->largest_bytes = usage->largest_bytes;
        vxc_buffer_clear(&total->largest);
        exit_if_out_of_memory(vxc_buffer_append(&total->largest, kind, strlen(kind)));
        exit_if_out_of_memory(
            vxc_buffer_append(&total->largest, usage->largest.data, usage->largest.size));
    }
    total->objects += usage->objects;
    total->entries += usage->entries;
    total->bytes += usage->bytes;
    return 0;
}

/* One request measures all namespaces if the user may read all, and otherwise the visited one. */
static int read_namespace_usage(struct vxc_view *view)
{
    const struct vxc_buffer *buffer = view->data;
    struct namespace_totals *totals = (void *)buffer->data,
                            *own = find_total(view, view->namespace_name);
    const size_t count = buffer->size / sizeof *totals;
    bool has_all = view->is_operator;

    if (own == NULL || (vxc_client_levels(view->client) & VXC_LEVEL_BIT(VXC_LEVEL_READ)) == 0) {
        return 0;
    }
    const int rv = vxc_view_for_each_row(view, vxc_request(VXC_CALL_NAMESPACE_USAGE), add_usage);

    if (rv != 0) {
        return rv;
    }
    own->is_measured = true;
    for (size_t i = 0; i < count; i++) {
        has_all = has_all || (!totals[i].is_measured && totals[i].objects > 0);
    }
    for (size_t i = 0; has_all && i < count; i++) {
        totals[i].is_measured = true;
    }
    return has_all ? VXC_VIEW_STOP : 0;
}

static void put_total(struct vxc_out *out, const struct namespace_totals *total)
{
    char text[VXC_SIZE_TEXT_SIZE];

    vxc_view_put_namespace(out, vxc_buffer_slice(&total->name));
    if (!total->is_measured) {
        while (out->columns[out->column] != NULL) {
            vxc_out_null(out);
        }
        return;
    }
    vxc_out_text(out, vxc_size_text(total->bytes, text));
    vxc_out_u64(out, total->objects);
    vxc_out_u64(out, total->entries);
    vxc_out_text(out, total->objects > 0 ? vxc_size_text(total->largest_bytes, text) : "");
    vxc_out_bytes(out, vxc_buffer_slice(&total->largest));
}

int vxc_view_namespaces(struct vxc_view *view)
{
    static const char *const columns[] = {"name",         "size",           "objects", "entries",
                                          "largest_size", "largest_object", NULL};
    struct vxc_out *out = &view->cli->out;
    struct vxc_buffer buffer = {0};

    view->data = &buffer;
    int rv = vxc_view_for_each_row(view, vxc_request(VXC_CALL_NAMESPACE_LIST), add_namespace);
    struct namespace_totals *totals = (void *)buffer.data;
    const size_t count = buffer.size / sizeof *totals;

    if (rv == 0 && count > 0) {
        qsort(totals, count, sizeof *totals, by_name);
        rv = vxc_view_visit_namespaces(view, VXC_OBJECT_NAMESPACE, read_namespace_usage);
        qsort(totals, count, sizeof *totals, by_size);
    }
    vxc_out_begin(out, columns);
    out->truncates_last_column = true;
    for (size_t i = 0; i < count; i++) {
        if (rv >= 0 && i < view->rows_max) {
            put_total(out, &totals[i]);
            vxc_out_end_row(out);
        }
        vxc_buffer_free(&totals[i].name);
        vxc_buffer_free(&totals[i].largest);
    }
    vxc_out_end(out);
    vxc_buffer_free(&buffer);
    view->data = NULL;
    return vxc_view_exit_status(view, rv);
}
