/* vxc user: the command table, and the commands that list and remove users. */
#include "tools/vxc/user/user.h"

#include "client/payload/payload.h"
#include "tools/vxc/user/grant.h"
#include "wire/message.h"

#include <string.h>

#define GENERIC_CLIENT "client.vxc.internal"

/* ---- remove ---- */

/* The generic client certificate may write in every namespace until it is added as a user. */
[[nodiscard]] static int report_generic_cert_access(struct vxc_cli *cli, int status)
{
    if (status == VXC_EXIT_DONE) {
        vxc_cli_print_message(
            cli, "the certificate " GENERIC_CLIENT " is now denied and does not regain "
                 "write access; clients that also send a token keep that user's grants");
    } else {
        vxc_cli_warn(
            "no such user; unless this user existed earlier, the certificate " GENERIC_CLIENT
            " can write to every namespace; to prevent that, run vxc user add " GENERIC_CLIENT
            ", or start the nodes with --require-auth");
    }
    return status;
}

static int run_remove(struct vxc_cli *cli)
{
    const int status = vxc_cli_run_single_request(cli);

    return status <= VXC_EXIT_FALSE && strcmp(cli->argv[0], GENERIC_CLIENT) == 0
               ? report_generic_cert_access(cli, status)
               : status;
}

/* ---- list ---- */

/* Joins the items with commas, for one column. */
[[nodiscard]] static int join(struct vxc_list list,
                              int (*put)(struct vxc_slice item, struct vxc_buffer *out),
                              struct vxc_buffer *out)
{
    struct vxc_slice item;
    int rv = 0;

    vxc_buffer_clear(out);
    while (rv == 0 && vxc_list_next_item(&list, &item)) {
        rv = out->size > 0 ? vxc_buffer_put_u8(out, ',') : 0;
        rv = rv != 0 ? rv : put(item, out);
    }
    return rv;
}

static int put_name(struct vxc_slice item, struct vxc_buffer *out)
{
    return vxc_buffer_append(out, item.data, item.size);
}

static void on_user(struct vxc_cli *cli, struct vxc_bytes name, struct vxc_bytes record)
{
    struct vxc_buffer text = {0};
    struct vxc_message m;

    vxc_out_bytes(&cli->out, vxc_slice_of(name));
    if (vxc_message_decode(VXC_KIND_USER_INFO, vxc_slice_of(record), &m) == 0) {
        (void)join(m.user_info.grants, vxc_grant_text, &text); /* truncated if out of memory */
        vxc_out_bytes(&cli->out, vxc_buffer_slice(&text));
        vxc_out_u64(&cli->out, m.user_info.tokens);
        (void)join(m.user_info.certificates, put_name, &text); /* truncated if out of memory */
        vxc_out_bytes(&cli->out, vxc_buffer_slice(&text));
    }
    vxc_out_end_row(&cli->out);
    vxc_buffer_free(&text);
}

static int run_list(struct vxc_cli *cli)
{
    static const char *const columns[] = {"name", "grants", "tokens", "certificates", NULL};
    struct vxc_request request = vxc_request(VXC_CALL_USER_LIST);
    int rv;

    vxc_out_begin(&cli->out, columns);
    rv = vxc_cli_for_each_row(cli, &request, on_user);
    if (rv == 0 || cli->out.rows > 0) {
        vxc_out_end(&cli->out);
    }
    return rv;
}

const struct vxc_cli_command vxc_user_commands[] = {
    {.name = "list",
     .arguments = "",
     .help = "list the users and their grants",
     .details = "Also prints the number of valid tokens and the certificate names of each user.",
     .example = "vxc user list",
     .run = run_list},
    {.name = "add",
     .arguments = "NAME",
     .help = "create a user",
     .details = "Exits 4 if the user exists.\n"
                "A GRANT is read:NAMESPACE, write:NAMESPACE, admin:NAMESPACE, "
                "read:NAMESPACE/PREFIX, write:NAMESPACE/PREFIX, monitor or operator.",
     .example = "vxc user add shop-app --grant write:shop --token-out shop-app.token\n"
                "vxc user add dashboard --grant monitor --certificate dashboard.example.com",
     .args_min = 1,
     .args_max = 1,
     .options = VXC_OPTION_BIT(GRANT) | VXC_OPTION_BIT(CERTIFICATE) | VXC_OPTION_BIT(TOKEN_OUT),
     .run = vxc_run_user_add},
    {.name = "set",
     .arguments = "NAME",
     .help = "change a user's grants or credentials",
     .details = "Changes only what the options specify. The four newest tokens of a user are "
                "valid. Exits 1 if the user does not exist, unless --create is given.\n"
                "A GRANT is read:NAMESPACE, write:NAMESPACE, admin:NAMESPACE, "
                "read:NAMESPACE/PREFIX, write:NAMESPACE/PREFIX, monitor or operator.",
     .example = "vxc user set shop-app --add-grant read:stock\n"
                "vxc user set shop-app --token-out shop-app.token --revoke",
     .option_help = VXC_OPTION_HELP(
         {VXC_OPTION_GRANT, "replace all grants, and report those that were dropped; repeatable"},
         {VXC_OPTION_CERTIFICATE, "replace the DNS and URI names that identify the user's "
                                  "certificates; *.NAME matches literally; repeatable"}),
     .args_min = 1,
     .args_max = 1,
     .options = VXC_OPTION_BIT(GRANT) | VXC_OPTION_BIT(ADD_GRANT) | VXC_OPTION_BIT(REMOVE_GRANT) |
                VXC_OPTION_BIT(CERTIFICATE) | VXC_OPTION_BIT(TOKEN_OUT) | VXC_OPTION_BIT(REVOKE) |
                VXC_OPTION_BIT(CREATE),
     .run = vxc_run_user_set},
    {.name = "remove",
     .arguments = "NAME",
     .help = "remove a user and close its connections",
     .details = "Exits 1 if the user does not exist.",
     .example = "vxc user remove shop-app --yes",
     .args_min = 1,
     .args_max = 1,
     .operation = VXC_CALL_USER_REMOVE,
     .fields = "n",
     .show = VXC_SHOW_CHANGED,
     .destructive = true,
     .run = run_remove},
    {0},
};
