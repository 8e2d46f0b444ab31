/* The verdicts of tests/lib/certificate_cases.py, which the Java client has to reach too. */
#include "folder.h"
#include "pair.h"

#include "tls/external.h"

#include <openssl/ssl.h>
#include <spawn.h>
#include <sys/wait.h>
#include <time.h>

static char root[192];

struct row {
    char kind[32], id[96], name[64], verdict[16], mention[64];
};

static int generate(void **state)
{
    char python[] = "python3", script[] = GENERATOR;
    char *const words[] = {python, script, root, NULL};
    int status;
    pid_t pid;

    (void)state;
    test_directory(root, sizeof root, "tls");
    return posix_spawnp(&pid, python, NULL, NULL, words, environ) != 0 ||
           waitpid(pid, &status, 0) != pid || status != 0;
}

static int clean(void **state)
{
    (void)state;
    folder_remove(root);
    return 0;
}

static int open_side(const struct row *row, enum vxc_tls_side side,
                     struct vxc_tls_context **context, struct vxc_error *err)
{
    char path[512];

    (void)snprintf(path, sizeof path, "%s/%s/%s", root, row->id,
                   side == VXC_TLS_SERVER ? "node" : "client");
    return vxc_tls_context_create(path, side, context, err);
}

static struct vxc_tls_context *must_open(const struct row *row, enum vxc_tls_side side)
{
    struct vxc_tls_context *context = NULL;
    struct vxc_error err = {0};

    if (open_side(row, side, &context, &err) != 0) {
        fail_msg("%s: %s", row->id, err.text);
    }
    return context;
}

static void expect(const struct row *row, const char *verdict, const char *why)
{
    if (strcmp(verdict, row->verdict) != 0) {
        fail_msg("%s: %s instead of %s: %s", row->id, verdict, row->verdict, why);
    }
    if (strcmp(row->mention, "-") != 0 && strstr(why, row->mention) == NULL) {
        fail_msg("%s: %s is not named in: %s", row->id, row->mention, why);
    }
}

static struct pair connect_to(const struct row *row, const struct vxc_tls_context *server,
                              const char *name)
{
    struct vxc_tls_context *client = must_open(row, VXC_TLS_CLIENT);
    struct pair p = {0};

    assert_int_equal(vxc_tls_stream_create(client, name, &p.client, NULL), 0);
    assert_int_equal(vxc_tls_stream_create(server, NULL, &p.server, NULL), 0);
    vxc_tls_context_free(client);
    shake(&p);
    return p;
}

static void run_server(const struct row *row)
{
    struct vxc_tls_context *server = NULL;
    struct vxc_error err = {0};
    struct pair p;

    if (open_side(row, VXC_TLS_SERVER, &server, &err) != 0) {
        expect(row, "unusable", err.text);
        return;
    }
    p = connect_to(row, server, row->name);
    expect(row, p.client_says == 0 ? "accept" : "reject",
           vxc_tls_stream_certificate_error(p.client));
    free_pair(&p);
    vxc_tls_context_free(server);
}

/* As the admin port does it, where another library moves the bytes. */
static void verify_externally(const struct row *row, const struct vxc_tls_context *server,
                              struct vxc_tls_peer_certificate *shown)
{
    struct vxc_tls_context *client = must_open(row, VXC_TLS_CLIENT);
    SSL *ssl = vxc_tls_external_create_ssl(server);
    struct pair p = {0};
    uint8_t bytes[16384];
    int size;

