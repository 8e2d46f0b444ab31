/* The commands `vxc user add` and `vxc user set`. */
#include "tools/vxc/user/user.h"

#include "base/system/clock.h"
#include "client/payload/payload.h"
#include "fsm/command.h"
#include "fsm/tenants/user.h"
#include "tools/vxc/text/text.h"
#include "tools/vxc/user/grant.h"
#include "tools/vxc/user/token.h"
#include "wire/message.h"

#include <string.h>

/* The buffers are item sequences (u32 size + bytes each) without a count. */
struct user_change {
    struct vxc_cli *cli;
    uint32_t flags; /* enum vxc_user_set_flags */
    struct vxc_buffer grants, certificates;
    struct vxc_buffer added, removed; /* --add-grant, --remove-grant */
    struct vxc_buffer before;         /* the user's grants when they were last read */
    uint64_t index;                   /* log index of the user's last change, as last read */
    bool has_token;
    struct vxc_token token;
};

/* ---- item sequences ---- */

static bool next_item(struct vxc_slice *rest, struct vxc_slice *item)
{
    return rest->size > 0 && vxc_list_next(rest, item) == 0;
}

static bool contains(const struct vxc_buffer *items, struct vxc_slice wanted)
{
    struct vxc_slice rest = vxc_buffer_slice(items), item;

    while (next_item(&rest, &item)) {
        if (vxc_slice_equal(item, wanted)) {
            return true;
        }
    }
    return false;
}

[[nodiscard]] static int put_if_absent(struct vxc_buffer *items, struct vxc_slice item)
{
    return contains(items, item) ? 0 : vxc_buffer_put_bytes(items, item);
}

/* Appends the items of `from` that are not in `except`. */
[[nodiscard]] static int put_difference(struct vxc_buffer *out, const struct vxc_buffer *from,
                                        const struct vxc_buffer *except)
{
    struct vxc_slice rest = vxc_buffer_slice(from), item;
    int rv = 0;

    while (rv == 0 && next_item(&rest, &item)) {
        rv = contains(except, item) ? 0 : put_if_absent(out, item);
    }
    return rv;
}

/* Appends the items in wire format, preceded by their count. */
[[nodiscard]] static int put_list(struct vxc_buffer *out, const struct vxc_buffer *items)
{
    struct vxc_slice rest = vxc_buffer_slice(items), item;
    uint32_t count = 0;

    while (next_item(&rest, &item)) {
        count++;
    }
    const int rv = vxc_buffer_put_u32(out, count);
    return rv != 0 || count == 0 ? rv : vxc_buffer_append(out, items->data, items->size);
}

/* Formats the grants for a message; `out` owns the text. */
static const char *grants_text(const struct vxc_buffer *grants, struct vxc_buffer *out)
{
    struct vxc_slice rest = vxc_buffer_slice(grants), item;
    struct vxc_buffer plain = {0};
    int rv = 0;

    while (rv == 0 && next_item(&rest, &item)) {
        rv = plain.size > 0 ? vxc_buffer_append(&plain, ", ", 2) : 0;
        rv = rv != 0 ? rv : vxc_grant_text(item, &plain);
    }
    rv = rv != 0 ? rv : vxc_text_escape(out, vxc_buffer_slice(&plain));
    rv = rv != 0 ? rv : vxc_buffer_put_u8(out, 0);
    vxc_buffer_free(&plain);
    return rv != 0 ? "(cannot be shown)" : grants->size == 0 ? "none" : (const char *)out->data;
}

[[nodiscard]] static int fail_on_error(const struct user_change *c, int code)
{
    return code == 0 ? 0 : vxc_cli_fail_code(c->cli, code, "");
}

/* ---- options ---- */

/* A grant that is valid but probably not what the user meant needs --yes. */
[[nodiscard]] static int check_likely_mistake(const struct vxc_cli *cli, const char *grant)
{
    const size_t size = strlen(grant);
    const char *why = NULL;

    if (strchr(grant, ',') != NULL && strchr(strchr(grant, ','), ':') != NULL) {
        why = "a comma is part of the name; repeat the option for each grant";
    } else if (size >= 2 && grant[size - 1] == '*' && grant[size - 2] != ':') {
        why = "* is a wildcard only as the whole namespace; a prefix needs none";
    } else if (size > 0 && (unsigned char)grant[size - 1] <= ' ') {
        why = "trailing white space is part of the name";
    }
    return why == NULL || vxc_cli_has(cli, VXC_OPTION_YES)
               ? 0
               : vxc_cli_fail(cli, VXC_EXIT_UNSAFE,
                              "a grant may not permit what you expect: %s\n  to grant exactly this "
                              "name, add --yes",
                              why);
}

