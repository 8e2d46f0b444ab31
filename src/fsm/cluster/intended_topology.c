/* TOPOLOGY_SET has this record in `value`:
 *
 *   voters u32 | site count u32 | sites (name bytes, voters u32) | target bytes |
 *   demoted count u32 | ids (u32 each)
 *
 * The row is "topology" in the meta database. Older releases ignore unknown rows there, so a
 * restore can write it into a state of any format.
 */
#include "fsm/cluster/intended_topology.h"

#include "base/check.h"
#include "fsm/cluster/site.h"
#include "fsm/inspect/describe.h"
#include "fsm/memory.h"
#include "fsm/state.h"

uint32_t vxc_intended_topology_find_site(const struct vxc_intended_topology *t, const char *name)
{
    uint32_t at = 0;

    while (at < t->site_count && strcmp(t->sites[at].name, name) != 0) {
        at++;
    }
    return at;
}

void vxc_intended_topology_add_voter(struct vxc_intended_topology *t, const char *site)
{
    const uint32_t at = vxc_intended_topology_find_site(t, site);

    if (at == t->site_count) {
        vxc_check(at < VXC_INTENDED_TOPOLOGY_MEMBERS_MAX);
        t->sites[t->site_count++] = (struct vxc_voting_site){0};
        vxc_site_name_copy(t->sites[at].name, vxc_slice_of_string(site));
    }
    t->sites[at].voters++;
}

bool vxc_intended_topology_equal(const struct vxc_intended_topology *a,
                                 const struct vxc_intended_topology *b)
{
    bool is_equal = a->voters == b->voters && a->site_count == b->site_count &&
                    strcmp(a->switchover_target, b->switchover_target) == 0 &&
                    a->demoted_count == b->demoted_count &&
                    memcmp(a->demoted, b->demoted, a->demoted_count * sizeof a->demoted[0]) == 0;

    for (uint32_t i = 0; is_equal && i < a->site_count; i++) {
        is_equal = a->sites[i].voters == b->sites[i].voters &&
                   strcmp(a->sites[i].name, b->sites[i].name) == 0;
    }
    return is_equal;
}

/* ---- encoding ---- */

int vxc_intended_topology_encode(const struct vxc_intended_topology *t, struct vxc_buffer *out)
{
    int rv = vxc_buffer_put_u32(out, t->voters);

    rv = rv != 0 ? rv : vxc_buffer_put_u32(out, t->site_count);
    for (uint32_t i = 0; rv == 0 && i < t->site_count; i++) {
        rv = vxc_buffer_put_bytes(out, vxc_slice_of_string(t->sites[i].name));
        rv = rv != 0 ? rv : vxc_buffer_put_u32(out, t->sites[i].voters);
    }
    rv = rv != 0 ? rv : vxc_buffer_put_bytes(out, vxc_slice_of_string(t->switchover_target));
    rv = rv != 0 ? rv : vxc_buffer_put_u32(out, t->demoted_count);
    for (uint32_t i = 0; rv == 0 && i < t->demoted_count; i++) {
        rv = vxc_buffer_put_u32(out, t->demoted[i]);
    }
    return rv;
}

static bool decode_topology(struct vxc_slice bytes, struct vxc_intended_topology *t)
{
    struct vxc_reader reader = vxc_reader(bytes);

    *t = (struct vxc_intended_topology){0};
    t->voters = vxc_reader_u32(&reader);
    t->site_count = vxc_reader_u32(&reader);
    if (t->voters > VXC_INTENDED_TOPOLOGY_MEMBERS_MAX ||
        t->site_count > VXC_INTENDED_TOPOLOGY_MEMBERS_MAX) {
        return false;
    }
    for (uint32_t i = 0; i < t->site_count; i++) {
        vxc_site_name_copy(t->sites[i].name, vxc_reader_bytes(&reader));
        t->sites[i].voters = vxc_reader_u32(&reader);
        if (t->sites[i].name[0] == '\0' || t->sites[i].voters > VXC_INTENDED_TOPOLOGY_MEMBERS_MAX) {
            return false;
        }
    }
    vxc_site_name_copy(t->switchover_target, vxc_reader_bytes(&reader));
    t->demoted_count = vxc_reader_u32(&reader);
    if (t->demoted_count > VXC_INTENDED_TOPOLOGY_MEMBERS_MAX) {
        return false;
    }
    for (uint32_t i = 0; i < t->demoted_count; i++) {
        t->demoted[i] = vxc_reader_u32(&reader);
    }
    return vxc_reader_at_end(&reader);
}

