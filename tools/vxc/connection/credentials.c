#include "tools/vxc/connection/credentials.h"

#include "client/auth/token_file.h"
#include "node/access.h"
#include "node/config/inspect.h"

#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

#define TLS_VARIABLE   "VERTX_CLUSTER_CLIENT_TLS"
#define TOKEN_VARIABLE "VERTX_CLUSTER_TOKEN_FILE"

static const struct {
    enum vxc_option_id id;
    const char *env_variable;
} settings[] = {
    {VXC_OPTION_TLS, TLS_VARIABLE},
    {VXC_OPTION_TLS_NAME, "VERTX_CLUSTER_TLS_NAME"},
    {VXC_OPTION_TOKEN_FILE, TOKEN_VARIABLE},
};

enum { SETTINGS_COUNT = sizeof settings / sizeof settings[0] };

static const char *env_variable(const char *name)
{
    const char *text = getenv(name);

    return text == NULL || text[0] == '\0' ? NULL : text;
}

int vxc_credentials_export(const struct vxc_cli *cli)
{
    for (size_t i = 0; i < SETTINGS_COUNT; i++) {
        const char *value = cli->value[settings[i].id];

        if (value != NULL && setenv(settings[i].env_variable, value, 1) != 0) {
            return vxc_cli_fail(cli, VXC_EXIT_REFUSED, "--%s: %s", vxc_options[settings[i].id].name,
                                strerror(errno));
        }
    }
    return 0;
}

const char *vxc_credentials_token_file(void)
{
    return env_variable(TOKEN_VARIABLE);
}

int vxc_credentials_use_local_token(const struct vxc_cli *cli, const char *data)
{
    char path[PATH_MAX + sizeof "/" VXC_LOCAL_TOKEN_FILE];

    (void)snprintf(path, sizeof path, "%s/" VXC_LOCAL_TOKEN_FILE, data);
    if (env_variable(TOKEN_VARIABLE) != NULL || env_variable(TLS_VARIABLE) != NULL ||
        access(path, R_OK) != 0 || setenv(TOKEN_VARIABLE, path, 1) == 0) {
        return 0;
    }
    return vxc_cli_fail(cli, VXC_EXIT_REFUSED, "%s: %s", path, strerror(errno));
}

/* ---- unusable files ---- */

/* `lead` is the message prefix. */
[[nodiscard]] static int fail_credential_file(const struct vxc_cli *cli, int status,
                                              const char *lead, enum vxc_option_id id,
                                              const char *name, const char *text)
{
    const bool is_option = cli->value[id] != NULL;

    return vxc_cli_fail(cli, status, "%s%s%s: %s", lead, is_option ? "--" : "",
                        is_option ? vxc_options[id].name : name, text);
}

/* Copies the token to a memfd, because a pipe can be read only once but a command may open many
 * connections. Child processes can read the copy too. */
[[nodiscard]] static int copy_token_to_memfd(const struct vxc_cli *cli,
                                             const struct vxc_token_file *token)
{
    const int fd = memfd_create("vxc-token", MFD_CLOEXEC);
    char path[64];

    (void)snprintf(path, sizeof path, "/proc/%ld/fd/%d", (long)getpid(), fd);
    if (fd < 0 || write(fd, token->text, token->size) != (ssize_t)token->size ||
        setenv(TOKEN_VARIABLE, path, 1) != 0) {
        return vxc_cli_fail(cli, VXC_EXIT_REFUSED, "cannot store the token read from a pipe: %s",
                            strerror(errno));
    }
    return 0;
}

int vxc_credentials_check(const struct vxc_cli *cli)
{
    const char *option = cli->value[VXC_OPTION_TOKEN_FILE];
    const char *file = vxc_credentials_token_file();
    struct vxc_token_file token;
    struct vxc_error err = {0};
    int rv;

    if (vxc_config_check_vxc_variables(&err) != 0) {
        return vxc_cli_fail(cli, VXC_EXIT_USAGE, "%s", err.text);
    }
    if (option != NULL && option[0] == '\0') { /* probably an unset shell variable */
        return vxc_cli_fail(cli, VXC_EXIT_USAGE, "--token-file \"\": expected a file");
    }
    if (file == NULL) {
        return 0;
    }
    if (vxc_token_file_read(file, &token, &err) != 0) {
        const bool is_readable = access(file, R_OK) == 0;

        return fail_credential_file(cli, is_readable ? VXC_EXIT_REFUSED : VXC_EXIT_UNREACHABLE,
                                    is_readable ? "invalid token: " : "", VXC_OPTION_TOKEN_FILE,
                                    TOKEN_VARIABLE, err.text);
    }
    rv = token.from_pipe ? copy_token_to_memfd(cli, &token) : 0;
    vxc_token_file_wipe(&token);
    return rv;
}

int vxc_credentials_fail_client(const struct vxc_cli *cli, int code)
{
    static const char prefix[] = TLS_VARIABLE ": ";
    const char *text = vxc_client_message(NULL);

    if (strncmp(text, prefix, sizeof prefix - 1) == 0) {
        return fail_credential_file(cli, VXC_EXIT_USAGE, "", VXC_OPTION_TLS, TLS_VARIABLE,
                                    text + sizeof prefix - 1);
    }
    return vxc_cli_fail_code(cli, code, text);
}

/* ---- denied access ---- */

const char *vxc_credentials_advice(const struct vxc_cli *cli, enum vxc_failure_cause cause)
{
    if (cause == VXC_FAILURE_OPERATOR) {
        return "use the --token-file or --tls of an operator";
    }
    if (cause != VXC_FAILURE_NAMESPACE) {
        return vxc_credentials_token_file() != NULL
                   ? "the token comes from --token-file, " TOKEN_VARIABLE " or the context"
                   : "authenticate with --token-file FILE, or with a client certificate (--tls "
                     "DIR) from a CA in the node's ca.crt";
    }
    if (cli->value[VXC_OPTION_NAMESPACE] == NULL) {
        return "select a namespace with -n (see vxc namespace list), or another user with "
               "--token-file";
    }
    return "an operator can grant the permission: vxc user set USER --add-grant LEVEL:NAMESPACE";
}

/* ---- options without effect ---- */

static bool is_offline(const struct vxc_cli *cli)
{
    return cli->command->is_offline || vxc_cli_has(cli, VXC_OPTION_SNAPSHOT) ||
           (vxc_cli_has(cli, VXC_OPTION_DATA) && !cli->command->connects_with_data);
}

int vxc_credentials_reject_unused(const struct vxc_cli *cli)
{
    const char *tls = cli->value[VXC_OPTION_TLS];

    for (size_t i = 0; is_offline(cli) && i < SETTINGS_COUNT; i++) {
        if (vxc_cli_explicit_option(cli, settings[i].id) != NULL) {
            return vxc_cli_fail(cli, VXC_EXIT_USAGE,
                                "--%s has no effect: this command connects to no cluster; omit "
                                "the option",
                                vxc_options[settings[i].id].name);
        }
    }
    if (tls != NULL && tls[0] == '\0') { /* probably an unset shell variable */
        return vxc_cli_fail(cli, VXC_EXIT_USAGE, "--tls \"\": expected a directory");
    }
    if (cli->value[VXC_OPTION_TLS_NAME] != NULL && env_variable(TLS_VARIABLE) == NULL &&
        !is_offline(cli)) {
        return vxc_cli_fail(cli, VXC_EXIT_USAGE,
                            "--tls-name has no effect: add --tls DIR to encrypt the connection");
    }
    return 0;
}
