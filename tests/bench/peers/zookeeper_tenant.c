/* tenant.h for ZooKeeper, with only sessions and puts. Its library does not report pongs, so each
 * session is confirmed by one read per second. */
#include "../tenant.h"

#include <stdatomic.h>
#include <stdio.h>
#include <zookeeper/zookeeper.h>

enum { PATH_SIZE = 128 };

static zhandle_t *handles[TENANT_SESSIONS_MAX];
static _Atomic uint64_t confirmed_ns[TENANT_SESSIONS_MAX];

static void path_of(const struct tenant *tenant, size_t number, char path[PATH_SIZE])
{
    (void)snprintf(path, PATH_SIZE, "/%s-%zu", tenant->name, tenant_key(tenant, number));
}

void tenant_open(const struct tenant *tenant, size_t session)
{
    char path[PATH_SIZE];

    zoo_set_debug_level(ZOO_LOG_LEVEL_ERROR);
    zoo_deterministic_conn_order(1);
    handles[session] = zookeeper_init(tenant->endpoints, NULL, TENANT_SESSION_MS, NULL, NULL, 0);
    for (size_t i = 0; i < (session == 0 ? tenant->keys : 1); i++) {
        path_of(tenant, i, path);
        const int rc = zoo_create(handles[session], path, "", 0, &ZOO_OPEN_ACL_UNSAFE, 0, NULL, 0);

        if (rc != ZOK && rc != ZNODEEXISTS) {
            tenant_fail("create", zerror(rc));
        }
    }
    confirmed_ns[session] = tenant_now_ns();
}

void tenant_watch(void)
{
    tenant_fail("watch", "ZooKeeper's events have no values");
}

void tenant_lock(void)
{
    tenant_fail("lock", "not implemented for ZooKeeper");
}

void tenant_replace(const struct tenant *tenant, size_t number)
{
    (void)tenant;
    (void)number;
    tenant_fail("replace", "ZooKeeper's writes do not return the previous value");
}

void tenant_get(const struct tenant *tenant, size_t number)
{
    (void)tenant;
    (void)number;
    tenant_fail("get", "not implemented for ZooKeeper");
}

static void on_set(int rc, const struct Stat *stat, const void *data)
{
    (void)stat;
    tenant_on_reply((uintptr_t)data, rc == ZOK);
}

void tenant_put(const struct tenant *tenant, size_t number, uint64_t ttl_ms)
{
    char path[PATH_SIZE];

    if (ttl_ms != 0) {
        tenant_fail("put", "ZooKeeper has no TTLs by default");
    }
    path_of(tenant, number, path);
    if (zoo_aset(handles[0], path, tenant->value, (int)tenant->size, -1, on_set,
                 (void *)(uintptr_t)number) != ZOK) {
        tenant_on_reply(number, false);
    }
}

static void on_exists(int rc, const struct Stat *stat, const void *data)
{
    (void)stat;
    if (rc == ZOK) {
        confirmed_ns[(uintptr_t)data] = tenant_now_ns();
    }
}

void tenant_check_sessions(const struct tenant *tenant)
{
    for (size_t i = 0; i < tenant->sessions; i++) {
        if (zoo_aexists(handles[i], "/", 0, on_exists, (void *)(uintptr_t)i) == ZINVALIDSTATE ||
            tenant_now_ns() > confirmed_ns[i] + (uint64_t)TENANT_SESSION_MS * 900000) {
            tenant_on_doubt(i);
        }
    }
}
