#include "tenant.h"

#include <inttypes.h>
#include <poll.h>
#include <semaphore.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

enum {
    NS_PER_MS = 1000000,
    STEP_MS = 2,
    BULK_PIPELINE = 1000,
    FILL_PIPELINE = 4000,
    FILL_TIMEOUT_MS = 600000
};

static atomic_size_t completed;
static sem_t replies;

size_t tenant_key(const struct tenant *tenant, size_t number)
{
    const uint64_t odd = UINT64_C(0x9e3779b97f4a7c15), product = (tenant->seed + number) * odd;

    return (tenant->seed == 0 ? number : (product ^ product >> 32) * odd >> 32) % tenant->keys;
}

uint64_t tenant_now_ns(void)
{
    struct timespec now;

    (void)clock_gettime(CLOCK_MONOTONIC, &now);
    return (uint64_t)now.tv_sec * 1000 * NS_PER_MS + (uint64_t)now.tv_nsec;
}

void tenant_on_reply(size_t number, bool ok)
{
    if (ok) {
        printf("ok %zu %" PRIu64 "\n", number, tenant_now_ns());
    }
    completed++;
    (void)sem_post(&replies); /* an overflow is harmless */
}

void tenant_on_doubt(size_t session)
{
    printf("doubt %zu %" PRIu64 "\n", session, tenant_now_ns());
}

void tenant_fail(const char *what, const char *why)
{
    (void)fprintf(stderr, "tenant: %s: %s\n", what, why);
    _Exit(1);
}

/* Sends the requests that are due after `sent` earlier ones, and returns the new total. */
static size_t send_due(const struct tenant *t, const char *mode, size_t sent, uint64_t elapsed_ms,
                       uint64_t ttl_ms)
{
    if (t->rate > 0) {
        for (; sent * 1000 <= elapsed_ms * t->rate; sent++) {
            /* A library without timeouts would queue without limit. */
            if (sent - completed > t->rate * (TENANT_TIMEOUT_MS / 1000 + 1)) {
                tenant_on_reply(sent, false);
            } else if (strcmp(mode, "get") == 0) {
                tenant_get(t, sent);
            } else if (strcmp(mode, "replace") == 0 && sent >= t->keys) {
                tenant_replace(t, sent);
            } else {
                tenant_put(t, sent, 0);
            }
        }
    } else if (strcmp(mode, "saturate") == 0) {
        for (const size_t end = completed + TENANT_PIPELINE; sent < end; sent++) {
            tenant_put(t, sent, 0);
        }
    } else if (strcmp(mode, "fill") == 0) {
        for (const size_t end = completed + FILL_PIPELINE; sent < end && sent < t->keys; sent++) {
            tenant_put(t, sent, 0);
        }
    } else if (strcmp(mode, "mixed") == 0) {
        for (const size_t end = completed + TENANT_MIXED_PIPELINE; sent < end; sent++) {
            if (sent % 10 < 7) {
                tenant_get(t, sent);
            } else {
                tenant_put(t, sent, 0);
            }
        }
    } else if (strcmp(mode, "expire") == 0 && elapsed_ms < ttl_ms) {
        for (const size_t end = completed + BULK_PIPELINE; sent < end && sent < t->keys; sent++) {
            tenant_put(t, sent, ttl_ms - elapsed_ms);
        }
    }
    return sent;
}

/* An interrupted wait only causes an earlier step. */
static void wait_for_step(const char *mode)
{
    (void)(strcmp(mode, "mixed") == 0 ? sem_wait(&replies) : poll(NULL, 0, STEP_MS));
}

static char *incompressible(size_t size)
{
    char *value = malloc(size + 1);
    uint64_t state = 1;

    if (value == NULL) {
        tenant_fail("value", "out of memory");
    }
    for (size_t i = 0; i < size; i++) {
        state = state * 6364136223846793005u + 1;
        value[i] = (char)(state >> 56);
    }
    return value;
}

int main(int argc, char **argv)
{
    if (argc != 9) {
        tenant_fail("usage", "ENDPOINTS NAME MODE SESSIONS RATE SIZE KEYS TTL_SECONDS");
    }
    struct tenant t = {.endpoints = argv[1],
                       .name = argv[2],
                       .sessions = strtoul(argv[4], NULL, 10),
                       .rate = strtoul(argv[5], NULL, 10),
                       .size = strtoul(argv[6], NULL, 10),
                       .keys = strtoul(argv[7], NULL, 10)};
    const uint64_t ttl_ms = strtoul(argv[8], NULL, 10) * 1000;
    uint64_t begun_ns, checked_ms = 0;

    if (t.sessions == 0 || t.sessions > TENANT_SESSIONS_MAX || t.keys == 0) {
        tenant_fail("usage", "expected 1 to 1000 sessions and at least one key");
    }
    if (strcmp(argv[3], "get") == 0 || strcmp(argv[3], "update") == 0 ||
        strcmp(argv[3], "mixed") == 0) {
        t.seed = tenant_now_ns(); /* an earlier client's keys would be cached */
    }
    (void)sem_init(&replies, 0, 0); /* cannot fail with these arguments */
    t.timeout_ms = strcmp(argv[3], "fill") == 0 ? FILL_TIMEOUT_MS : TENANT_TIMEOUT_MS;
    t.value = incompressible(t.size + TENANT_VALUES);
    for (size_t i = 0; i < t.sessions; i++) {
        tenant_open(&t, i);
    }
    if (strcmp(argv[3], "watch") == 0) {
        tenant_watch();
    } else if (strcmp(argv[3], "hold") == 0) {
        tenant_lock();
    }
    begun_ns = tenant_now_ns();
    printf("ready %" PRIu64 "\n", begun_ns);
    for (size_t sent = 0; fflush(stdout) == 0; wait_for_step(argv[3])) {
        const uint64_t elapsed_ms = (tenant_now_ns() - begun_ns) / NS_PER_MS;

        sent = send_due(&t, argv[3], sent, elapsed_ms, ttl_ms);
        if (elapsed_ms >= checked_ms + 1000) {
            checked_ms = elapsed_ms;
            tenant_check_sessions(&t);
        }
    }
    tenant_fail("output", "cannot write");
}
