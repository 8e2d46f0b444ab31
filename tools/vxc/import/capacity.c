/* Checks that an import fits the namespace limit, the state quota and the disk.
 *
 * Most imports fit even if every line adds an item. Otherwise the writes are simulated in order,
 * using the sizes of existing items: what --replace removes is subtracted, and an overwritten or
 * repeated item counts once. As in the server, only a write that grows must fit.
 */
#include "base/limits.h"
#include "base/system/clock.h"
#include "client/payload/payload.h"
#include "fsm/objects/object.h"
#include "storage/snapshot/unnamed.h"
#include "tools/vxc/import/check.h"
#include "tools/vxc/import/size_table.h"
#include "tools/vxc/status/poll_once.h"
#include "tools/vxc/transfer/source.h"
#include "tools/vxc/transfer/transfer.h"

#include <inttypes.h>

enum {
    /* The primary reclaims the disk space of a recent delete in the background. */
    RECLAIM_WAIT_MS = 3000,
    RECLAIM_POLL_MS = 250,
};

constexpr int64_t NO_GROWTH = INT64_MIN;

/* ---- sizes ---- */

static uint64_t object_size(enum vxc_entry_kind kind, struct vxc_slice name)
{
    return kind == VXC_ENTRY_OF_COUNTERS ? vxc_counter_cost(name) : vxc_object_cost(name);
}

static bool line_has_element(const struct vxc_entry_line *line)
{
    return line->kind != VXC_ENTRY_OF_COUNTERS && !line->is_object;
}

static void add_item_size(struct vxc_import_size *size, int64_t sign, uint64_t bytes)
{
    size->quota += sign * (int64_t)bytes;
    size->usage += sign * vxc_usage_cost(bytes);
}

void vxc_import_size_add(struct vxc_import_size *size, const struct vxc_import_input *input,
                         const struct vxc_entry_line *line)
{
    add_item_size(size, 1, object_size(line->kind, vxc_slice_of(vxc_import_name_of(input, line))));
    if (line_has_element(line)) {
        add_item_size(size, 1, line->key.size + line->value.size);
    }
}

/* ---- the simulation ---- */

struct size_simulation {
    struct vxc_import_input *input;
    struct vxc_source source;
    struct vxc_size_table items;   /* maps each item to its size plus one */
    struct vxc_import_size growth; /* net change so far; negative after a removal */
    struct vxc_import_size peak;   /* highest `growth` after a growing write, or NO_GROWTH */
    enum vxc_entry_kind kind;      /* kind of the current object */
    uint64_t object;               /* fingerprint of the current object */
};

/* Records an item's size. *previous is its old size, or -1 if it is new. */
[[nodiscard]] static int record_size(struct size_simulation *s, uint64_t item, uint64_t size,
                                     int64_t *previous)
{
    uint64_t stored = 0;
    const int error = vxc_size_table_swap(&s->items, item, size + 1, &stored);

    *previous = (int64_t)stored - 1;
    return error == 0 ? 0
                      : vxc_cli_fail(s->input->cli, VXC_EXIT_REFUSED,
                                     "cannot check whether the input fits: temporary file in %s: "
                                     "%s; set TMPDIR to a directory with enough free space",
                                     vxc_temporary_directory(), strerror(error));
}

[[nodiscard]] static int record_element(struct size_simulation *s, struct vxc_slice key,
                                        struct vxc_slice value, int64_t *previous)
{
    const uint64_t item = vxc_fingerprint(s->object, key);

    return record_size(s, s->kind == VXC_ENTRY_OF_MULTIMAP ? vxc_fingerprint(item, value) : item,
                       key.size + value.size, previous);
}

static int on_existing_element(void *data, const struct vxc_source_row *row)
{
    int64_t previous;

    return record_element(data, row->key, row->value, &previous);
}

static int on_removed_element(void *data, const struct vxc_source_row *row)
{
    add_item_size(&((struct size_simulation *)data)->growth, -1, row->key.size + row->value.size);
    return 0;
}

static int on_removed_object(void *data, enum vxc_entry_kind kind, struct vxc_slice name)
{
    struct size_simulation *s = data;
    const int rv = vxc_import_check_signal(s->input);

    if (s->input->kind == VXC_ENTRY_OF_NAMESPACE) { /* a single collection is only cleared */
        add_item_size(&s->growth, -1, object_size(kind, name));
    }
    return rv != 0 || kind == VXC_ENTRY_OF_COUNTERS
               ? rv
               : vxc_source_scan(&s->source, kind, name, s, on_removed_element);
}