    assert_int_equal(vxc_tls_stream_create(client, VXC_TLS_NODE_NAME, &p.client, NULL), 0);
    SSL_set_bio(ssl, BIO_new(BIO_s_mem()), BIO_new(BIO_s_mem()));
    for (unsigned i = 0; i < VXC_TLS_HANDSHAKE_STEPS_MAX && !SSL_is_init_finished(ssl); i++) {
        (void)pair_step(p.client, &p.down, &p.up);
        assert_int_equal(BIO_write(SSL_get_rbio(ssl), p.up.data, (int)p.up.size), p.up.size);
        vxc_buffer_clear(&p.up);
        (void)SSL_accept(ssl);
        while ((size = BIO_read(SSL_get_wbio(ssl), bytes, sizeof bytes)) > 0) {
            assert_int_equal(vxc_buffer_append(&p.down, bytes, (size_t)size), 0);
        }
    }
    assert_true(SSL_is_init_finished(ssl));
    assert_true(vxc_tls_external_verify_client(server, ssl, shown));
    SSL_free(ssl);
    free_pair(&p);
    vxc_tls_context_free(client);
}

static void run_client(const struct row *row)
{
    struct vxc_tls_context *server = must_open(row, VXC_TLS_SERVER);
    struct pair p = connect_to(row, server, VXC_TLS_NODE_NAME);
    const char *problem = vxc_tls_stream_certificate_error(p.server);
    struct vxc_tls_peer_certificate shown = {.key = ""};
    char key[VXC_TLS_FINGERPRINT_TEXT_SIZE];
    char names[256];

    assert_int_equal(p.server_says, 0);
    vxc_tls_stream_peer_names(p.server, names, sizeof names);
    expect(row, problem[0] == '\0' && strcmp(names, row->name) == 0 ? "accept" : "reject", problem);
    verify_externally(row, server, &shown);
    expect(row,
           shown.problem[0] == '\0' && strcmp(shown.names, row->name) == 0 ? "accept" : "reject",
           shown.problem);
    assert_true(vxc_tls_stream_key_fingerprint(p.server, key));
    assert_string_equal(shown.key, key);
    free_pair(&p);
    vxc_tls_context_free(server);
}

static void install_next(const struct row *row, const char *side)
{
    static const char *const names[] = {"ca.crt", "tls.crt", "tls.key"};

    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        char from[512], to[512];

        (void)snprintf(from, sizeof from, "%s/%s/next/%s", root, row->id, names[i]);
        (void)snprintf(to, sizeof to, "%s/%s/%s/%s", root, row->id, side, names[i]);
        assert_int_equal(access(from, F_OK) == 0 ? rename(from, to) : unlink(to), 0);
    }
}

static void run_reload(const struct row *row)
{
    const bool is_node = strcmp(row->kind, "reload-node") == 0;
    struct vxc_tls_context *current = must_open(row, is_node ? VXC_TLS_SERVER : VXC_TLS_CLIENT);
    struct vxc_tls_context *next = NULL;
    struct vxc_error err = {0};
    int rv;

    assert_int_equal(vxc_tls_context_reload(current, &next, &err), 0);
    assert_null(next);
    install_next(row, is_node ? "node" : "client");
    rv = vxc_tls_context_reload(current, &next, &err);
    expect(row, rv == 0 ? "accept" : "reject", err.text);
    assert_true((rv == 0) == (next != NULL));
    assert_true(rv == 0 || strstr(err.text, row->id) != NULL); /* it names the file */
    if (rv != 0 && !is_node) { /* a denied client tries any issuer, but nothing invalid */
        vxc_tls_context_note_server_denial(current);
        assert_true((vxc_tls_context_reload(current, &next, NULL) == 0) ==
                    (strstr(err.text, "the chain is incomplete") != NULL));
    }
    vxc_tls_context_free(next);
    vxc_tls_context_free(current);
}

static void run_all(const char *kind, void (*run)(const struct row *row))
{
    char path[256];
    struct row row;
    int count = 0;
    FILE *table;

    (void)snprintf(path, sizeof path, "%s/cases.tsv", root);
    table = fopen(path, "re");
    assert_non_null(table);
    while (fscanf(table, "%31s %95s %63s %15s %63s", row.kind, row.id, row.name, row.verdict,
                  row.mention) == 5) {
        if (strcmp(row.kind, kind) == 0) {
            run(&row);
            count++;
        }
    }
    assert_true(feof(table));
    assert_int_equal(fclose(table), 0);
    assert_true(count > 0);
}

