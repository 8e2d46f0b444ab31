/* The identities and addresses of cluster members, which the Raft configuration cannot hold.
 *
 *   MEMBER_SET     a = id, b = incarnation (0 = unknown), name = address, value = life u64;
 *                  omitted fields are unchanged -> found = something changed
 *   MEMBER_FORGET  a = id -> found = newly removed
 *
 * Three rules prevent a node from assuming a member's identity: a removed id is never reused
 * (VXC_EEXISTS), the incarnation is set once (VXC_ECONFLICT: a different disk), and `life`, which
 * identifies a run, never decreases (VXC_ECONFLICT: an old disk copy or a delayed announcement). An
 * address may change at any time. An id can be removed before it is announced.
 *
 * All members are kept in memory, sorted by id; changes are written through.
 *
 * Rows.  'm' id(8)   incarnation u64 | life u64 | flags u8 (1 removed) | address (the rest)
 */
#include "base/limits.h"
#include "fsm/inspect/describe.h"
#include "fsm/memory.h"
#include "fsm/state.h"

enum { TAG = 'm', KEY_SIZE = 1 + 8, SYNC_TAG = 's', FLAG_REMOVED = 1, INITIAL_CAPACITY = 16 };

struct cluster_member {
    uint64_t id;
    uint64_t incarnation;
    uint64_t life;
    bool is_removed;
    struct vxc_slice address; /* owned; empty if removed */
};

struct vxc_cluster_members {
    struct cluster_member *members; /* sorted by id */
    size_t count;
    size_t capacity;
    size_t removed_count;
};

/* ---- rows ---- */

static void row_key_of(uint64_t id, struct vxc_row_key *key)
{
    vxc_row_key_begin(key);
    vxc_row_key_append_u8(key, TAG);
    vxc_row_key_append_u64(key, id);
}

static void row_put(struct vxc_fsm *fsm, const struct cluster_member *member)
{
    uint8_t head[8 + 8 + 1];
    struct vxc_row_key key;

    row_key_of(member->id, &key);
    vxc_store_u64(head, member->incarnation);
    vxc_store_u64(head + 8, member->life);
    head[16] = member->is_removed ? FLAG_REMOVED : 0;
    vxc_table_put(fsm->table, VXC_DB_CLUSTER, vxc_row_key_slice(&key), vxc_slice(head, sizeof head),
                  member->address);
}

/* The address borrows from body. VXC_ECORRUPT. */
[[nodiscard]] static int row_decode(struct vxc_slice key, struct vxc_slice body,
                                    struct cluster_member *member)
{
    struct vxc_reader reader = vxc_reader(body);
    uint8_t flags;

    if (key.size != KEY_SIZE || key.data[0] != TAG) {
        return VXC_ECORRUPT;
    }
    member->id = vxc_load_be64(key.data + 1);
    member->incarnation = vxc_reader_u64(&reader);
    member->life = vxc_reader_u64(&reader);
    flags = vxc_reader_u8(&reader);
    member->is_removed = flags == FLAG_REMOVED;
    member->address = vxc_reader_raw(&reader, vxc_reader_left(&reader));
    return vxc_reader_ok(&reader) && flags <= FLAG_REMOVED &&
                   member->address.size <= VXC_MEMBER_ADDRESS_SIZE_MAX
               ? 0
               : VXC_ECORRUPT;
}

/* ---- in-memory members ---- */