/* At an object's first line: loads the items that will remain, or counts its creation. */
[[nodiscard]] static int load_object(struct size_simulation *s, struct vxc_slice name)
{
    static const int calls[] = {[VXC_ENTRY_OF_MAP] = VXC_CALL_MAP_SIZE,
                                [VXC_ENTRY_OF_SET] = VXC_CALL_SET_SIZE,
                                [VXC_ENTRY_OF_MULTIMAP] = VXC_CALL_MULTIMAP_SIZE,
                                [VXC_ENTRY_OF_COUNTERS] = VXC_CALL_COUNTER_GET};
    const bool is_replaced = vxc_transfer_replaces_object(s->input, s->kind, name);
    struct vxc_request request = vxc_request(calls[s->kind]);
    struct vxc_reply reply = {0};
    int rv = 0;

    request.name = vxc_bytes_of(name);
    if (!is_replaced || s->input->kind != VXC_ENTRY_OF_NAMESPACE) {
        rv = vxc_cli_call(s->input->cli, &request, &reply);
    }
    if (rv == 0 && !reply.found) {
        add_item_size(&s->growth, 1, object_size(s->kind, name));
    } else if (rv == 0 && !is_replaced && s->kind != VXC_ENTRY_OF_COUNTERS) {
        rv = vxc_source_scan(&s->source, s->kind, name, s, on_existing_element);
    }
    return rv;
}

static void note_peak(int64_t *peak, int64_t before, int64_t after)
{
    *peak = after > before && after > *peak ? after : *peak;
}

static int on_line(void *data, const struct vxc_entry_line *line)
{
    struct size_simulation *s = data;
    const struct vxc_slice name = vxc_slice_of(vxc_import_name_of(s->input, line));
    const struct vxc_import_size before = s->growth;
    int64_t previous;
    int rv;

    s->kind = line->kind;
    s->object = vxc_fingerprint(line->kind, name);
    rv = record_size(s, s->object, 0, &previous);
    rv = rv != 0 || previous >= 0 ? rv : load_object(s, name);
    if (rv == 0 && line_has_element(line)) {
        rv = record_element(s, vxc_slice_of(line->key), vxc_slice_of(line->value), &previous);
        add_item_size(&s->growth, 1, line->key.size + line->value.size);
        if (previous >= 0) {
            add_item_size(&s->growth, -1, (uint64_t)previous);
        }
    }
    note_peak(&s->peak.quota, before.quota, s->growth.quota);
    note_peak(&s->peak.usage, before.usage, s->growth.usage);
    return rv;
}

[[nodiscard]] static int simulate_peak_growth(struct vxc_import_input *input,
                                              struct vxc_import_size *peak)
{
    struct size_simulation s = {.input = input, .peak = {NO_GROWTH, NO_GROWTH}};
    int rv = vxc_source_open(input->cli, &s.source);

    rv = rv != 0 ? rv : vxc_transfer_for_each_replaced_object(input, &s, on_removed_object);
    rv = rv != 0 ? rv : vxc_import_input_replay(input, &s, on_line);
    vxc_source_close(&s.source);
    vxc_size_table_free(&s.items);
    *peak = s.peak;
    return rv;
}

/* ---- the limits ---- */

struct resource_usage {
    bool is_known;
    uint64_t limit, used;
};

struct capacity {
    struct resource_usage usage, quota, disk;
};

static bool exceeds_resource_limit(struct resource_usage resource, int64_t growth)
{
    const int64_t total = growth == NO_GROWTH ? 0 : (int64_t)resource.used + growth;

    return resource.is_known && total > 0 && (uint64_t)total > resource.limit;
}

static bool on_limit(struct vxc_cli *cli, void *data, struct vxc_bytes name,
                     struct vxc_bytes record)
{
    const char *own = cli->value[VXC_OPTION_NAMESPACE];
    struct vxc_message m;

    if (vxc_message_decode(VXC_KIND_LIMIT_INFO, vxc_slice_of(record), &m) == 0 &&
        m.limit_info.resource == VXC_RESOURCE_NAMESPACE_BYTES &&
        vxc_slice_equal(vxc_slice_of(name), vxc_slice_of_string(own != NULL ? own : ""))) {
        *(struct resource_usage *)data =
            (struct resource_usage){true, m.limit_info.limit, m.limit_info.used};
    }
    return false;
}

/* Probes whether the disks of a quorum are full, which the status does not show. The probe is a
 * transaction with a put in the branch that never runs: it changes nothing, but the primary rejects
 * it like any write that needs space. */
static bool primary_rejects_growth(const struct vxc_import_input *input)
{
    struct vxc_cli *cli = input->cli;
    struct vxc_request put = vxc_request(VXC_CALL_MAP_PUT);
    struct vxc_request request = vxc_request(VXC_CALL_TRANSACTION);

    put.name = input->name; /* for the permission check */
    request.else_calls = &put;
    request.else_count = 1;
    vxc_reply_free(&cli->last_reply);
    return vxc_client_call(cli->client, &request, &cli->last_reply) == VXC_ENOSPC;
}

