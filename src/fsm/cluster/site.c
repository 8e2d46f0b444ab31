/* Commands:
 *
 *   SITE_SET  a = member id, name = site -> found = it changed
 *   FAILOVER  value = a failover. Valid only as the first entry of an epoch. Advances fencing
 *             tokens and ids, removes the listed members and expires all sessions.
 *
 * Rows.  't' member(8)  site
 *        'f' epoch(8)   a failover
 *
 *   failover  index | term | unix ms | lag ms | silent ms | first id (u64 each) | voters u32 |
 *             removed count u32 | removed ids (u32 each) | site (the rest)
 */
#include "fsm/cluster/site.h"

#include "base/planted.h"
#include "fsm/inspect/describe.h"
#include "fsm/memory.h"
#include "fsm/state.h"

enum { SITE_TAG = 't', FAILOVER_TAG = 'f', KEY_SIZE = 1 + 8 };

struct member_site {
    uint64_t id;
    char name[VXC_SITE_TEXT_SIZE];
};

struct vxc_sites {
    struct member_site members[VXC_MEMBERS_MAX];
    uint32_t member_count;
    struct vxc_failover *failovers; /* sorted by epoch */
    size_t failover_count;
};

int vxc_failover_encode(const struct vxc_failover *f, struct vxc_buffer *out)
{
    const uint64_t words[] = {f->index, f->term, f->unix_ms, f->lag_ms, f->silent_ms, f->first_id};
    int rv = 0;

    for (size_t i = 0; rv == 0 && i < sizeof words / sizeof words[0]; i++) {
        rv = vxc_buffer_put_u64(out, words[i]);
    }
    rv = rv != 0 ? rv : vxc_buffer_put_u32(out, f->voters);
    rv = rv != 0 ? rv : vxc_buffer_put_u32(out, f->removed_count);
    for (uint32_t i = 0; rv == 0 && i < f->removed_count; i++) {
        rv = vxc_buffer_put_u32(out, f->removed[i]);
    }
    return rv != 0 ? rv : vxc_buffer_append(out, f->site, strlen(f->site));
}

int vxc_failover_decode(struct vxc_slice bytes, struct vxc_failover *f)
{
    uint64_t *const words[] = {&f->index,  &f->term,      &f->unix_ms,
                               &f->lag_ms, &f->silent_ms, &f->first_id};
    struct vxc_reader reader = vxc_reader(bytes);

    *f = (struct vxc_failover){0};
    for (size_t i = 0; i < sizeof words / sizeof words[0]; i++) {
        *words[i] = vxc_reader_u64(&reader);
    }
    f->voters = vxc_reader_u32(&reader);
    f->removed_count = vxc_reader_u32(&reader);
    if (f->removed_count > VXC_MEMBERS_MAX) {
        return VXC_ECORRUPT;
    }
    for (uint32_t i = 0; i < f->removed_count; i++) {
        f->removed[i] = vxc_reader_u32(&reader);
    }
    vxc_site_name_copy(f->site, vxc_reader_raw(&reader, vxc_reader_left(&reader)));
    return vxc_reader_ok(&reader) && f->site[0] != '\0' ? 0 : VXC_ECORRUPT;
}

static struct vxc_slice row_key(struct vxc_row_key *key, uint8_t tag, uint64_t number)
{
    vxc_row_key_begin(key);
    vxc_row_key_append_u8(key, tag);
    vxc_row_key_append_u64(key, number);
    return vxc_row_key_slice(key);
}

/* Returns member_count if the member has no site. */
static uint32_t position_of(const struct vxc_sites *sites, uint64_t id)
{
    uint32_t i = 0;

    while (i < sites->member_count && sites->members[i].id != id) {
        i++;
    }
    return i;
}

/* False if the name is invalid or the table is full. */
static bool set_member_site(struct vxc_sites *sites, uint64_t id, struct vxc_slice name)
{
    const uint32_t at = position_of(sites, id);

    if (at == VXC_MEMBERS_MAX || !vxc_site_name_is_valid(name)) {
        return false;
    }
    sites->member_count += at == sites->member_count;
    sites->members[at].id = id;
    vxc_site_name_copy(sites->members[at].name, name);
    return true;
}

static void append_failover(struct vxc_sites *sites, const struct vxc_failover *failover)
{
    sites->failovers =
        vxc_must_realloc(sites->failovers, sites->failover_count + 1, sizeof *failover);
    sites->failovers[sites->failover_count++] = *failover;
}

