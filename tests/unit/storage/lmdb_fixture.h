/* LMDB files and states with a chosen page size. */
#ifndef VXC_TESTS_LMDB_FIXTURE_H
#define VXC_TESTS_LMDB_FIXTURE_H

#include "state_model.h"

#include <fcntl.h>
#include <lmdb.h>

#include "lib/environment.h"

#define assert_lmdb(call) assert_string_equal(mdb_strerror(call), mdb_strerror(0))

enum { PATH_SIZE = 4300, PAGE_SIZES = 3 };

/* What LMDB uses on kernels with pages of 4, 16 and 64 KiB. */
static inline uint32_t page_size_at(size_t index)
{
    static const uint32_t sizes[PAGE_SIZES] = {4096, 16384, 32768};

    return sizes[index % PAGE_SIZES];
}

static inline void join_path(char path[PATH_SIZE], const char *directory, const char *name)
{
    assert_true(snprintf(path, PATH_SIZE, "%s/%s", directory, name) < PATH_SIZE);
}

static inline MDB_env *open_lmdb(const char *path, unsigned flags)
{
    MDB_env *env;

    assert_lmdb(mdb_env_create(&env));
    assert_lmdb(mdb_env_set_maxdbs(env, VXC_LMDB_DATABASES_MAX));
    assert_lmdb(mdb_env_set_mapsize(env, 4ull << 30));
    assert_lmdb(mdb_env_open(env, path, flags | MDB_NOTLS | MDB_NOSYNC, 0600));
    return env;
}

static inline MDB_txn *begin_lmdb(MDB_env *env, unsigned flags)
{
    MDB_txn *txn;

    assert_lmdb(mdb_txn_begin(env, NULL, flags, &txn));
    return txn;
}

/* LMDB takes the page size of an existing file from its meta pages, which are all that an empty
 * file has. */
static inline MDB_env *create_lmdb(const char *path, uint32_t page_size)
{
    enum { META_SIZE = 152, PAGE_SIZE_AT = 40 };
    uint8_t meta[META_SIZE];
    char file[PATH_SIZE];
    int fd;

    assert_int_equal(mkdir(path, 0700), 0);
    mdb_env_close(open_lmdb(path, 0));
    join_path(file, path, "data.mdb");
    fd = open(file, O_RDWR | O_CLOEXEC);
    assert_int_equal(read(fd, meta, sizeof meta), sizeof meta);
    assert_int_equal(ftruncate(fd, 0), 0);
    assert_int_equal(ftruncate(fd, 2 * (off_t)page_size), 0);
    vxc_store_u32(meta + PAGE_SIZE_AT, page_size);
    for (uint64_t page = 0; page < 2; page++) {
        vxc_store_u64(meta, page);
        assert_int_equal(pwrite(fd, meta, sizeof meta, (off_t)(page * page_size)), sizeof meta);
    }
    assert_int_equal(close(fd), 0);
    return open_lmdb(path, 0);
}

static inline struct vxc_store *open_state(const char *path, struct vxc_store_options options)
{
    struct vxc_error err = {0, ""};
    struct vxc_store *store = NULL;

    if (vxc_store_open(path, &options, &store, &err) != 0) {
        fail_msg("%s", err.text);
    }
    return store;
}

/* Creates the empty state `directory`/state and stores its path. */
static inline void create_state(char path[PATH_SIZE], const char *directory, uint32_t page_size)
{
    MDB_env *source, *target;
    MDB_txn *from, *to;
    MDB_cursor *cursor;
    MDB_val key, value;
    MDB_dbi dbi;

    join_path(path, directory, "state");
    vxc_store_close(open_state(path, (struct vxc_store_options){.synchronous = true}));
    source = open_lmdb(path, MDB_RDONLY);
    remove_state(directory);
    target = create_lmdb(path, page_size);
    from = begin_lmdb(source, MDB_RDONLY);
    to = begin_lmdb(target, 0);
    assert_lmdb(mdb_dbi_open(from, vxc_database_name(VXC_DB_META), 0, &dbi));
    assert_lmdb(mdb_cursor_open(from, dbi, &cursor));
    assert_lmdb(mdb_dbi_open(to, vxc_database_name(VXC_DB_META), MDB_CREATE, &dbi));
    while (mdb_cursor_get(cursor, &key, &value, MDB_NEXT) == 0) {
        assert_lmdb(mdb_put(to, dbi, &key, &value, 0));
    }
    assert_lmdb(mdb_txn_commit(to));
    mdb_cursor_close(cursor);
    mdb_txn_abort(from);
    mdb_env_close(source);
    mdb_env_close(target);
}

/* Commits one row with a value of `size` bytes; a size of 0 deletes it. */
static inline void commit_value(struct vxc_store *store, uint64_t number, size_t size)
{
    const struct vxc_store_meta meta = {.applied_index = vxc_store_meta(store)->applied_index + 1};
    uint8_t *value = calloc(size + 1, 1);
    uint8_t key[8];
    struct vxc_store_change change = {.db = VXC_DB_COUNTERS, .deleted = size == 0};

    vxc_store_be64(key, number);
    change.key = vxc_slice(key, sizeof key);
    change.value = vxc_slice(value, size);
    commit_array(store, &change, 1, &meta);
    vxc_store_wait(store);
    assert_true(vxc_store_collect_finished_commit(store));
    free(value);
}

#endif
