/* A folder for the files of a test, with an authority in it. */
#ifndef VXC_TESTS_TLS_FOLDER_H
#define VXC_TESTS_TLS_FOLDER_H

#include "tls/authority.h"

#include <ftw.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include "lib/environment.h"

struct folder {
    char path[192];
    char text[256]; /* of the last folder_at() */
};

static inline void folder_make(struct folder *f)
{
    struct vxc_error err = {0};

    test_directory(f->path, sizeof f->path, "tls");
    assert_int_equal(vxc_tls_authority_create(f->path, 30, &err), 0);
}

static inline const char *folder_at(struct folder *f, const char *name)
{
    (void)snprintf(f->text, sizeof f->text, "%s/%s", f->path, name);
    return f->text;
}

static inline int folder_remove_one(const char *path, const struct stat *seen, int type,
                                    struct FTW *place)
{
    (void)seen;
    (void)type;
    (void)place;
    return remove(path);
}

static inline void folder_remove(const char *path)
{
    assert_int_equal(nftw(path, folder_remove_one, 8, FTW_DEPTH | FTW_PHYS), 0);
}

/* Puts the bytes of one file in the place of another, below the folder. */
static inline void folder_copy(struct folder *f, const char *from, const char *to)
{
    char bytes[16384];
    FILE *file = fopen(folder_at(f, from), "re");
    size_t size;

    assert_non_null(file);
    size = fread(bytes, 1, sizeof bytes, file);
    assert_int_equal(fclose(file), 0);
    file = fopen(folder_at(f, to), "we");
    assert_non_null(file);
    assert_int_equal(fwrite(bytes, 1, size, file), size);
    assert_int_equal(fclose(file), 0);
}

#endif