static void a_client_accepts_or_rejects_node_certificates_as_the_shared_cases_specify(void **state)
{
    (void)state;
    run_all("server", run_server);
}

static void a_node_accepts_or_rejects_client_certificates_as_the_shared_cases_specify(void **state)
{
    (void)state;
    run_all("client", run_client);
}

static void a_node_reloads_only_valid_files(void **state)
{
    (void)state;
    run_all("reload-node", run_reload);
}

static void a_client_reloads_only_valid_files(void **state)
{
    (void)state;
    run_all("reload-client", run_reload);
}

static void the_reported_expiry_date_ignores_cas_outside_the_nodes_own_chain(void **state)
{
    static const struct {
        struct row row;
        const char *name, *file;
        bool is_expired;
    } cases[] = {
        {{.id = "server-expired"}, VXC_TLS_NODE_NAME, "tls.crt", true},
        {{.id = "server-expired-intermediate"}, "expired-intermediate", "tls.crt", true},
        {{.id = "client-unrelated-expired-authority"}, NULL, NULL, false},
        {{.id = "client-expired-root"}, NULL, NULL, false},
    };

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct vxc_tls_context *context = must_open(&cases[i].row, VXC_TLS_SERVER);
        const struct vxc_tls_expiry *expiry = vxc_tls_context_expiry(context);

        assert_true((expiry->until_s < (int64_t)time(NULL)) == cases[i].is_expired);
        if (cases[i].is_expired) {
            assert_string_equal(expiry->name, cases[i].name);
            assert_string_equal(expiry->file, cases[i].file);
        }
        vxc_tls_context_free(context);
    }
}

/* The node of the case dials a node that trusts the root. */
static void a_peer_node_certificate_may_be_expired_but_must_pass_all_other_checks(void **state)
{
    static const struct {
        const char *id;
        bool is_node;
    } cases[] = {
        {"server-plain", true},
        {"server-wildcard", true},
        {"server-expired", true},
        {"server-expired-intermediate", true},
        {"server-unknown-authority", false},
        {"server-missing-intermediate", false},
        {"server-common-name-only", false},
        {"server-wildcard-partial", false},
        {"server-client-usage", false},
    };
    struct vxc_tls_context *server = must_open(&(struct row){.id = "server-plain"}, VXC_TLS_SERVER);

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct vxc_tls_context *dialer = NULL;
        struct pair p = {0};
        char path[512];

        (void)snprintf(path, sizeof path, "%s/%s/node", root, cases[i].id);
        assert_int_equal(vxc_tls_context_create(path, VXC_TLS_CLIENT, &dialer, NULL), 0);
        assert_int_equal(vxc_tls_stream_create(dialer, NULL, &p.client, NULL), 0);
        assert_int_equal(vxc_tls_stream_create(server, NULL, &p.server, NULL), 0);
        shake(&p);
        assert_null(vxc_tls_stream_node_certificate_error(p.client));
        if ((vxc_tls_stream_node_certificate_error(p.server) == NULL) != cases[i].is_node) {
            fail_msg("%s is %s", cases[i].id, cases[i].is_node ? "no node" : "a node");
        }
        free_pair(&p);
        vxc_tls_context_free(dialer);
    }
    vxc_tls_context_free(server);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_client_accepts_or_rejects_node_certificates_as_the_shared_cases_specify),
        cmocka_unit_test(a_node_accepts_or_rejects_client_certificates_as_the_shared_cases_specify),
        cmocka_unit_test(a_node_reloads_only_valid_files),
        cmocka_unit_test(a_client_reloads_only_valid_files),
        cmocka_unit_test(a_peer_node_certificate_may_be_expired_but_must_pass_all_other_checks),
        cmocka_unit_test(the_reported_expiry_date_ignores_cas_outside_the_nodes_own_chain),
    };

    return cmocka_run_group_tests(tests, generate, clean);
}
