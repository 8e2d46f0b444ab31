/* The clients of the availability benchmark. tenant.c is linked with one system's implementation
 * of the functions below; peers/etcd/tenant is the same program for etcd.
 *
 *   PROGRAM HOST:PORT,… NAME MODE SESSIONS RATE SIZE KEYS TTL_SECONDS
 *
 * It opens SESSIONS clients, each with a session. The first one then works on the data of NAME:
 *
 *   idle      nothing
 *   put       RATE puts per second of SIZE bytes to KEYS keys, whatever their latency
 *   saturate  the same with TENANT_PIPELINE puts in flight
 *   expire    writes KEYS keys that all expire TTL_SECONDS after "ready"
 *   watch     receives all changes
 *
 * It prints these lines until it is killed; times are nanoseconds of the monotonic clock:
 *
 *   ready TIME       put number N is due at TIME + N / RATE seconds
 *   ok N TIME        that put succeeded
 *   doubt N TIME     session N has expired, or was not confirmed for 90 % of its timeout
 */
#ifndef TESTS_BENCH_TENANT_H
#define TESTS_BENCH_TENANT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum {
    TENANT_SESSION_MS = 10000,
    TENANT_TIMEOUT_MS = 5000, /* of a put */
    TENANT_SESSIONS_MAX = 1000,
    TENANT_PIPELINE = 256,
};

struct tenant {
    const char *endpoints;
    const char *name;
    size_t sessions, rate, size, keys;
    char *value;
};

/* ---- implemented for each system ---- */

void tenant_open(const struct tenant *tenant, size_t session);
void tenant_watch(void);
/* Calls tenant_on_put() exactly once, from any thread. ttl_ms 0 = none. */
void tenant_put(const struct tenant *tenant, size_t number, uint64_t ttl_ms);
/* Called every second. */
void tenant_check_sessions(const struct tenant *tenant);

/* ---- tenant.c ---- */

uint64_t tenant_now_ns(void);
void tenant_on_put(size_t number, bool ok);
void tenant_on_doubt(size_t session);
_Noreturn void tenant_fail(const char *what, const char *why);

#endif
