/* vxc cert: creates and shows TLS certificates offline, and revokes them in a cluster. */
#include "base/system/clock.h"
#include "fsm/tenants/user.h"
#include "tls/authority.h"
#include "tools/vxc/cli.h"
#include "tools/vxc/kubernetes/provision.h"

#include <stdlib.h>
#include <string.h>
#include <time.h>

[[nodiscard]] static int parse_days(const struct vxc_cli *cli, unsigned *days)
{
    uint64_t count;
    const int rv = vxc_cli_parse_count(cli, VXC_OPTION_DAYS, 1, VXC_TLS_DAYS_MAX,
                                       VXC_TLS_DAYS_DEFAULT, &count);

    *days = (unsigned)count;
    return rv;
}

[[nodiscard]] static int fail(const struct vxc_cli *cli, int code, const struct vxc_error *err)
{
    return vxc_cli_fail(cli, vxc_cli_exit_status(cli, code), "%s", err->text);
}

static int run_init(struct vxc_cli *cli)
{
    const char *dir = cli->argv[0];
    struct vxc_error err = {0};
    unsigned days;
    int rv = parse_days(cli, &days);

    if (rv != 0) {
        return rv;
    }
    rv = vxc_tls_authority_create(dir, days, &err);
    if (rv != 0) {
        return fail(cli, rv, &err);
    }
    vxc_cli_print_message(
        cli,
        "created %s/node for the nodes (vxcd --tls), and %s/admin and %s/client for "
        "clients (vxc --tls)",
        dir, dir, dir);
    vxc_cli_print_message(cli, "clients with a token need only %s/trust, which holds no key", dir);
    vxc_cli_print_message(
        cli,
        "%s/ca/ca.key is the CA's private key: keep it safe; it is needed only to issue "
        "certificates",
        dir);
    return VXC_EXIT_DONE;
}

static int run_issue(struct vxc_cli *cli)
{
    struct vxc_tls_issue_request issue = {.wants_new_key = vxc_cli_has(cli, VXC_OPTION_NEW_KEY)};
    struct vxc_error err = {0};
    int rv = parse_days(cli, &issue.days);

    if (rv != 0) {
        return rv;
    }
    rv = vxc_tls_authority_issue(cli->argv[0], cli->argv[1], &issue, &err);
    if (rv != 0) {
        return fail(cli, rv, &err);
    }
    if (issue.key_was_reused) {
        vxc_cli_print_message(
            cli, "renewed the certificate with the same key; if that key is compromised or "
                 "revoked, run this command again with --new-key");
    } else if (issue.key_was_refused) {
        vxc_cli_print_message(
            cli, "generated a new key because the previous one is revoked: deploy tls.key "
                 "together with tls.crt");
    } else if (issue.replaced[0] != '\0') {
        vxc_cli_print_message(
            cli,
            "deploy tls.key together with tls.crt; the previous key stays valid until you "
            "revoke it: vxc cert refuse %s",
            issue.replaced);
    }
    if (issue.authority_was_added) {
        vxc_cli_print_message(cli, "appended the issuing CA to ca.crt, which did not contain it");
    }
    return VXC_EXIT_DONE;
}

static void show_time(struct vxc_cli *cli, int64_t time_s)
{
    char text[VXC_UTC_TEXT_SIZE];

    vxc_utc_text(time_s, text);
    vxc_out_text(&cli->out, text);
}

static void show_certificate(void *data, const struct vxc_tls_certificate *cert)
{
    struct vxc_cli *cli = data;
    const int64_t now_s = (int64_t)time(NULL);
    char until[VXC_UTC_TEXT_SIZE];

    vxc_out_text(&cli->out, cert->file);
    vxc_out_text(&cli->out, cert->names);
    vxc_out_text(&cli->out, cert->issuer);
    show_time(cli, cert->from_s);
    show_time(cli, cert->until_s);
    vxc_out_text(&cli->out, cert->fingerprint);
    vxc_out_end_row(&cli->out);
    if (cert->until_s <= now_s) {
        vxc_cli_print_message(cli, "%s: the certificate %s has expired", cert->file, cert->names);
    } else if (cert->from_s > now_s) {
        vxc_cli_print_message(cli, "%s: the certificate %s is not yet valid", cert->file,
                              cert->names);
    } else if (cert->limits_chain) {
        vxc_utc_text(cert->until_s, until);
        vxc_cli_print_message(
            cli, "%s: the certificate chain is valid only until the CA %s expires, at %s",
            cert->file, cert->names, until);
    }
}