[[nodiscard]] static int read_grant(struct user_change *c, const struct vxc_given_option *option,
                                    struct vxc_buffer *to, const struct vxc_buffer *opposite)
{
    struct vxc_buffer item = {0};
    int rv = vxc_grant_parse(option->value, &item);

    if (rv == VXC_EINVAL) {
        rv = vxc_cli_fail(c->cli, VXC_EXIT_USAGE,
                          "--%s \"%s\": expected read, write or admin of a namespace, as in "
                          "write:shop, read or write of a name prefix, as in write:shop/cart-, "
                          "monitor, or operator",
                          vxc_options[option->id].name, option->value);
    } else if (rv == 0 && opposite != NULL && contains(opposite, vxc_buffer_slice(&item))) {
        rv =
            vxc_cli_fail(c->cli, VXC_EXIT_USAGE, "\"%s\" is both added and removed", option->value);
    } else {
        rv = fail_on_error(c, rv != 0 ? rv : put_if_absent(to, vxc_buffer_slice(&item)));
        if (rv == 0 && option->id != VXC_OPTION_REMOVE_GRANT) {
            rv = check_likely_mistake(c->cli, option->value);
        }
    }
    vxc_buffer_free(&item);
    return rv;
}

[[nodiscard]] static int read_certificate(struct user_change *c, const char *name)
{
    if (!vxc_certificate_name_is_valid(vxc_slice_of_string(name))) {
        return vxc_cli_fail(c->cli, VXC_EXIT_USAGE,
                            "--certificate \"%s\": expected a DNS or URI name of the certificate: "
                            "letters, digits and -_.@:/, with an optional *. in front",
                            name);
    }
    return fail_on_error(c, put_if_absent(&c->certificates, vxc_slice_of_string(name)));
}

[[nodiscard]] static int init_token_output_file(struct user_change *c, const char *path)
{
    struct vxc_error err = {0};

    if (path[0] == '\0' || strcmp(path, "-") == 0) {
        return vxc_cli_fail(c->cli, VXC_EXIT_USAGE, "--token-out \"%s\": expected a file", path);
    }
    if (c->cli->command->run == vxc_run_user_add && !vxc_cli_has(c->cli, VXC_OPTION_TOKEN_OUT) &&
        vxc_token_inspect(path, c->cli->argv[0]) == VXC_TOKEN_OWN) {
        (void)vxc_error_set(&err, VXC_EEXISTS,
                            "refusing to overwrite %s: it may contain the token of a user with the "
                            "same name in another cluster; use --token-out to replace it",
                            path);
        return vxc_cli_fail_code(c->cli, err.code, err.text);
    }
    c->has_token = true;
    if (vxc_token_init(&c->token, c->cli->argv[0], path, &err) == 0) {
        return 0;
    }
    const int status = vxc_cli_fail_code(c->cli, err.code, err.text);
    if (!vxc_cli_has(c->cli, VXC_OPTION_TOKEN_OUT)) {
        vxc_cli_print_message(
            c->cli, "to authenticate with this file, put --token-file before the command; "
                    "to issue a token, use --token-out FILE");
    }
    return status;
}

static bool adds_or_removes_grants(const struct user_change *c)
{
    return c->added.size > 0 || c->removed.size > 0;
}

