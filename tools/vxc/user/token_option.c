/* Decides what --token-file means for `user add` and `user set`.
 *
 * Existing scripts use it to name the output file; for all other commands it is the caller's token.
 * Unless an option of the newer syntax is present, the file and the position decide:
 *
 *   the file                 before the command    after the command
 *   absent, or NAME's token  caller*, else output  output
 *   another user's token     caller                caller*, else output
 *   anything else            caller                output
 *
 *   * for a change of grants or certificates without --revoke
 *
 * An output is checked like --token-out, so no combination overwrites anything of value.
 */
#include "tools/vxc/user/user.h"

#include "tools/vxc/connection/credentials.h"
#include "tools/vxc/user/token.h"

/* The position of the last --token-file before `end` in cli->given_options; -1 = none. */
static int find_token_file_before(const struct vxc_cli *cli, int end)
{
    int at = end - 1;

    while (at >= 0 && cli->given_options[at].id != VXC_OPTION_TOKEN_FILE) {
        at--;
    }
    return at;
}

static bool changes_access_without_revoke(const struct vxc_cli *cli)
{
    return cli->command->run == vxc_run_user_set && !vxc_cli_has(cli, VXC_OPTION_REVOKE) &&
           (vxc_cli_has(cli, VXC_OPTION_GRANT) || vxc_cli_has(cli, VXC_OPTION_CERTIFICATE));
}

static bool token_file_names_output(const struct vxc_cli *cli,
                                    const struct vxc_given_option *option)
{
    const bool newer = vxc_cli_has(cli, VXC_OPTION_TOKEN_OUT) ||
                       vxc_cli_has(cli, VXC_OPTION_ADD_GRANT) ||
                       vxc_cli_has(cli, VXC_OPTION_REMOVE_GRANT);

    if (newer || option->origin == VXC_ORIGIN_SHELL || option->value[0] == '\0') {
        return false;
    }
    switch (vxc_token_inspect(option->value, cli->argv[0])) {
    case VXC_TOKEN_ABSENT:
    case VXC_TOKEN_OWN:
        return option->origin == VXC_ORIGIN_AFTER_COMMAND || !changes_access_without_revoke(cli);
    case VXC_TOKEN_FOREIGN:
        return option->origin == VXC_ORIGIN_AFTER_COMMAND && !changes_access_without_revoke(cli);
    default:
        return option->origin == VXC_ORIGIN_AFTER_COMMAND;
    }
}

void vxc_user_resolve_token_options(struct vxc_cli *cli)
{
    const int last = find_token_file_before(cli, cli->given_count);

    if (last >= 0 && token_file_names_output(cli, &cli->given_options[last])) {
        const int earlier = find_token_file_before(cli, last);

        cli->value[VXC_OPTION_TOKEN_OUT] = cli->given_options[last].value;
        cli->value[VXC_OPTION_TOKEN_FILE] = earlier >= 0 ? cli->given_options[earlier].value : NULL;
    }
}

/* Whether the output file must also authenticate the command, so that an operator can rotate their
 * only token by naming it once. */
static bool output_is_also_credential(struct vxc_cli *cli)
{
    const char *output = cli->value[VXC_OPTION_TOKEN_OUT];
    struct vxc_request request = vxc_request(VXC_CALL_USER_LIST);

    request.limit_rows = 1;
    return output != NULL && !vxc_cli_has(cli, VXC_OPTION_TOKEN_OUT) &&
           vxc_credentials_token_file() == NULL &&
           vxc_token_inspect(output, cli->argv[0]) == VXC_TOKEN_OWN &&
           vxc_client_call(cli->client, &request, NULL) == VXC_EDENIED;
}

int vxc_user_create_client(struct vxc_cli *cli)
{
    int rv = vxc_cli_ensure_client(cli);

    if (rv != 0 || !output_is_also_credential(cli)) {
        return rv;
    }
    vxc_cli_release_client(cli);
    cli->value[VXC_OPTION_TOKEN_FILE] = cli->value[VXC_OPTION_TOKEN_OUT];
    rv = vxc_credentials_export(cli);
    return rv != 0 ? rv : vxc_cli_ensure_client(cli);
}
