/* Secrets that change while a node runs: FILE and FILE.other. */
#include "cluster/secret.h"

#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#define OLD "the old secret of a cluster"
#define NEW "and the one that takes its place"

static char folder[32];
static char file[64];
static char other[80];
static struct vxc_secrets secrets;
static struct vxc_error err;
static bool changed;

static int begin(void **state)
{
    (void)state;
    strcpy(folder, "/tmp/vxc-secret-XXXXXX");
    assert_non_null(mkdtemp(folder));
    (void)snprintf(file, sizeof file, "%s/secret", folder);
    (void)snprintf(other, sizeof other, "%s.other", file);
    secrets = (struct vxc_secrets){.path = file};
    return 0;
}

static int end(void **state)
{
    (void)state;
    vxc_secrets_free(&secrets);
    (void)unlink(file);
    (void)unlink(other);
    return rmdir(folder);
}

/* In the place of what was there. */
static void put(const char *path, const char *text, mode_t mode)
{
    char aside[64];
    int fd;

    (void)snprintf(aside, sizeof aside, "%s/aside", folder);
    fd = open(aside, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    assert_int_equal(write(fd, text, strlen(text)), (ssize_t)strlen(text));
    assert_int_equal(fchmod(fd, mode), 0);
    (void)close(fd);
    assert_int_equal(rename(aside, path), 0);
}

static int look(enum vxc_secret_slot which)
{
    err = (struct vxc_error){0};
    return vxc_secrets_reload(&secrets, which, &changed, &err);
}

static void expect(enum vxc_secret_slot which, bool is_new, const char *text)
{
    assert_int_equal(look(which), 0);
    assert_int_equal(changed, is_new);
    assert_true(
        vxc_slice_equal(vxc_buffer_slice(&secrets.slots[which].bytes), vxc_slice_of_string(text)));
}

static void secrets_are_reloaded_when_their_files_change(void **state)
{
    (void)state;
    put(file, OLD "\n", 0600);
    expect(VXC_SECRET_OWN, true, OLD);
    expect(VXC_SECRET_OWN, false, OLD);
    expect(VXC_SECRET_OTHER, false, "");

    put(other, NEW, 0600);
    expect(VXC_SECRET_OTHER, true, NEW);
    put(file, NEW, 0600);
    put(other, OLD, 0600);
    expect(VXC_SECRET_OWN, true, NEW);
    expect(VXC_SECRET_OTHER, true, OLD);
    put(file, NEW, 0600); /* another file, and the same secret */
    expect(VXC_SECRET_OWN, false, NEW);

    assert_int_equal(unlink(other), 0);
    expect(VXC_SECRET_OTHER, true, "");
    expect(VXC_SECRET_OTHER, false, "");
}

static void an_invalid_file_keeps_the_old_secret_and_is_reported_once(void **state)
{
    (void)state;
    put(file, OLD, 0600);
    expect(VXC_SECRET_OWN, true, OLD);
    for (enum vxc_secret_slot which = 0; which < VXC_SECRET_COUNT; which++) {
        const char *path = which == VXC_SECRET_OWN ? file : other;
        const char *before = which == VXC_SECRET_OWN ? OLD : "";

        put(path, "short", 0600);
        assert_int_equal(look(which), VXC_EINVAL);
        assert_non_null(strstr(err.text, path));
        assert_non_null(strstr(err.text, "fewer than 16 bytes"));
        expect(which, false, before);

        put(path, "\xef\xbb\xbf                    \r\n", 0600);
        assert_int_equal(look(which), VXC_EINVAL);
        expect(which, false, before);

        put(path, NEW, 0644);
        assert_int_equal(look(which), VXC_EINVAL);
        assert_non_null(strstr(err.text, "chmod 600"));
        expect(which, false, before);
        assert_int_equal(chmod(path, 0600), 0);
        expect(which, true, NEW);
    }
    assert_int_equal(unlink(file), 0);
    assert_int_equal(look(VXC_SECRET_OWN), VXC_EINVAL);
    assert_non_null(strstr(err.text, "No such file"));
    expect(VXC_SECRET_OWN, false, NEW);
    put(file, OLD, 0600);
    expect(VXC_SECRET_OWN, true, OLD);
}

static void secrets_are_not_reloaded_without_a_path(void **state)
{
    (void)state;
    put(file, OLD, 0600);
    expect(VXC_SECRET_OWN, true, OLD);
    secrets.path = NULL;
    put(file, NEW, 0600);
    expect(VXC_SECRET_OWN, false, OLD);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(secrets_are_reloaded_when_their_files_change, begin, end),
        cmocka_unit_test_setup_teardown(an_invalid_file_keeps_the_old_secret_and_is_reported_once,
                                        begin, end),
        cmocka_unit_test_setup_teardown(secrets_are_not_reloaded_without_a_path, begin, end),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
