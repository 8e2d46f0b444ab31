/* Certificates as they are made and read: what fits, and what is said of what does not. */
#include "folder.h"

#include "tls/context.h"

#include <sys/stat.h>
#include <time.h>

static struct folder folder;
static struct vxc_error err;

static int make(void **state)
{
    (void)state;
    folder_make(&folder);
    err = (struct vxc_error){0};
    return 0;
}

static int clean(void **state)
{
    (void)state;
    folder_remove(folder.path);
    return 0;
}

static int open_as(const char *name, enum vxc_tls_side side)
{
    struct vxc_tls_context *context = NULL;
    const int rv = vxc_tls_context_create(folder_at(&folder, name), side, &context, &err);

    vxc_tls_context_free(context);
    return rv;
}

static void says(const char *text)
{
    if (strstr(err.text, text) == NULL) {
        fail_msg("\"%s\" is not in: %s", text, err.text);
    }
}

static void every_generated_directory_loads_as_a_tls_context(void **state)
{
    struct stat key;

    (void)state;
    assert_int_equal(open_as("node", VXC_TLS_SERVER), 0);
    assert_int_equal(open_as("admin", VXC_TLS_CLIENT), 0);
    assert_int_equal(open_as("client", VXC_TLS_CLIENT), 0);
    assert_int_equal(open_as("ca", VXC_TLS_CLIENT), 0); /* without a certificate of its own */
    assert_int_equal(open_as("ca", VXC_TLS_SERVER), VXC_EINVAL);
    says("tls.crt");
    assert_int_equal(stat(folder_at(&folder, "node/tls.key"), &key), 0);
    assert_int_equal(key.st_mode & 0777, 0600);
}

static void an_existing_ca_is_not_overwritten(void **state)
{
    (void)state;
    assert_int_equal(vxc_tls_authority_create(folder.path, 30, &err), VXC_EEXISTS);
    says("already exists");
    assert_int_equal(open_as("node", VXC_TLS_SERVER), 0);
}

static void a_certificate_is_issued_and_renewed_by_name(void **state)
{
    struct vxc_tls_context *before = NULL;

    (void)state;
    assert_int_equal(vxc_tls_authority_issue(folder.path, "shop-app",
                                             &(struct vxc_tls_issue_request){.days = 30}, &err),
                     0);
    assert_int_equal(
        vxc_tls_context_create(folder_at(&folder, "shop-app"), VXC_TLS_CLIENT, &before, &err), 0);
    assert_true(vxc_tls_context_files_are_unchanged(before));
    assert_true(vxc_tls_context_expiry_unix_s(before) > (int64_t)time(NULL) + 29 * 24 * 3600);
    assert_int_equal(vxc_tls_authority_issue(folder.path, "shop-app",
                                             &(struct vxc_tls_issue_request){.days = 60}, &err),
                     0);
    assert_false(vxc_tls_context_files_are_unchanged(before));
    vxc_tls_context_free(before);
    assert_int_equal(open_as("shop-app", VXC_TLS_CLIENT), 0);
    assert_int_equal(vxc_tls_authority_issue(folder.path, "node.vxc.internal",
                                             &(struct vxc_tls_issue_request){.days = 30}, &err),
                     0);
    assert_int_equal(open_as("node", VXC_TLS_SERVER), 0);
}

static void invalid_certificate_names_are_rejected(void **state)
{
    static const char *const names[] = {"", "ca", "..", "a/b", "-a", "a.", "a b", "a,DNS:b", "é"};

    (void)state;
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        assert_int_equal(vxc_tls_authority_issue(folder.path, names[i],
                                                 &(struct vxc_tls_issue_request){.days = 30}, &err),
                         VXC_EINVAL);
        says("not a valid certificate name");
    }
}