/* Reads the limits from the primary, to which the session has connected the client. */
[[nodiscard]] static int read_capacity(const struct vxc_import_input *input, struct capacity *c)
{
    struct vxc_cli *cli = input->cli;
    struct vxc_request request = vxc_request(VXC_CALL_STATUS);
    struct vxc_reply reply;
    const int rv = vxc_cli_call(cli, &request, &reply);

    *c = (struct capacity){0};
    if (rv != 0) {
        return rv;
    }
    json_t *status = json_loadb(reply.value.data, reply.value.size, JSON_ALLOW_NUL, NULL);
    const json_t *quota = json_object_get(json_object_get(status, "bounds"), "quota");
    const uint64_t shortfall = vxc_status_number(status, "disk_shortfall_bytes");

    c->quota = (struct resource_usage){quota != NULL, vxc_status_number(quota, "limit"),
                                       vxc_status_number(quota, "used")};
    c->disk = (struct resource_usage){json_object_get(status, "disk_headroom_bytes") != NULL,
                                      vxc_status_number(status, "disk_headroom_bytes"), 0};
    json_decref(status);
    /* A full disk accepts writes again only after the missing bytes (`shortfall`) plus a margin are
     * freed. */
    if (vxc_cli_has(cli, VXC_OPTION_REPLACE) &&
        (shortfall > 0 || (!exceeds_resource_limit(c->quota, (int64_t)input->name.size) &&
                           primary_rejects_growth(input)))) {
        c->disk = (struct resource_usage){true, 0, shortfall + VXC_DISK_HYSTERESIS_BYTES};
    }
    request = vxc_request(VXC_CALL_LIMIT_LIST);
    return vxc_cli_select_rows(cli, &request, &c->usage, on_limit);
}

[[nodiscard]] static int wait_and_reread_capacity(const struct vxc_import_input *input,
                                                  struct capacity *c)
{
    int rv;

    (void)vxc_cli_poll(input->cli, input->signal_fd, RECLAIM_POLL_MS);
    rv = vxc_import_check_signal(input);
    return rv != 0 ? rv : read_capacity(input, c);
}

[[nodiscard]] static int fail_if_exceeded(const struct vxc_cli *cli, const struct capacity *c,
                                          struct vxc_import_size peak)
{
    if (exceeds_resource_limit(c->usage, peak.usage)) {
        return vxc_cli_fail(
            cli, VXC_EXIT_REFUSED,
            "the input does not fit: the namespace would use %" PRId64 " of its limit of %" PRIu64
            " bytes; delete data, or raise the limit with vxc limit set namespace-bytes",
            (int64_t)c->usage.used + peak.usage, c->usage.limit);
    }
    if (exceeds_resource_limit(c->quota, peak.quota)) {
        return vxc_cli_fail(cli, VXC_EXIT_REFUSED,
                            "the input does not fit: the cluster would use %" PRId64
                            " of its state quota of %" PRIu64
                            " bytes; delete data, or raise --state-quota",
                            (int64_t)c->quota.used + peak.quota, c->quota.limit);
    }
    if (exceeds_resource_limit(c->disk, peak.usage)) {
        return vxc_cli_fail(cli, VXC_EXIT_REFUSED,
                            "the input does not fit: it needs about %" PRId64
                            " more bytes of disk space, and %" PRIu64
                            " are available; delete data or free disk space",
                            (int64_t)c->disk.used + peak.usage, c->disk.limit);
    }
    return 0;
}

static bool exceeds_limits(const struct capacity *c, struct vxc_import_size growth)
{
    return exceeds_resource_limit(c->usage, growth.usage) ||
           exceeds_resource_limit(c->quota, growth.quota);
}

int vxc_import_check_capacity(struct vxc_import_input *input, struct vxc_import_size at_most)
{
    struct vxc_import_size peak;
    struct capacity c;
    uint64_t due_ms;
    int rv = read_capacity(input, &c);

    if (rv != 0 ||
        !(exceeds_limits(&c, at_most) || exceeds_resource_limit(c.disk, at_most.usage))) {
        return rv;
    }
    rv = simulate_peak_growth(input, &peak);
    due_ms = vxc_clock_now_ms() + RECLAIM_WAIT_MS;
    while (rv == 0 && !exceeds_limits(&c, peak) && exceeds_resource_limit(c.disk, peak.usage) &&
           vxc_clock_now_ms() < due_ms) {
        rv = wait_and_reread_capacity(input, &c);
    }
    return rv != 0 ? rv : fail_if_exceeded(input->cli, &c, peak);
}

int vxc_import_await_space(struct vxc_import_input *input, struct vxc_import_size at_most)
{
    const uint64_t due_ms = vxc_clock_now_ms() + RECLAIM_WAIT_MS;
    struct capacity c;
    int rv = read_capacity(input, &c);

    while (rv == 0 && exceeds_resource_limit(c.disk, at_most.usage) &&
           vxc_clock_now_ms() < due_ms) {
        rv = wait_and_reread_capacity(input, &c);
    }
    return rv;
}