/* Position of the first member with an id >= `id`. */
static size_t position_of(const struct vxc_cluster_members *set, uint64_t id)
{
    size_t low = 0;
    size_t high = set->count;

    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (set->members[middle].id < id) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

static struct cluster_member *find(const struct vxc_cluster_members *set, uint64_t id)
{
    size_t position = position_of(set, id);

    return position < set->count && set->members[position].id == id ? &set->members[position]
                                                                    : NULL;
}

/* Takes ownership of the member's address. */
static struct cluster_member *insert(struct vxc_cluster_members *set,
                                     const struct cluster_member *member)
{
    size_t position = position_of(set, member->id);

    if (set->count == set->capacity) {
        set->capacity = set->capacity == 0 ? INITIAL_CAPACITY : set->capacity * 2;
        set->members = vxc_must_realloc(set->members, set->capacity, sizeof *set->members);
    }
    memmove(&set->members[position + 1], &set->members[position],
            (set->count - position) * sizeof *set->members);
    set->members[position] = *member;
    set->count++;
    set->removed_count += member->is_removed ? 1 : 0;
    return &set->members[position];
}

static void set_address(struct cluster_member *member, struct vxc_slice address)
{
    struct vxc_slice old = member->address;

    member->address = vxc_must_copy(address);
    vxc_slice_free(&old);
}

/* ---- creation and teardown ---- */

int vxc_cluster_members_create(struct vxc_fsm *fsm, struct vxc_error *err)
{
    static const uint8_t tag = TAG;
    struct vxc_slice prefix = vxc_slice(&tag, 1);
    struct vxc_table_scan *scan;
    struct vxc_slice key, body;
    int rv = 0;

    fsm->cluster_members = vxc_must_calloc(1, sizeof *fsm->cluster_members);
    scan = vxc_table_scan_open(fsm->table, VXC_DB_CLUSTER, prefix, prefix, false);
    while (rv == 0 && vxc_table_scan_next(scan, &key, &body)) {
        struct cluster_member member;

        rv = row_decode(key, body, &member);
        if (rv == 0) {
            member.address = vxc_must_copy(member.address);
            (void)insert(fsm->cluster_members, &member);
        }
    }
    vxc_table_scan_close(scan);
    return rv == 0 ? 0 : vxc_error_set(err, rv, "corrupt member row in database cluster");
}

void vxc_cluster_members_free(struct vxc_fsm *fsm)
{
    struct vxc_cluster_members *set = fsm->cluster_members;

    if (set == NULL) {
        return;
    }
    for (size_t i = 0; i < set->count; i++) {
        vxc_slice_free(&set->members[i].address);
    }
    vxc_free(set->members);
    vxc_free(set);
    fsm->cluster_members = NULL;
}

void vxc_cluster_members_drop(struct vxc_fsm *fsm)
{
    struct vxc_cluster_members *set = fsm->cluster_members;
    struct vxc_row_key key;

    for (size_t i = 0; i < set->count; i++) {
        row_key_of(set->members[i].id, &key);
        vxc_table_del(fsm->table, VXC_DB_CLUSTER, vxc_row_key_slice(&key));
        vxc_slice_free(&set->members[i].address);
    }
    set->count = 0;
    set->removed_count = 0;
    vxc_sites_drop(fsm);
}

/* ---- changes ---- */

static bool id_is_valid(const struct vxc_command *command, struct vxc_result *result)
{
    if (command->a >= 1 && command->a <= UINT32_MAX) {
        return true;
    }
    vxc_result_fail(result, VXC_EINVAL, "a member id must be a number from 1 to 4294967295");
    return false;
}

/* Returns `before` (may be NULL) updated with the fields of a MEMBER_SET. */
static struct cluster_member updated_member(const struct vxc_command *command,
                                            const struct cluster_member *before)
{
    struct cluster_member wanted = {.id = (uint64_t)command->a};

    if (before != NULL) {
        wanted = *before;
    }
    if (command->b != 0) {
        wanted.incarnation = command->b;
    }
    if (command->value.size == 8) {
        wanted.life = vxc_load_u64(command->value.data);
    }
    if (command->name.data != NULL) {
        wanted.address = command->name;
    }
    return wanted;
}

/* Whether the update is allowed. If not, *result is the error. */
static bool check_update(const struct vxc_cluster_members *set, const struct cluster_member *before,
                         const struct cluster_member *wanted, struct vxc_result *result)
{
    if (before == NULL) {
        if (set->count - set->removed_count >= VXC_MEMBERS_MAX) {
            vxc_result_fail(result, VXC_ELIMIT, "the cluster has too many members");
        }
    } else if (before->is_removed) {
        vxc_result_fail(
            result, VXC_EEXISTS,
            "this id belonged to a removed member and cannot be reused: choose a new node id");
    } else if (before->incarnation != 0 && wanted->incarnation != before->incarnation) {
        vxc_result_fail(
            result, VXC_ECONFLICT,
            "this id belongs to a member with a different data directory: choose a new node id");
    } else if (wanted->life < before->life) {
        vxc_result_fail(result, VXC_ECONFLICT,
                        "outdated announcement: the member has restarted since it was sent");
    }
    return result->code == 0;
}

static void apply_set(struct vxc_fsm *fsm, const struct vxc_command *command,
                      struct vxc_result *result)
{
    struct vxc_cluster_members *set = fsm->cluster_members;
    struct cluster_member *member = find(set, (uint64_t)command->a);
    struct cluster_member wanted = updated_member(command, member);

    if (command->name.size > VXC_MEMBER_ADDRESS_SIZE_MAX ||
        (command->value.size != 0 && command->value.size != 8)) {
        vxc_result_fail(
            result, VXC_EINVAL,
            "invalid member: the address must be at most 299 bytes and the run id 8 bytes");
        return;
    }
    if (!check_update(set, member, &wanted, result)) {
        return;
    }
    if (member == NULL) {
        struct cluster_member added = wanted;

        added.address = vxc_must_copy(wanted.address);
        row_put(fsm, insert(set, &added));
        result->found = true;
        return;
    }
    result->found = wanted.incarnation != member->incarnation || wanted.life != member->life ||
                    !vxc_slice_equal(wanted.address, member->address);
    if (result->found) {
        member->incarnation = wanted.incarnation;
        member->life = wanted.life;
        set_address(member, wanted.address);
        row_put(fsm, member);
    }
}

static void apply_forget(struct vxc_fsm *fsm, const struct vxc_command *command,
                         struct vxc_result *result)
{
    struct vxc_cluster_members *set = fsm->cluster_members;
    struct cluster_member *member = find(set, (uint64_t)command->a);

    if (member != NULL && member->is_removed) {
        return;
    }
    if (set->removed_count >= VXC_MEMBERS_FORGOTTEN_MAX) {
        vxc_result_fail(result, VXC_ELIMIT,
                        "too many members have been removed: restore a snapshot as a new cluster");
        return;
    }
    if (member == NULL) {
        const struct cluster_member unknown = {.id = (uint64_t)command->a,
                                               .is_removed = true,
                                               .address = vxc_must_copy(vxc_slice(NULL, 0))};
        member = insert(set, &unknown);
    } else {
        member->is_removed = true;
        set->removed_count++;
        set_address(member, vxc_slice(NULL, 0));
    }
    row_put(fsm, member);
    vxc_sites_forget_member(fsm, member->id);
    result->found = true;
}

void vxc_cluster_member_apply(struct vxc_fsm *fsm, const struct vxc_command *command,
                              struct vxc_result *result)
{
    if (!id_is_valid(command, result)) {
        return;
    }
    if (command->op == VXC_OP_MEMBER_SET) {
        apply_set(fsm, command, result);
    } else {
        apply_forget(fsm, command, result);
    }
}

/* ---- inspection ---- */

static struct vxc_member_view view_of(const struct cluster_member *member)
{
    return (struct vxc_member_view){.id = member->id,
                                    .incarnation = member->incarnation,
                                    .life = member->life,
                                    .is_removed = member->is_removed,
                                    .address = member->address};
}

int vxc_fsm_member(struct vxc_fsm *fsm, uint64_t id, struct vxc_member_view *view)
{
    const struct cluster_member *member = find(fsm->cluster_members, id);

    if (member == NULL) {
        return VXC_ENOTFOUND;
    }
    *view = view_of(member);
    return 0;
}

void vxc_fsm_each_member(struct vxc_fsm *fsm,
                         void (*each)(void *data, const struct vxc_member_view *), void *data)
{
    const struct vxc_cluster_members *set = fsm->cluster_members;

    for (size_t i = 0; i < set->count; i++) {
        const struct vxc_member_view view = view_of(&set->members[i]);
        each(data, &view);
    }
}

[[nodiscard]] static int describe_state_sync_row(struct vxc_slice key, struct vxc_slice body,
                                                 struct vxc_json *json)
{
    if (key.size != KEY_SIZE || body.size != 8 + 8) {
        return VXC_ECORRUPT;
    }
    vxc_json_u64(json, "state_sync", vxc_load_u64(body.data));
    vxc_json_u64(json, "order", vxc_load_be64(key.data + 1));
    vxc_json_u64(json, "index", vxc_load_u64(body.data + 8));
    return json->code;
}

/* Incarnations are printed in hex, because many JSON parsers lose digits of large numbers. */
int vxc_cluster_describe_row(struct vxc_slice key, struct vxc_slice body, struct vxc_json *json)
{
    struct cluster_member member;
    uint8_t incarnation[8];

    if (key.size > 0 && key.data[0] == SYNC_TAG) {
        return describe_state_sync_row(key, body, json);
    }
    if (key.size > 0 && key.data[0] == 'l') {
        return vxc_limit_describe_row(body, json);
    }
    if (key.size > 0 && key.data[0] == 'v') {
        return VXC_ENOTFOUND; /* internal record of a transient object that became empty */
    }
    if (key.size > 0 && key.data[0] == 'r') {
        return vxc_mark_describe_row(key, body, json);
    }
    if (key.size > 0 && (key.data[0] == 't' || key.data[0] == 'f')) {
        return vxc_site_describe_row(key, body, json);
    }
    if (key.size == 1 && (key.data[0] == 'd' || key.data[0] == 'x' || key.data[0] == 'y')) {
        return VXC_ENOTFOUND; /* positions of the deadline sweep and the expiry horizons */
    }
    if (key.size > 0 && key.data[0] != TAG) {
        return vxc_user_describe_row(key, body, json);
    }
    if (row_decode(key, body, &member) != 0) {
        return VXC_ECORRUPT;
    }
    vxc_store_be64(incarnation, member.incarnation);
    vxc_json_u64(json, "member", member.id);
    vxc_json_bytes(json, "address", member.address);
    vxc_json_hex(json, "incarnation", vxc_slice(incarnation, sizeof incarnation));
    vxc_json_u64(json, "life", member.life);
    vxc_json_bool(json, "gone", member.is_removed);
    return json->code;
}