static int run_show(struct vxc_cli *cli)
{
    static const char *const columns[] = {"file",  "names",       "issuer", "from",
                                          "until", "fingerprint", NULL};
    struct vxc_error err = {0};
    int rv;

    vxc_out_begin(&cli->out, columns);
    rv = vxc_tls_describe_certificates(cli->argv[0], cli, show_certificate, &err);
    if (rv != 0) {
        return fail(cli, rv, &err);
    }
    vxc_out_end(&cli->out);
    return VXC_EXIT_DONE;
}

/* ---- vxc cert refuse: revoking a certificate ---- */

/* The leaf certificate comes first in its file, before its issuers. */
static void keep_first_certificate(void *data, const struct vxc_tls_certificate *cert)
{
    struct vxc_tls_certificate *first = data;

    if (first->file == NULL) {
        *first = *cert;
    }
}

static bool certificate_has_name(const struct vxc_tls_certificate *cert, const char *name)
{
    char all[sizeof cert->names + 2];
    char word[sizeof cert->names + 2];

    (void)snprintf(all, sizeof all, " %s ", cert->names);
    (void)snprintf(word, sizeof word, " %s ", name);
    return strcasestr(all, word) != NULL;
}

/* A renewal keeps the key, so revoking the previous certificate would lock its owner out. */
[[nodiscard]] static int confirm_revocation(struct vxc_cli *cli,
                                            const struct vxc_tls_certificate *cert)
{
    static const char risk[] =
        "this command authenticates with the same key, and would lock itself out; switch to a new "
        "key first (vxc cert issue --new-key)";
    const char *own_dir = getenv("VERTX_CLUSTER_CLIENT_TLS"); /* --tls also sets this */
    const char *node_name = getenv("VERTX_CLUSTER_TLS_NAME");
    struct vxc_tls_certificate own = {.file = NULL};
    char question[256];

    if (certificate_has_name(cert, VXC_TLS_NODE_NAME) ||
        (node_name != NULL && certificate_has_name(cert, node_name))) {
        vxc_cli_warn("this is a node certificate: clients still trust it, and nodes can no longer "
                     "query each other with its key; to revoke it fully, replace the CA");
    }
    if (certificate_has_name(cert, "client.vxc.internal")) {
        vxc_cli_warn(
            "applications that share this certificate are rejected even with a valid token");
    }
    if (vxc_cli_has(cli, VXC_OPTION_YES) || own_dir == NULL ||
        vxc_tls_describe_certificates(own_dir, &own, keep_first_certificate, NULL) != 0 ||
        strcmp(own.key, cert->key) != 0) {
        return 0;
    }
    (void)snprintf(question, sizeof question, "%s. Revoke it anyway?", risk);
    return vxc_cli_can_prompt() ? vxc_cli_prompt(cli, question)
                                : vxc_cli_fail(cli, VXC_EXIT_UNSAFE, "%s, or add --yes", risk);
}

/* Revokes a certificate by creating the special user `name`, and its key by listing `key` among
 * that user's certificate names. If another entry has revoked the key, sets *without_key and
 * revokes only the certificate. */
[[nodiscard]] static int send_revocation(struct vxc_cli *cli, const char *name, const char *key,
                                         bool *without_key)
{
    struct vxc_request request = vxc_request(VXC_CALL_USER_SET);
    char key_name[sizeof VXC_USER_KEY_PREFIX + VXC_TLS_FINGERPRINT_TEXT_SIZE];
    struct vxc_buffer list = {0};
    struct vxc_reply reply = {0};
    int rv = vxc_cli_ensure_client(cli);

    if (rv != 0) {
        return rv;
    }
    (void)snprintf(key_name, sizeof key_name, "%s%s", VXC_USER_KEY_PREFIX, key);
    if (vxc_buffer_put_u32(&list, 1) != 0 ||
        vxc_buffer_put_bytes(&list, vxc_slice_of_string(key_name)) != 0) {
        vxc_buffer_free(&list);
        return vxc_cli_fail_code(cli, VXC_ENOMEM, "");
    }
    request.name = vxc_text(name);
    request.expected = vxc_bytes(list.data, list.size);
    rv = vxc_client_call(cli->client, &request, &reply);
    *without_key = rv == VXC_ECONFLICT;
    rv = rv == 0 || *without_key ? 0 : vxc_cli_fail_code(cli, rv, reply.message);
    vxc_reply_free(&reply);
    vxc_buffer_free(&list);
    if (*without_key) {
        request.expected = vxc_bytes(NULL, 0);
        rv = vxc_cli_call(cli, &request, &reply);
    }
    return rv;
}