static bool load_row(struct vxc_sites *sites, struct vxc_slice key, struct vxc_slice body)
{
    struct vxc_failover failover;

    if (key.size != KEY_SIZE) {
        return false;
    }
    if (key.data[0] == SITE_TAG) {
        return set_member_site(sites, vxc_load_be64(key.data + 1), body);
    }
    if (vxc_failover_decode(body, &failover) != 0) {
        return false;
    }
    failover.epoch = vxc_load_be64(key.data + 1);
    append_failover(sites, &failover);
    return true;
}

int vxc_sites_create(struct vxc_fsm *fsm, struct vxc_error *err)
{
    static const uint8_t tags[] = {SITE_TAG, FAILOVER_TAG};
    bool valid = true;

    fsm->sites = vxc_must_calloc(1, sizeof *fsm->sites);
    for (size_t i = 0; valid && i < sizeof tags; i++) {
        const struct vxc_slice prefix = vxc_slice(&tags[i], 1);
        struct vxc_table_scan *scan =
            vxc_table_scan_open(fsm->table, VXC_DB_CLUSTER, prefix, prefix, false);
        struct vxc_slice key;
        struct vxc_slice body;

        while (valid && vxc_table_scan_next(scan, &key, &body)) {
            valid = load_row(fsm->sites, key, body);
        }
        vxc_table_scan_close(scan);
    }
    return valid ? 0 : vxc_error_set(err, VXC_ECORRUPT, "corrupt site row in database cluster");
}

void vxc_sites_free(struct vxc_fsm *fsm)
{
    if (fsm->sites != NULL) {
        vxc_free(fsm->sites->failovers);
        vxc_free(fsm->sites);
    }
}

void vxc_sites_forget_member(struct vxc_fsm *fsm, uint64_t id)
{
    struct vxc_sites *sites = fsm->sites;
    const uint32_t at = position_of(sites, id);
    struct vxc_row_key key;

    if (at < sites->member_count) {
        sites->members[at] = sites->members[--sites->member_count];
        vxc_table_del(fsm->table, VXC_DB_CLUSTER, row_key(&key, SITE_TAG, id));
    }
}

void vxc_sites_drop(struct vxc_fsm *fsm)
{
    struct vxc_sites *sites = fsm->sites;
    struct vxc_row_key key;

    while (sites->member_count > 0) {
        vxc_sites_forget_member(fsm, sites->members[0].id);
    }
    while (sites->failover_count > 0) {
        vxc_table_del(fsm->table, VXC_DB_CLUSTER,
                      row_key(&key, FAILOVER_TAG, sites->failovers[--sites->failover_count].epoch));
    }
}

static void apply_set(struct vxc_fsm *fsm, const struct vxc_command *command,
                      struct vxc_result *result)
{
    const uint64_t id = (uint64_t)command->a;
    struct vxc_member_view member;
    struct vxc_row_key key;

    if (vxc_fsm_member(fsm, id, &member) == 0 && member.is_removed) {
        vxc_result_fail(result, VXC_ENOTFOUND, "the member was removed");
        return;
    }
    if (vxc_slice_equal(command->name, vxc_slice_of_string(vxc_fsm_member_site(fsm, id)))) {
        return;
    }
    if (!set_member_site(fsm->sites, id, command->name)) {
        vxc_result_fail(result, VXC_EINVAL, "invalid site name, or too many members");
        return;
    }
    vxc_table_put(fsm->table, VXC_DB_CLUSTER, row_key(&key, SITE_TAG, id), command->name,
                  vxc_slice(NULL, 0));
    result->found = true;
}

static void record_failover(struct vxc_fsm *fsm, const struct vxc_failover *failover)
{
    struct vxc_buffer body = {0};
    struct vxc_row_key key;

    vxc_must(vxc_failover_encode(failover, &body));
    vxc_table_put(fsm->table, VXC_DB_CLUSTER, row_key(&key, FAILOVER_TAG, failover->epoch),
                  vxc_buffer_slice(&body), vxc_slice(NULL, 0));
    vxc_buffer_free(&body);
    append_failover(fsm->sites, failover);
}

static void apply_failover(struct vxc_fsm *fsm, const struct vxc_command *command,
                           struct vxc_result *result)
{
    const uint64_t epoch = vxc_term_epoch(fsm->entry.term);
    struct vxc_failover failover;
    uint64_t jump;