static void errors_name_the_mismatched_or_invalid_pem_file(void **state)
{
    struct folder other;

    (void)state;
    folder_copy(&folder, "admin/tls.key", "node/tls.key");
    assert_int_equal(open_as("node", VXC_TLS_SERVER), VXC_EINVAL);
    says("node/tls.key does not match tls.crt");

    folder_make(&other);
    folder_copy(&folder, "admin/tls.crt", "node/tls.crt");
    assert_int_equal(open_as("node", VXC_TLS_SERVER), 0);
    assert_int_equal(rename(folder_at(&other, "ca/ca.crt"), folder_at(&folder, "node/ca.crt")), 0);
    assert_int_equal(open_as("node", VXC_TLS_SERVER), 0); /* ca.crt vouches for clients */
    folder_remove(other.path);

    folder_copy(&folder, "node/tls.key", "node/ca.crt");
    assert_int_equal(open_as("node", VXC_TLS_SERVER), VXC_EINVAL);
    says("node/ca.crt: no PEM certificate found");
    folder_copy(&folder, "admin/tls.crt", "admin/tls.key");
    assert_int_equal(open_as("admin", VXC_TLS_CLIENT), VXC_EINVAL);
    says("admin/tls.key: no PEM private key found");
}

static void a_key_without_a_certificate_or_a_dangling_link_is_an_error(void **state)
{
    (void)state;
    assert_int_equal(unlink(folder_at(&folder, "admin/tls.crt")), 0);
    assert_int_equal(open_as("admin", VXC_TLS_CLIENT), VXC_EINVAL);
    says("admin/tls.crt: No such file");
    assert_int_equal(unlink(folder_at(&folder, "admin/tls.key")), 0);
    assert_int_equal(open_as("admin", VXC_TLS_CLIENT), 0);
    assert_int_equal(symlink("unmounted", folder_at(&folder, "admin/tls.crt")), 0);
    assert_int_equal(open_as("admin", VXC_TLS_CLIENT), VXC_EINVAL);
    says("admin/tls.crt: the target of the link does not exist");
}

static void a_world_writable_key_is_rejected(void **state)
{
    struct vxc_tls_context *context = NULL;

    (void)state;
    assert_int_equal(chmod(folder_at(&folder, "node/tls.key"), 0644), 0);
    assert_int_equal(
        vxc_tls_context_create(folder_at(&folder, "node"), VXC_TLS_SERVER, &context, &err), 0);
    vxc_tls_context_free(context);
    assert_int_equal(chmod(folder_at(&folder, "node/tls.key"), 0666), 0);
    assert_int_equal(open_as("node", VXC_TLS_SERVER), VXC_EINVAL);
    says("node/tls.key: the file is world-writable");
}

static void note(void *data, const struct vxc_tls_certificate *one)
{
    char *text = data;

    (void)snprintf(text + strlen(text), 1000 - strlen(text), "%s=%s by %.16s;", one->file,
                   one->names, one->issuer);
    assert_int_equal(strlen(one->fingerprint), 64);
    assert_true(one->from_s < (int64_t)time(NULL) - 23 * 3600);
}

static void describe_lists_the_subject_and_issuer_of_certificates(void **state)
{
    char text[1000] = "";

    (void)state;
    assert_int_equal(vxc_tls_describe_certificates(folder_at(&folder, "node"), text, note, &err),
                     0);
    assert_non_null(strstr(text, "tls.crt=node.vxc.internal by vertx-cluster CA;"));
    assert_non_null(strstr(text, "ca.crt=vertx-cluster CA"));
    text[0] = '\0';
    assert_int_equal(
        vxc_tls_describe_certificates(folder_at(&folder, "admin/tls.crt"), text, note, &err), 0);
    assert_string_equal(text, "tls.crt=admin.vxc.internal by vertx-cluster CA;");
    assert_int_equal(vxc_tls_describe_certificates(folder_at(&folder, "none"), text, note, &err),
                     VXC_ENOTFOUND);
    assert_int_equal(
        vxc_tls_describe_certificates(folder_at(&folder, "node/tls.key"), text, note, &err),
        VXC_EINVAL);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, make, clean)
    const struct CMUnitTest tests[] = {
        TEST(every_generated_directory_loads_as_a_tls_context),
        TEST(an_existing_ca_is_not_overwritten),
        TEST(a_certificate_is_issued_and_renewed_by_name),
        TEST(invalid_certificate_names_are_rejected),
        TEST(errors_name_the_mismatched_or_invalid_pem_file),
        TEST(a_world_writable_key_is_rejected),
        TEST(describe_lists_the_subject_and_issuer_of_certificates),
        TEST(a_key_without_a_certificate_or_a_dangling_link_is_an_error),
    };
#undef TEST

    return cmocka_run_group_tests(tests, NULL, NULL);
}