static void record_revoked_key(struct vxc_cli *cli, const char *key)
{
    struct vxc_error err = {0};
    const int rv = vxc_tls_authority_record_refused_key(cli->argv[0], key, &err);

    if (rv != 0 && rv != VXC_ENOTFOUND) {
        vxc_cli_warn("cannot record the revoked key: %s", err.text);
    }
    if (rv != 0) {
        vxc_cli_print_message(
            cli,
            "issue the replacement certificate with a new key: vxc cert issue DIR NAME --new-key");
    }
}

static int run_refuse_certificate(struct vxc_cli *cli)
{
    char name[sizeof VXC_USER_REVOKED_PREFIX + VXC_TLS_FINGERPRINT_TEXT_SIZE];
    struct vxc_tls_certificate first = {.file = NULL};
    struct vxc_error err = {0};
    bool without_key = false;
    int rv = vxc_tls_describe_certificates(cli->argv[0], &first, keep_first_certificate, &err);

    if (rv != 0) {
        return fail(cli, rv, &err);
    }
    if (first.is_authority || strcmp(first.file, "ca.crt") == 0) {
        return vxc_cli_fail(
            cli, VXC_EXIT_USAGE,
            "%s: cannot revoke a CA certificate; remove it from ca.crt on every node instead",
            cli->argv[0]);
    }
    (void)snprintf(name, sizeof name, "%s%s", VXC_USER_REVOKED_PREFIX, first.fingerprint);
    rv = confirm_revocation(cli, &first);
    rv = rv != 0 ? rv : send_revocation(cli, name, first.key, &without_key);
    if (rv != 0) {
        return rv;
    }
    record_revoked_key(cli, first.key);
    if (without_key) {
        vxc_cli_print_message(
            cli, "the certificate's key is already revoked by another entry in vxc user list: %s%s",
            VXC_USER_KEY_PREFIX, first.key);
    }
    vxc_cli_print_message(
        cli, "revoked the certificate %s%s; to undo this, run: vxc user remove %s", first.names,
        without_key ? "" : " and all other certificates for its key", name);
    return VXC_EXIT_DONE;
}

const struct vxc_cli_command vxc_cert_commands[] = {
    {.name = "init",
     .arguments = "DIR",
     .help = "create a private CA and certificates",
     .details = "Creates the CA in DIR/ca, and the directories DIR/node, DIR/admin and DIR/client "
                "for use with --tls. Exits 4 if one of them exists and is not empty.",
     .example = "vxc cert init certs",
     .args_min = 1,
     .args_max = 1,
     .options = VXC_OPTION_BIT(DAYS),
     .is_offline = true,
     .run = run_init},
    {.name = "issue",
     .arguments = "DIR NAME",
     .help = "issue or renew a certificate",
     .details = "Writes a certificate for NAME to DIR/NAME, signed by the CA in DIR/ca. A renewal "
                "keeps the private key, unless --new-key is given or the key was revoked.",
     .example = "vxc cert issue certs shop-app\n"
                "vxc cert issue certs node --new-key",
     .args_min = 2,
     .args_max = 2,
     .options = VXC_OPTION_BIT(DAYS) | VXC_OPTION_BIT(NEW_KEY),
     .is_offline = true,
     .run = run_issue},
    {.name = "show",
     .arguments = "DIR|FILE",
     .help = "print the details of certificates",
     .details = "Prints the names, issuer, validity period and SHA-256 fingerprint of each "
                "certificate. Warns if one is not currently valid, or if its CA expires first.",
     .example = "vxc cert show certs/node",
     .args_min = 1,
     .args_max = 1,
     .is_offline = true,
     .run = run_show},
    {.name = "refuse",
     .arguments = "FILE",
     .help = "revoke a client certificate on all nodes",
     .details =
         "Also revokes every other certificate for the same key, and closes their connections. "
         "Asks for confirmation if this command itself authenticates with that key.",
     .example = "vxc cert refuse certs/shop-app/tls.crt",
     .args_min = 1,
     .args_max = 1,
     .run = run_refuse_certificate},
    {.name = "provision",
     .arguments = "DIR PLAN",
     .help = "create the Helm chart's Kubernetes Secrets",
     .details =
         "The Helm chart runs this command in a Job. It creates the missing Secrets of the "
         "JSON text PLAN, and reissues a certificate only if its CA or name has changed. DIR "
         "has the service account's token and ca.crt. KUBERNETES_SERVICE_HOST and "
         "KUBERNETES_SERVICE_PORT name the API server.",
     .example = "vxc cert provision /var/run/secrets/kubernetes.io/serviceaccount \"$PLAN\"",
     .args_min = 2,
     .args_max = 2,
     .is_offline = true,
     .run = vxc_provision_run},
    {0},
};