[[nodiscard]] static int read_options(struct user_change *c)
{
    const struct vxc_cli *cli = c->cli;
    const char *output = cli->value[VXC_OPTION_TOKEN_OUT];
    int rv = 0;

    if (!vxc_user_name_is_valid(vxc_slice_of_string(cli->argv[0]))) {
        return vxc_cli_fail(
            cli, VXC_EXIT_USAGE,
            "invalid user name \"%s\": expected 1 to 253 letters, digits and -_.@:/", cli->argv[0]);
    }
    for (const struct vxc_given_option *o = cli->given_options;
         rv == 0 && o < cli->given_options + cli->given_count; o++) {
        if (o->id == VXC_OPTION_GRANT) {
            rv = read_grant(c, o, &c->grants, NULL);
        } else if (o->id == VXC_OPTION_ADD_GRANT) {
            rv = read_grant(c, o, &c->added, &c->removed);
        } else if (o->id == VXC_OPTION_REMOVE_GRANT) {
            rv = read_grant(c, o, &c->removed, &c->added);
        } else if (o->id == VXC_OPTION_CERTIFICATE) {
            rv = read_certificate(c, o->value);
        }
    }
    if (rv == 0 && adds_or_removes_grants(c) && c->grants.size > 0) {
        return vxc_cli_fail(cli, VXC_EXIT_USAGE,
                            "--grant replaces all grants and cannot be combined with --add-grant "
                            "or --remove-grant");
    }
    if (rv == 0 && adds_or_removes_grants(c) && vxc_cli_has(cli, VXC_OPTION_CREATE)) {
        return vxc_cli_fail(cli, VXC_EXIT_USAGE,
                            "--create cannot be combined with --add-grant or --remove-grant; "
                            "list all grants with --grant");
    }
    return rv != 0 || output == NULL ? rv : init_token_output_file(c, output);
}

/* ---- requests: these print nothing and return VXC_E* codes ---- */

/* *info borrows from cli->last_reply. */
[[nodiscard]] static int find_user(struct vxc_cli *cli, struct vxc_msg_user_info *info)
{
    struct vxc_request request = vxc_request(VXC_CALL_USER_LIST);
    struct vxc_bytes name, record;
    struct vxc_message m;

    do {
        struct vxc_reply previous = cli->last_reply; /* holds the cursor */
        const int rv = vxc_client_call(cli->client, &request, &cli->last_reply);

        vxc_reply_free(&previous);
        if (rv != 0) {
            return rv;
        }
        while (vxc_rows_next(&cli->last_reply.rows, &name, &record)) {
            if (!vxc_slice_equal(vxc_slice_of(name), vxc_slice_of_string(cli->argv[0]))) {
                continue;
            }
            if (vxc_message_decode(VXC_KIND_USER_INFO, vxc_slice_of(record), &m) != 0) {
                return VXC_EPROTO;
            }
            *info = m.user_info;
            return 0;
        }
        request.cursor = cli->last_reply.next;
    } while (request.cursor.data != NULL);
    return VXC_ENOTFOUND;
}

[[nodiscard]] static int read_user(struct user_change *c)
{
    struct vxc_msg_user_info info;
    const int rv = find_user(c->cli, &info);

    if (rv != 0) {
        return rv;
    }
    c->index = info.changed_index;
    vxc_buffer_clear(&c->before);
    return info.grants.count == 0
               ? 0
               : vxc_buffer_append(&c->before, info.grants.raw.data, info.grants.raw.size);
}

[[nodiscard]] static int send_change(struct user_change *c)
{
    struct vxc_request request = vxc_request(VXC_CALL_USER_SET);
    struct vxc_buffer grants = {0}, certificates = {0};
    uint8_t tokens[4 + 4 + VXC_USER_HASH_SIZE];
    int rv = put_list(&grants, &c->grants);

    rv = rv != 0 ? rv : put_list(&certificates, &c->certificates);
    vxc_store_u32(tokens, 1);
    vxc_store_u32(tokens + 4, VXC_USER_HASH_SIZE);
    memcpy(tokens + 8, c->token.hash, VXC_USER_HASH_SIZE);
    request.name = vxc_text(c->cli->argv[0]);
    request.id = c->flags;
    request.key = vxc_bytes(grants.data, grants.size);
    request.value = vxc_bytes(tokens, c->has_token ? sizeof tokens : 0);
    request.expected = vxc_bytes(certificates.data, certificates.size);
    request.expected_number = adds_or_removes_grants(c) ? (int64_t)c->index : 0;
    vxc_reply_free(&c->cli->last_reply);
    rv = rv != 0 ? rv : vxc_client_call(c->cli->client, &request, &c->cli->last_reply);
    vxc_buffer_free(&grants);
    vxc_buffer_free(&certificates);
    return rv;
}

