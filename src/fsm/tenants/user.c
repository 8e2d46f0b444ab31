/* Commands:
 *
 *   USER_SET     name, a = enum vxc_user_set_flags, value = three lists (user.h), b = guard: unless
 *                0, the index of the user's last change -> found = created
 *   USER_REMOVE  name -> found = it existed
 *   USER_LIST    key = cursor, b = limits -> pairs (name, row body), sorted by name
 *
 * Rows.  'u' name          index u64 of its last change | grants | tokens | certificates (`bytes`)
 *        'c' certificate   user name; if retired, a zero byte, then its last user
 *
 * From format 3 on, a certificate name is retired (kept, but unusable) when its user is removed or
 * drops it. Otherwise its certificate could become another identity with more permissions.
 */
#include "fsm/tenants/user.h"

#include "base/limits.h"
#include "fsm/inspect/describe.h"
#include "fsm/memory.h"
#include "fsm/state.h"
#include "fsm/tenants/usage.h"

enum { USER_TAG = 'u', CERTIFICATE_TAG = 'c', ITEM_HEAD_SIZE = 4 };

struct vxc_users {
    uint32_t count;
    uint64_t changes; /* applied by this process */
};

/* ---- names and grants ---- */

bool vxc_user_name_is_valid(struct vxc_slice name)
{
    for (size_t i = 0; i < name.size; i++) {
        const uint8_t c = name.data[i];
        if (!((c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
              (c != '\0' && strchr("-_.@:/", c) != NULL))) {
            return false;
        }
    }
    return name.size > 0 && name.size <= VXC_USER_NAME_SIZE_MAX;
}

static bool is_wildcard(struct vxc_slice name)
{
    return name.size > 2 && name.data[0] == '*' && name.data[1] == '.';
}

bool vxc_certificate_name_is_valid(struct vxc_slice name)
{
    return name.size <= VXC_USER_NAME_SIZE_MAX &&
           vxc_user_name_is_valid(is_wildcard(name) ? vxc_slice(name.data + 1, name.size - 1)
                                                    : name);
}

bool vxc_grant_covers_all_namespaces(const struct vxc_grant *grant)
{
    return grant->namespace_name.size == 1 && grant->namespace_name.data[0] == '*';
}

int vxc_grant_encode(const struct vxc_grant *grant, struct vxc_buffer *out)
{
    int rv = vxc_buffer_put_u8(out, (uint8_t)grant->level);

    rv = rv != 0 ? rv : vxc_buffer_put_bytes(out, grant->namespace_name);
    return rv != 0 ? rv : vxc_buffer_put_bytes(out, grant->prefix);
}

int vxc_grant_decode(struct vxc_slice item, struct vxc_grant *grant)
{
    struct vxc_reader reader = vxc_reader(item);
    const uint8_t level = vxc_reader_u8(&reader);

    grant->level = (enum vxc_level)level;
    grant->namespace_name = vxc_reader_bytes(&reader);
    grant->prefix = vxc_reader_bytes(&reader);
    if (!vxc_reader_at_end(&reader) || level < VXC_LEVEL_READ || level > VXC_LEVEL_MONITOR) {
        return VXC_EINVAL;
    }
    /* Operator and monitor grants must cover all namespaces. An admin grant cannot have a name
     * prefix, because it also covers sessions, which have no object names. */
    return (level >= VXC_LEVEL_OPERATOR && !vxc_grant_covers_all_namespaces(grant)) ||
                   (level >= VXC_LEVEL_ADMIN && grant->prefix.size > 0)
               ? VXC_EINVAL
               : 0;
}

/* ---- user lists ---- */

int vxc_user_lists_encode(const struct vxc_user_lists *lists, struct vxc_buffer *out)
{
    int rv = vxc_buffer_put_bytes(out, lists->grants);

    rv = rv != 0 ? rv : vxc_buffer_put_bytes(out, lists->tokens);
    return rv != 0 ? rv : vxc_buffer_put_bytes(out, lists->certificates);
}

static bool read_lists(struct vxc_reader *reader, struct vxc_user_lists *lists)
{
    lists->grants = vxc_reader_bytes(reader);
    lists->tokens = vxc_reader_bytes(reader);
    lists->certificates = vxc_reader_bytes(reader);
    return vxc_reader_at_end(reader);
}

static bool is_grant(struct vxc_slice item)
{
    struct vxc_grant grant;

    return vxc_grant_decode(item, &grant) == 0;
}

static bool is_hash(struct vxc_slice item)
{
    return item.size == VXC_USER_HASH_SIZE;
}

static bool is_list_of(struct vxc_slice list, uint32_t count_max,
                       bool (*is_valid_item)(struct vxc_slice))
{
    struct vxc_slice rest, item;
    uint32_t count;

    if (vxc_list_read_head(list, &count, &rest) != 0 || count > count_max) {
        return false;
    }
    for (uint32_t i = 0; i < count; i++) {
        if (vxc_list_next(&rest, &item) != 0 || !is_valid_item(item)) {
            return false;
        }
    }
    return rest.size == 0;
}

/* ---- rows ---- */

static void row_key_of(uint8_t tag, struct vxc_slice name, struct vxc_row_key *key)
{
    vxc_row_key_begin(key);
    vxc_row_key_append_u8(key, tag);
    vxc_row_key_append_user_key(key, name); /* never hashed: names are short */
}

static bool row_decode(struct vxc_slice body, struct vxc_user_view *view)
{
    struct vxc_reader reader = vxc_reader(body);

    view->index = vxc_reader_u64(&reader);
    return read_lists(&reader, &view->lists);
}

int vxc_fsm_user(struct vxc_fsm *fsm, struct vxc_slice name, struct vxc_user_view *view)
{
    struct vxc_row_key key;
    struct vxc_slice body;

    if (!vxc_user_name_is_valid(name)) {
        return VXC_ENOTFOUND;
    }
    row_key_of(USER_TAG, name, &key);
    if (vxc_table_get(fsm->table, VXC_DB_CLUSTER, vxc_row_key_slice(&key), &body) != 0) {
        return VXC_ENOTFOUND;
    }
    if (!row_decode(body, view)) {
        vxc_fsm_report_corruption(fsm, VXC_DB_CLUSTER, "malformed user");
        return VXC_ENOTFOUND;
    }
    return 0;
}

struct vxc_certificate_owner vxc_fsm_certificate_owner(struct vxc_fsm *fsm,
                                                       struct vxc_slice certificate)
{
    struct vxc_row_key key;
    struct vxc_slice body;

    if (!vxc_certificate_name_is_valid(certificate)) {
        return (struct vxc_certificate_owner){0};
    }
    row_key_of(CERTIFICATE_TAG, certificate, &key);
    if (vxc_table_get(fsm->table, VXC_DB_CLUSTER, vxc_row_key_slice(&key), &body) != 0) {
        return (struct vxc_certificate_owner){0};
    }
    return body.size > 0 && body.data[0] == 0
               ? (struct vxc_certificate_owner){vxc_slice(body.data + 1, body.size - 1), true}
               : (struct vxc_certificate_owner){body, false};
}

/* ---- creation and teardown ---- */

int vxc_users_create(struct vxc_fsm *fsm, struct vxc_error *err)
{
    static const uint8_t tag = USER_TAG;
    struct vxc_slice prefix = vxc_slice(&tag, 1);
    struct vxc_table_scan *scan;
    struct vxc_slice key, body;
    int rv = 0;

    fsm->users = vxc_must_calloc(1, sizeof *fsm->users);
    scan = vxc_table_scan_open(fsm->table, VXC_DB_CLUSTER, prefix, prefix, false);
    while (rv == 0 && vxc_table_scan_next(scan, &key, &body)) {
        struct vxc_user_view view;
        fsm->users->count++;
        rv = row_decode(body, &view) ? 0 : VXC_ECORRUPT;
    }
    vxc_table_scan_close(scan);
    return rv == 0 ? 0 : vxc_error_set(err, rv, "corrupt user row in database cluster");
}

void vxc_users_free(struct vxc_fsm *fsm)
{
    vxc_free(fsm->users);
    fsm->users = NULL;
}

bool vxc_fsm_has_users(const struct vxc_fsm *fsm)
{
    return fsm->users->count > 0;
}

int vxc_store_has_users(struct vxc_store *store, bool *has_users, struct vxc_error *err)
{
    static const uint8_t tag = USER_TAG;
    const struct vxc_slice prefix = vxc_slice(&tag, 1);
    struct vxc_store_cursor *cursor;
    struct vxc_slice key, body;
    int rv = vxc_store_cursor_open(store, VXC_DB_CLUSTER, prefix, prefix, &cursor, err);

    if (rv != 0) {
        return rv;
    }
    rv = vxc_store_cursor_next(cursor, &key, &body, err);
    vxc_store_cursor_close(cursor);
    *has_users = rv == 0;
    return rv == VXC_ENOTFOUND ? 0 : rv;
}

uint64_t vxc_fsm_user_change_count(const struct vxc_fsm *fsm)
{
    return fsm->users->changes;
}

/* ---- changes ---- */

/* Concatenates both lists, keeping the newest VXC_USER_TOKENS_MAX tokens. */
static void merge_tokens(struct vxc_slice newer, struct vxc_slice older, struct vxc_buffer *out)
{
    const struct vxc_slice lists[] = {newer, older};
    uint32_t kept = 0;

    vxc_must(vxc_buffer_put_u32(out, 0));
    for (int i = 0; i < 2; i++) {
        struct vxc_slice rest, item;
        uint32_t count;

        vxc_must(vxc_list_read_head(lists[i], &count, &rest)); /* both are validated */
        for (; count > 0 && kept < VXC_USER_TOKENS_MAX; count--, kept++) {
            vxc_must(vxc_list_next(&rest, &item));
            vxc_must(vxc_buffer_put_bytes(out, item));
        }
    }
    vxc_store_u32(out->data, kept);
}

/* Whether another user owns any of these certificate names. */
static bool is_owned_by_other(struct vxc_fsm *fsm, struct vxc_slice name,
                              struct vxc_slice certificates)
{
    struct vxc_slice rest, item;
    uint32_t count;

    vxc_must(vxc_list_read_head(certificates, &count, &rest));
    for (; count > 0; count--) {
        struct vxc_certificate_owner owner;

        vxc_must(vxc_list_next(&rest, &item));
        owner = vxc_fsm_certificate_owner(fsm, item);
        if (owner.user.size > 0 && !owner.is_retired && !vxc_slice_equal(owner.user, name)) {
            return true;
        }
    }
    return false;
}

/* An empty owner.user deletes the row. */
static void set_owner(struct vxc_fsm *fsm, struct vxc_slice certificate,
                      struct vxc_certificate_owner owner)
{
    static const uint8_t retired = 0;
    struct vxc_row_key key;

    row_key_of(CERTIFICATE_TAG, certificate, &key);
    if (owner.user.size > 0) {
        vxc_table_put(fsm->table, VXC_DB_CLUSTER, vxc_row_key_slice(&key),
                      vxc_slice(&retired, owner.is_retired), owner.user);
    } else {
        vxc_table_del(fsm->table, VXC_DB_CLUSTER, vxc_row_key_slice(&key));
    }
}

/* `certificates` must not point into a row, because writes invalidate row slices. */
static void assign_certificates(struct vxc_fsm *fsm, struct vxc_slice certificates,
                                struct vxc_certificate_owner owner)
{
    struct vxc_slice rest, item;
    uint32_t count;

    vxc_must(vxc_list_read_head(certificates, &count, &rest));
    for (; count > 0; count--) {
        vxc_must(vxc_list_next(&rest, &item));
        set_owner(fsm, item, owner);
    }
}

/* The owner to record for a name that `user` gives up. */
static struct vxc_certificate_owner owner_for_released_certificate(const struct vxc_fsm *fsm,
                                                                   struct vxc_slice user)
{
    return fsm->format < VXC_FORMAT_ACCESS || vxc_user_name_denotes_revocation(user)
               ? (struct vxc_certificate_owner){0}
               : (struct vxc_certificate_owner){user, true};
}

/* Retires or deletes the certificate names of a stored user. */
static void release_certificates(struct vxc_fsm *fsm, struct vxc_slice name,
                                 const struct vxc_user_view *user)
{
    struct vxc_slice copy = vxc_must_copy(user->lists.certificates);

    assign_certificates(fsm, copy, owner_for_released_certificate(fsm, name));
    vxc_slice_free(&copy);
}

static bool is_empty(struct vxc_slice list)
{
    return is_list_of(list, 0, is_hash);
}

bool vxc_user_name_denotes_revocation(struct vxc_slice name)
{
    return vxc_slice_has_prefix(name, vxc_slice_of_string(VXC_USER_REVOKED_PREFIX));
}

static bool is_revoked_public_key_name(struct vxc_slice name)
{
    return vxc_slice_has_prefix(name, vxc_slice_of_string(VXC_USER_KEY_PREFIX));
}

/* Reads the lists of a USER_SET. Returns why they are invalid, or NULL. */
static const char *read_and_validate_lists(const struct vxc_command *command,
                                           struct vxc_user_lists *lists)
{
    struct vxc_reader reader = vxc_reader(command->value);

    if (!vxc_user_name_is_valid(command->name)) {
        return "a user name must be 1 to 253 characters: letters, digits and -_.@:/";
    }
    if (!read_lists(&reader, lists)) {
        return "malformed user: expected lists of grants, tokens and certificate names";
    }
    if (!is_list_of(lists->grants, UINT32_MAX, is_grant)) {
        return "invalid grant: expected read, write or admin on a namespace, read or write on a "
               "name prefix, monitor, or operator";
    }
    if (!is_list_of(lists->tokens, VXC_USER_TOKENS_MAX, is_hash)) {
        return "a user can have at most 4 tokens, each given as a SHA-256 hash";
    }
    if (!is_list_of(lists->certificates, UINT32_MAX, vxc_certificate_name_is_valid)) {
        return "a certificate name must be 1 to 253 characters (letters, digits and -_.@:/) and "
               "may start with \"*.\"";
    }
    if (vxc_user_name_denotes_revocation(command->name) &&
        !(is_empty(lists->grants) && is_empty(lists->tokens) &&
          is_list_of(lists->certificates, 1, is_revoked_public_key_name))) {
        return "a revoked certificate cannot have grants, tokens or certificate names";
    }
    return NULL;
}

[[nodiscard]] static int check_lists(const struct vxc_fsm *fsm, const struct vxc_command *command,
                                     struct vxc_user_lists *lists, struct vxc_result *result)
{
    const char *text = read_and_validate_lists(command, lists);

    if (text == NULL && fsm->format < VXC_FORMAT_ACCESS &&
        vxc_user_set_needs_format_3(command, lists)) {
        text = VXC_TEXT_OLD_FORMAT;
    }
    if (text != NULL) {
        vxc_result_fail(result, VXC_EINVAL, text);
    }
    return result->code;
}

/* Whether the update is allowed; `size` is that of the new row. If not, *result is the error. */
static bool check_update(struct vxc_fsm *fsm, const struct vxc_command *command, bool exists,
                         const struct vxc_user_lists *wanted, size_t size,
                         struct vxc_result *result)
{
    if (exists && (command->a & VXC_USER_MUST_BE_NEW) != 0) {
        vxc_result_fail(result, VXC_EEXISTS, "a user with this name already exists");
    } else if (!exists && (command->a & VXC_USER_MUST_EXIST) != 0) {
        vxc_result_fail(result, VXC_ENOTFOUND, "user not found");
    } else if (!exists && fsm->users->count >= VXC_USERS_MAX) {
        vxc_result_fail(result, VXC_ELIMIT,
                        "the limit of 10000 users is reached; remove a user first");
    } else if (size > VXC_USER_SIZE_MAX) {
        vxc_result_fail(result, VXC_ETOOBIG,
                        "the grants and certificate names of the user exceed the limit of 4 KiB");
    } else if (is_owned_by_other(fsm, command->name, wanted->certificates)) {
        vxc_result_fail(result, VXC_ECONFLICT,
                        "this certificate name already belongs to another user");
    }
    return result->code == 0;
}

static void apply_set(struct vxc_fsm *fsm, const struct vxc_command *command,
                      struct vxc_result *result)
{
    struct vxc_buffer tokens = {0};
    struct vxc_buffer body = {0};
    struct vxc_user_view old = {0};
    struct vxc_user_lists wanted;
    struct vxc_row_key key;
    bool exists;

    if (check_lists(fsm, command, &wanted, result) != 0) {
        return;
    }
    exists = vxc_fsm_user(fsm, command->name, &old) == 0;
    if (command->b != 0 && command->b != old.index) {
        vxc_result_fail(result, VXC_ECONFLICT, "the user was changed concurrently; retry");
        return;
    }
    if ((command->a & VXC_USER_KEEP_GRANTS) != 0) {
        wanted.grants = old.lists.grants;
    }
    if ((command->a & VXC_USER_KEEP_CERTIFICATES) != 0) {
        wanted.certificates = old.lists.certificates;
    }
    if ((command->a & VXC_USER_KEEP_TOKENS) != 0) {
        merge_tokens(wanted.tokens, old.lists.tokens, &tokens);
        wanted.tokens = vxc_buffer_slice(&tokens);
    }
    vxc_must(vxc_buffer_put_u64(&body, fsm->index));
    vxc_must(vxc_user_lists_encode(&wanted, &body));
    if (check_update(fsm, command, exists, &wanted, body.size, result)) {
        struct vxc_user_view view;
        struct vxc_certificate_owner own;

        (void)row_decode(vxc_buffer_slice(&body), &view); /* the view borrows only from `body` */
        release_certificates(fsm, command->name, &old);
        own = vxc_fsm_certificate_owner(fsm, command->name);
        if (own.is_retired && (!exists || vxc_slice_equal(own.user, command->name))) {
            set_owner(fsm, command->name, (struct vxc_certificate_owner){0});
        }
        assign_certificates(fsm, view.lists.certificates,
                            (struct vxc_certificate_owner){command->name, false});
        row_key_of(USER_TAG, command->name, &key);
        vxc_table_put(fsm->table, VXC_DB_CLUSTER, vxc_row_key_slice(&key), vxc_buffer_slice(&body),
                      vxc_slice(NULL, 0));
        fsm->users->count += exists ? 0 : 1;
        fsm->users->changes++;
        result->found = !exists;
    }
    vxc_buffer_free(&tokens);
    vxc_buffer_free(&body);
}

static void apply_remove(struct vxc_fsm *fsm, const struct vxc_command *command,
                         struct vxc_result *result)
{
    struct vxc_user_view old;
    struct vxc_row_key key;

    if (vxc_fsm_user(fsm, command->name, &old) != 0) {
        return;
    }
    release_certificates(fsm, command->name, &old);
    if (vxc_fsm_certificate_owner(fsm, command->name).user.size == 0) {
        set_owner(fsm, command->name, owner_for_released_certificate(fsm, command->name));
    }
    row_key_of(USER_TAG, command->name, &key);
    vxc_table_del(fsm->table, VXC_DB_CLUSTER, vxc_row_key_slice(&key));
    vxc_limits_drop_user(fsm, command->name);
    fsm->users->count--;
    fsm->users->changes++;
    result->found = true;
}

void vxc_user_apply(struct vxc_fsm *fsm, const struct vxc_command *command,
                    struct vxc_result *result)
{
    if (command->op == VXC_OP_USER_SET) {
        apply_set(fsm, command, result);
    } else {
        apply_remove(fsm, command, result);
    }
}

/* ---- inspection ---- */

static bool read_row(struct vxc_fsm *fsm, struct vxc_slice key, struct vxc_slice body,
                     struct vxc_buffer *work, struct vxc_page_row *row)
{
    struct vxc_user_view view;

    (void)fsm, (void)work;
    *row = (struct vxc_page_row){vxc_slice(key.data + 1, key.size - 1), body, true};
    return row_decode(body, &view);
}

void vxc_user_query(struct vxc_fsm *fsm, const struct vxc_command *query, struct vxc_result *result)
{
    struct vxc_page_source source = {
        .db = VXC_DB_CLUSTER, .corruption_text = "malformed user", .read = read_row};

    vxc_row_key_begin(&source.prefix);
    vxc_row_key_append_u8(&source.prefix, USER_TAG);
    vxc_page_read_rows(fsm, &source, query->key, query->b, NULL, result);
}

static void describe_grants(struct vxc_slice list, struct vxc_json *json)
{
    static const char *const levels[] = {
#define X(NAME, number, text) [number] = (text),
        VXC_LEVEL_MAP(X)
#undef X
    };
    struct vxc_slice rest, item;
    uint32_t count = 0;

    vxc_json_array_open(json, "grants");
    if (vxc_list_read_head(list, &count, &rest) != 0) {
        count = 0;
    }
    for (; count > 0; count--) {
        struct vxc_grant grant;

        if (vxc_list_next(&rest, &item) != 0 || vxc_grant_decode(item, &grant) != 0) {
            break;
        }
        vxc_json_item_open(json);
        vxc_json_string(json, "level", levels[grant.level]);
        vxc_json_bytes(json, "namespace", grant.namespace_name);
        if (grant.prefix.size > 0) {
            vxc_json_bytes(json, "prefix", grant.prefix);
        }
        vxc_json_item_close(json);
    }
    vxc_json_array_close(json);
}

static void describe_lists(const struct vxc_user_lists *lists, struct vxc_json *json)
{
    struct vxc_slice rest, item;
    uint32_t count = 0;

    describe_grants(lists->grants, json);
    if (vxc_list_read_head(lists->tokens, &count, &rest) != 0) {
        count = 0;
    }
    vxc_json_u64(json, "tokens", count);
    vxc_json_array_open(json, "certificates");
    if (vxc_list_read_head(lists->certificates, &count, &rest) != 0) {
        count = 0;
    }
    for (; count > 0 && vxc_list_next(&rest, &item) == 0; count--) {
        vxc_json_item_open(json);
        vxc_json_bytes(json, "name", item);
        vxc_json_item_close(json);
    }
    vxc_json_array_close(json);
}

int vxc_user_describe_row(struct vxc_slice key, struct vxc_slice body, struct vxc_json *json)
{
    struct vxc_user_view view;

    if (key.data[0] == CERTIFICATE_TAG) {
        return VXC_ENOTFOUND; /* the user's row shows these names */
    }
    if (key.data[0] != USER_TAG || !row_decode(body, &view)) {
        return VXC_ECORRUPT;
    }
    vxc_json_bytes(json, "user", vxc_slice(key.data + 1, key.size - 1));
    vxc_json_u64(json, "index", view.index);
    describe_lists(&view.lists, json);
    return json->code;
}

void vxc_user_describe_set(const struct vxc_command *command, struct vxc_json *json)
{
    struct vxc_reader reader = vxc_reader(command->value);
    struct vxc_user_lists lists;

    vxc_json_string(json, "op", vxc_op_name(command->op));
    vxc_json_bytes(json, "user", command->name);
    vxc_json_i64(json, "flags", command->a);
    if (read_lists(&reader, &lists)) {
        describe_lists(&lists, json);
    }
}