int vxc_intended_topology_describe(struct vxc_slice bytes, struct vxc_json *json)
{
    struct vxc_intended_topology t;

    if (!decode_topology(bytes, &t)) {
        return VXC_ECORRUPT;
    }
    vxc_json_u64(json, "intended_voters", t.voters);
    vxc_json_array_open(json, "voting_sites");
    for (uint32_t i = 0; i < t.site_count; i++) {
        vxc_json_item_open(json);
        vxc_json_string(json, "site", t.sites[i].name);
        vxc_json_u64(json, "voters", t.sites[i].voters);
        vxc_json_item_close(json);
    }
    vxc_json_array_close(json);
    if (t.switchover_target[0] != '\0') {
        vxc_json_string(json, "switchover_to", t.switchover_target);
    }
    vxc_json_member_ids(json, "demoted", t.demoted, t.demoted_count);
    return json->code;
}

/* ---- storage ---- */

int vxc_intended_topology_create(struct vxc_fsm *fsm, struct vxc_error *err)
{
    struct vxc_slice body;

    fsm->intended = vxc_must_calloc(1, sizeof *fsm->intended);
    if (vxc_table_get(fsm->table, VXC_DB_META, vxc_slice_of_string(VXC_INTENDED_TOPOLOGY_KEY),
                      &body) != 0) {
        return vxc_table_error(fsm->table, err);
    }
    return decode_topology(body, fsm->intended)
               ? 0
               : vxc_error_set(err, VXC_ECORRUPT,
                               "row \"" VXC_INTENDED_TOPOLOGY_KEY "\" in database meta is corrupt");
}

const struct vxc_intended_topology *vxc_fsm_intended_topology(const struct vxc_fsm *fsm)
{
    return fsm->intended;
}

static void store_topology(struct vxc_fsm *fsm, const struct vxc_intended_topology *next)
{
    struct vxc_buffer body = {0};

    if (vxc_intended_topology_equal(fsm->intended, next)) {
        return;
    }
    *fsm->intended = *next;
    vxc_must(vxc_intended_topology_encode(next, &body));
    vxc_table_put(fsm->table, VXC_DB_META, vxc_slice_of_string(VXC_INTENDED_TOPOLOGY_KEY),
                  vxc_buffer_slice(&body), vxc_slice(NULL, 0));
    vxc_buffer_free(&body);
}

void vxc_intended_topology_apply(struct vxc_fsm *fsm, const struct vxc_command *command,
                                 struct vxc_result *result)
{
    struct vxc_intended_topology next;

    if (!decode_topology(command->value, &next)) {
        vxc_result_fail(result, VXC_EINVAL, "invalid topology record");
    } else {
        store_topology(fsm, &next);
    }
}

/* The other voting sites may be lost permanently, so no voters stay reserved for them. */
void vxc_intended_topology_on_failover(struct vxc_fsm *fsm)
{
    struct vxc_intended_topology next = *fsm->intended;

    for (uint32_t i = 0; i < next.site_count; i++) {
        next.sites[i].voters = 0;
    }
    if (fsm->format >= VXC_FORMAT_TOPOLOGY) {
        store_topology(fsm, &next);
    }
}

/* Keeps the voting sites only if there are several. The voter count comes from the new member list
 * or --expect, and member ids start over. */
void vxc_intended_topology_on_restore(struct vxc_fsm *fsm, const uint64_t *voters,
                                      size_t voter_count)
{
    struct vxc_intended_topology next = {.site_count = fsm->intended->site_count};

    memcpy(next.sites, fsm->intended->sites, sizeof next.sites);
    /* The stored sites may lag behind the Raft configuration, so rebuild them, unless a voter is
     * missing or a switchover is incomplete. */
    if (fsm->format < VXC_FORMAT_TOPOLOGY || next.site_count == 0 ||
        (fsm->intended->voters != 0 && voter_count >= fsm->intended->voters &&
         fsm->intended->switchover_target[0] == '\0')) {
        next.site_count = 0;
        for (size_t i = 0; i < voter_count; i++) {
            vxc_intended_topology_add_voter(&next, vxc_fsm_member_site(fsm, voters[i]));
        }
    }
    next.site_count = next.site_count > 1 ? next.site_count : 0;
    store_topology(fsm, &next);
}