/* Applies the edit to the current grants and retries on a conflict, so that it never undoes a
 * concurrent change. */
[[nodiscard]] static int send_grant_edit(struct user_change *c)
{
    const uint64_t deadline_ms = vxc_clock_now_ms() + c->cli->timeout_ms;

    for (;;) {
        const uint64_t index = c->index;
        int rv;

        vxc_buffer_clear(&c->grants);
        rv = put_difference(&c->grants, &c->before, &c->removed);
        rv = rv != 0 ? rv : put_difference(&c->grants, &c->added, &c->removed);
        rv = rv != 0 ? rv : send_change(c);
        if (rv != VXC_ECONFLICT || vxc_clock_now_ms() >= deadline_ms) {
            return rv;
        }
        rv = read_user(c);
        if (rv != 0) {
            /* only a read timed out, so do not report an unknown outcome */
            return rv == VXC_ETIMEOUT ? VXC_ECLOSED : rv;
        }
        if (c->index == index) {
            /* the user is unchanged, so the conflict has another cause: resend to get the server's
             * message */
            return send_change(c);
        }
    }
}

/* ---- the command ---- */

[[nodiscard]] static int fail_request(const struct user_change *c, int code)
{
    const char *text = c->cli->last_reply.code == code ? c->cli->last_reply.message : NULL;

    if (code == VXC_ENOTFOUND) {
        text = "no such user (see vxc user list)";
    }
    return vxc_cli_fail_code(c->cli, code, text != NULL ? text : "");
}

[[nodiscard]] static int check_grant_edit(struct user_change *c)
{
    struct vxc_buffer missing = {0}, texts[2] = {{0}, {0}};
    int rv = fail_on_error(c, put_difference(&missing, &c->removed, &c->before));

    if (rv == 0 && missing.size > 0) {
        rv = vxc_cli_fail(c->cli, VXC_EXIT_FALSE,
                          "the user does not have %s; nothing was changed; its grants: %s",
                          grants_text(&missing, &texts[0]), grants_text(&c->before, &texts[1]));
    }
    vxc_buffer_free(&missing);
    vxc_buffer_free(&texts[0]);
    vxc_buffer_free(&texts[1]);
    return rv;
}

/* Does everything that can fail before the token file is written. */
[[nodiscard]] static int connect_and_check(struct user_change *c)
{
    struct vxc_cli *cli = c->cli;
    int rv = vxc_user_create_client(cli);

    if (rv != 0) {
        return rv;
    }
    if ((c->flags & (VXC_USER_MUST_BE_NEW | VXC_USER_KEEP_GRANTS)) != 0) {
        rv = vxc_client_connect(cli->client, NULL);
        return rv == 0 ? 0 : vxc_cli_fail_code(cli, rv, vxc_client_message(cli->client));
    }
    rv = read_user(c);
    if (adds_or_removes_grants(c)) {
        return rv != 0 ? fail_request(c, rv) : check_grant_edit(c);
    }
    if (rv == VXC_ENOTFOUND && (c->flags & VXC_USER_MUST_EXIST) == 0) {
        return 0;
    }
    /* If denied, send the change anyway, so that the audit log names the affected user. */
    return rv == 0 || rv == VXC_EDENIED ? 0 : fail_request(c, rv);
}

/* Appends the grants of `c->grants` that still cover `removed`. */
[[nodiscard]] static int put_covering_grants(const struct user_change *c, struct vxc_slice removed,
                                             struct vxc_buffer *out)
{
    struct vxc_slice rest = vxc_buffer_slice(&c->grants), item;
    int rv = 0;

    while (rv == 0 && next_item(&rest, &item)) {
        rv = vxc_grant_covers(item, removed) ? put_if_absent(out, item) : 0;
    }
    return rv;
}

[[nodiscard]] static int report_grants(const struct user_change *c)
{
    struct vxc_slice rest = vxc_buffer_slice(&c->removed), item;
    struct vxc_buffer grants = {0}, text = {0};
    int rv = adds_or_removes_grants(c) ? 0 : put_difference(&grants, &c->before, &c->grants);

    while (rv == 0 && next_item(&rest, &item)) {
        rv = put_covering_grants(c, item, &grants);
    }
    if (rv == 0 && grants.size > 0) {
        vxc_cli_print_message(
            c->cli,
            adds_or_removes_grants(c)
                ? "the removed permission is still granted by: %s"
                : "dropped grants: %s (--grant replaces all; --add-grant keeps them)",
            grants_text(&grants, &text));
    }
    vxc_buffer_free(&grants);
    vxc_buffer_free(&text);
    return fail_on_error(c, rv);
}