    if (vxc_failover_decode(command->value, &failover) != 0 || epoch <= vxc_fsm_epoch(fsm)) {
        vxc_result_fail(result, VXC_EINVAL, "a failover must be the first entry of its epoch");
        return;
    }
    /* Skip a block of tokens and ids for every epoch that has passed, because even epochs that this
     * state never saw may have issued some. */
    jump = (epoch - vxc_fsm_epoch(fsm)) * VXC_FAILOVER_TOKEN_JUMP;
    fsm->next_token += VXC_PLANTED(sites_tokens_continue) ? 0 : jump;
    fsm->next_id += jump;
    fsm->meta_dirty = true;
    failover.epoch = epoch;
    failover.index = fsm->applied_index;
    failover.term = fsm->applied_term;
    failover.first_id = fsm->next_id;
    record_failover(fsm, &failover);
    vxc_intended_topology_on_failover(fsm);
    for (uint32_t i = 0; i < failover.removed_count; i++) {
        const struct vxc_command forget = {.op = VXC_OP_MEMBER_FORGET, .a = failover.removed[i]};
        /* fails if too many members were removed; the new epoch still excludes this one */
        struct vxc_result ignored = {0};

        vxc_cluster_member_apply(fsm, &forget, &ignored);
    }
    vxc_sessions_expire_all(fsm, result);
}

void vxc_site_apply(struct vxc_fsm *fsm, const struct vxc_command *command,
                    struct vxc_result *result)
{
    if (command->op == VXC_OP_SITE_SET) {
        apply_set(fsm, command, result);
    } else {
        apply_failover(fsm, command, result);
    }
}

const char *vxc_fsm_member_site(const struct vxc_fsm *fsm, uint64_t id)
{
    const uint32_t at = position_of(fsm->sites, id);

    return at < fsm->sites->member_count ? fsm->sites->members[at].name : VXC_SITE_DEFAULT;
}

uint64_t vxc_fsm_epoch(const struct vxc_fsm *fsm)
{
    return vxc_term_epoch(fsm->applied_term);
}

const struct vxc_failover *vxc_fsm_last_failover(const struct vxc_fsm *fsm)
{
    const struct vxc_sites *sites = fsm->sites;

    return sites->failover_count == 0 ? NULL : &sites->failovers[sites->failover_count - 1];
}

const struct vxc_failover *vxc_fsm_failover_that_removed(const struct vxc_fsm *fsm, uint64_t id)
{
    for (size_t i = 0; i < fsm->sites->failover_count; i++) {
        const struct vxc_failover *failover = &fsm->sites->failovers[i];

        for (uint32_t j = 0; j < failover->removed_count; j++) {
            if (failover->removed[j] == id) {
                return failover;
            }
        }
    }
    return NULL;
}

const struct vxc_failover *vxc_fsm_failover_after_term(const struct vxc_fsm *fsm, uint64_t term)
{
    for (size_t i = 0; i < fsm->sites->failover_count; i++) {
        if (vxc_terms_share_epoch(fsm->sites->failovers[i].term, term)) {
            return &fsm->sites->failovers[i];
        }
    }
    return NULL;
}

int vxc_failover_describe(struct vxc_slice bytes, struct vxc_json *json)
{
    struct vxc_failover failover;

    if (vxc_failover_decode(bytes, &failover) != 0) {
        return VXC_ECORRUPT;
    }
    vxc_json_string(json, "site", failover.site);
    if (failover.index != 0) {
        vxc_json_u64(json, "kept_index", failover.index);
    }
    vxc_json_u64(json, "unix_ms", failover.unix_ms);
    if (failover.lag_ms != UINT64_MAX) {
        vxc_json_u64(json, "lag_ms", failover.lag_ms);
    }
    vxc_json_member_ids(json, "removed", failover.removed, failover.removed_count);
    return json->code;
}

int vxc_site_describe_row(struct vxc_slice key, struct vxc_slice body, struct vxc_json *json)
{
    if (key.size != KEY_SIZE) {
        return VXC_ECORRUPT;
    }
    if (key.data[0] == FAILOVER_TAG) {
        vxc_json_u64(json, "failover_epoch", vxc_load_be64(key.data + 1));
        return vxc_failover_describe(body, json);
    }
    vxc_json_u64(json, "site_of_member", vxc_load_be64(key.data + 1));
    vxc_json_bytes(json, "site", body);
    return json->code;
}
