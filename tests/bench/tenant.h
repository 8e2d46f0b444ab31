/* The clients of the sections availability, recovery, large_state and backup. tenant.c is linked
 * with one system's implementation of the functions below; peers/etcd/tenant is etcd's version.
 *
 *   PROGRAM HOST:PORT,… NAME MODE SESSIONS RATE SIZE KEYS TTL_SECONDS
 *
 * It opens SESSIONS clients, each with a session. The first one then works on the data of NAME:
 *
 *   idle      nothing
 *   put       RATE puts per second of SIZE bytes to KEYS keys, whatever their latency
 *   saturate  the same with TENANT_PIPELINE puts in flight
 *   hold      as put, while it holds a lock
 *   replace   as put, but once a key exists, each write returns the previous value
 *   fill      writes each key once
 *   get       RATE gets per second of random keys, which must exist
 *   update    RATE puts per second to random keys
 *   mixed     70 % gets and 30 % puts of random keys, with TENANT_MIXED_PIPELINE in flight
 *   expire    writes KEYS keys that all expire TTL_SECONDS after "ready"
 *   watch     receives all changes
 *
 * It prints these lines until it is killed; times are nanoseconds of the monotonic clock:
 *
 *   ready TIME       request N is due at TIME + N / RATE seconds
 *   ok N TIME        that request succeeded
 *   doubt N TIME     session N has expired, or was not confirmed for 90 % of its timeout
 */
#ifndef TESTS_BENCH_TENANT_H
#define TESTS_BENCH_TENANT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum {
    TENANT_SESSION_MS = 10000,
    TENANT_TIMEOUT_MS = 5000, /* of a request */
    TENANT_SESSIONS_MAX = 1000,
    TENANT_PIPELINE = 256,
    TENANT_MIXED_PIPELINE = 4,
    TENANT_VALUES = 1 << 22, /* so many that a snapshot does not compress */
};

struct tenant {
    const char *endpoints;
    const char *name;
    size_t sessions, rate, size, keys;
    uint64_t seed;       /* of the random keys; 0 = the keys are used in turn */
    uint32_t timeout_ms; /* of a request */
    char *value;         /* `size` bytes at any offset below TENANT_VALUES */
};

/* ---- implemented for each system ---- */

void tenant_open(const struct tenant *tenant, size_t session);
void tenant_watch(void);
void tenant_lock(void);
/* These call tenant_on_reply() exactly once, from any thread. ttl_ms 0 = none. */
void tenant_put(const struct tenant *tenant, size_t number, uint64_t ttl_ms);
void tenant_replace(const struct tenant *tenant, size_t number);
void tenant_get(const struct tenant *tenant, size_t number);
/* Called every second. */
void tenant_check_sessions(const struct tenant *tenant);

/* ---- tenant.c ---- */

/* The key of a request, from 0 to KEYS - 1. */
size_t tenant_key(const struct tenant *tenant, size_t number);
uint64_t tenant_now_ns(void);
void tenant_on_reply(size_t number, bool ok);
void tenant_on_doubt(size_t session);
_Noreturn void tenant_fail(const char *what, const char *why);

#endif