/* Reports whether --token-file was taken as the caller's token or as the output file. */
static void report_token(const struct user_change *c)
{
    const struct vxc_cli *cli = c->cli;
    const bool is_ambiguous = vxc_cli_explicit_option(cli, VXC_OPTION_TOKEN_FILE) != NULL &&
                              !vxc_cli_has(cli, VXC_OPTION_TOKEN_OUT) && !adds_or_removes_grants(c);

    if (is_ambiguous && !c->has_token) {
        vxc_cli_print_message(cli,
                              "--token-file authenticated the caller; no token was issued (see "
                              "--token-out)");
    } else if (is_ambiguous && (c->flags & VXC_USER_MUST_BE_NEW) == 0) {
        vxc_cli_print_message(cli, "wrote a new token to %s", cli->value[VXC_OPTION_TOKEN_OUT]);
    }
}

[[nodiscard]] static int fail_change(const struct user_change *c, int code)
{
    const bool may_be_applied = code == VXC_EUNKNOWN || code == VXC_ETIMEOUT;
    const int status = fail_request(c, code);

    if (c->has_token && may_be_applied) {
        vxc_cli_warn("the change may have been applied, so the new token is kept in %s\n  test it "
                     "with vxc --token-file FILE ping; if it is accepted, rename it to %s; "
                     "otherwise remove it and repeat the command",
                     c->token.part_path, c->token.path);
    } else if (c->has_token) {
        vxc_token_discard(&c->token);
    }
    return status;
}

[[nodiscard]] static int apply_user_change(struct user_change *c)
{
    struct vxc_error err = {0};
    int rv;

    if (c->has_token && vxc_token_write(&c->token, &err) != 0) {
        return vxc_cli_fail(c->cli, vxc_cli_exit_status(c->cli, err.code),
                            "%s; nothing was changed", err.text);
    }
    rv = adds_or_removes_grants(c) ? send_grant_edit(c) : send_change(c);
    if (rv != 0) {
        return fail_change(c, rv);
    }
    if (c->has_token && vxc_token_publish(&c->token, &err) != 0) {
        return vxc_cli_fail(c->cli, VXC_EXIT_REFUSED, "the user was changed, but %s", err.text);
    }
    report_token(c);
    return report_grants(c);
}

[[nodiscard]] static int run(struct vxc_cli *cli, uint32_t flags)
{
    struct user_change c = {.cli = cli, .flags = flags};
    int rv = read_options(&c);

    rv = rv != 0 ? rv : connect_and_check(&c);
    rv = rv != 0 ? rv : apply_user_change(&c);
    vxc_buffer_free(&c.grants);
    vxc_buffer_free(&c.certificates);
    vxc_buffer_free(&c.added);
    vxc_buffer_free(&c.removed);
    vxc_buffer_free(&c.before);
    return rv;
}

int vxc_run_user_add(struct vxc_cli *cli)
{
    return run(cli, VXC_USER_MUST_BE_NEW);
}

int vxc_run_user_set(struct vxc_cli *cli)
{
    const bool changes_grants = vxc_cli_has(cli, VXC_OPTION_GRANT) ||
                                vxc_cli_has(cli, VXC_OPTION_ADD_GRANT) ||
                                vxc_cli_has(cli, VXC_OPTION_REMOVE_GRANT);
    uint32_t flags = vxc_cli_has(cli, VXC_OPTION_CREATE) ? 0 : VXC_USER_MUST_EXIST;

    flags |= changes_grants ? 0 : VXC_USER_KEEP_GRANTS;
    flags |= vxc_cli_has(cli, VXC_OPTION_CERTIFICATE) ? 0 : VXC_USER_KEEP_CERTIFICATES;
    flags |= vxc_cli_has(cli, VXC_OPTION_REVOKE) ? 0 : VXC_USER_KEEP_TOKENS;
    return run(cli, flags);
}
