#include "beliefs.h"

#include "base/check.h"
#include "client/core/internal.h"
#include "witness.h"
#include "world.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

enum { LOCKS_MAX = 4 }; /* names that one client uses */

/* The latest grant of one lock. */
struct grant {
    char name[OP_NAME_SIZE];
    uint64_t session, token;
    uint64_t term;
    struct history *history;
    bool is_lost; /* reported as lost, or from an earlier session */
};

struct failure {
    struct failure *next;
    char name[OP_NAME_SIZE];
    uint64_t session, sequence;
    int code;
    struct history *history;
};

struct beliefs {
    struct grant grants[LOCKS_MAX];
    struct failure *writes;   /* with a definite error */
    struct failure *acquires; /* with any error, in this session */
    struct history *history;  /* that opened the session; rival epochs use the same ids */
    uint64_t lead_ms;         /* clock_lead_ms() when the session was requested */
};

struct beliefs *beliefs_create(void)
{
    return sim_must(calloc(1, sizeof(struct beliefs)));
}

/* How far the fastest node clock has run ahead. The other workloads exceed the drift that leases
 * tolerate, so their clients are judged as if their clocks had kept up. */
static uint64_t clock_lead_ms(struct world *world)
{
    return world->leases != NULL ? 0 : cluster_time_fastest_ms(world) - world->now_ns / SIM_MS;
}

void beliefs_begin_session(struct client *client)
{
    struct beliefs *beliefs = client->beliefs;

    beliefs->lead_ms = clock_lead_ms(client->world);
    for (size_t i = 0; i < LOCKS_MAX; i++) {
        beliefs->grants[i].is_lost = true;
    }
    while (beliefs->acquires != NULL) {
        struct failure *failure = beliefs->acquires;

        beliefs->acquires = failure->next;
        free(failure);
    }
}

static struct history *history_of(const struct client *client)
{
    return witness_history(client->world->witness, client->progress.begun, client->progress.term);
}

void beliefs_on_session(struct client *client)
{
    client->beliefs->history = history_of(client);
}

static void record_grant(const struct op *op, uint64_t token)
{
    struct grant *grants = op->client->beliefs->grants;
    size_t at = 0;

    while (grants[at].token != 0 && strcmp(grants[at].name, op->name) != 0) {
        at++;
        vxc_check(at < LOCKS_MAX);
    }
    if (token > grants[at].token || grants[at].is_lost) {
        grants[at] = (struct grant){.session = op->session,
                                    .token = token,
                                    .term = op->client->progress.term,
                                    .history = history_of(op->client)};
        memcpy(grants[at].name, op->name, sizeof op->name);
    }
}

static void record_failure(struct failure **list, const struct op *op,
                           const struct vxc_reply *reply)
{
    struct failure *failure = sim_must(malloc(sizeof *failure));

    *failure = (struct failure){.next = *list,
                                .session = op->session,
                                .sequence = reply->sequence,
                                .code = reply->code,
                                .history = op->client->beliefs->history};
    memcpy(failure->name, op->name, sizeof op->name);
    *list = failure;
}

void beliefs_on_reply(const struct op *op, const struct vxc_reply *reply)
{
    struct client *client = op->client;
    const int code = reply->code;

    if (op->kind == VXC_CALL_LOCK_ACQUIRE && code == 0 && reply->found) {
        record_grant(op, reply->token);
    }
    if (op->is_read || code == 0) {
        return;
    }
    if (op->kind == VXC_CALL_LOCK_ACQUIRE) {
        client->world->counts.failed_acquires++;
        record_failure(&client->beliefs->acquires, op, reply);
    }
    if (code != VXC_EUNKNOWN && code != VXC_ETIMEOUT && code != VXC_ECANCELED) {
        client->world->counts.definite_errors++;
        record_failure(&client->beliefs->writes, op, reply);
    }
}

void beliefs_on_lock_lost(struct client *client, uint64_t token)
{
    client->world->counts.lost_locks++;
    for (size_t i = 0; i < LOCKS_MAX; i++) {
        client->beliefs->grants[i].is_lost |= client->beliefs->grants[i].token == token;
    }
}

static void check_grant(struct client *client, const struct grant *grant, uint64_t now_ms)
{
    struct world *world = client->world;

    if (!vxc_core_holds_lock(client->core, vxc_slice_of_string(grant->name), now_ms)) {
        return;
    }
    if (grant->is_lost) {
        sim_violation(world, "exclusion: client %u considers lock %s held after losing it",
                      client->number, grant->name);
    }
    /* A site failover does not wait for leases. */
    if (history_lock_token(grant->history, grant->session, grant->name) != grant->token &&
        !epochs_have_newer(world, grant->term)) {
        sim_violation(world,
                      "exclusion: client %u considers lock %s held (session %" PRIu64
                      ", token %" PRIu64 "), but %s",
                      client->number, grant->name, grant->session, grant->token,
                      history_has_session(grant->history, grant->session)
                          ? "it was released"
                          : "the session has expired");
    }
}

static void check_failed_acquires(struct client *client)
{
    const uint64_t session = vxc_core_session(client->core, NULL);

    for (const struct failure *f = client->beliefs->acquires; f != NULL && f->session == session;
         f = f->next) {
        const struct outcome *outcome = history_outcome(f->history, session, f->sequence);

        if (outcome != NULL && outcome->found &&
            history_lock_token(f->history, session, f->name) == outcome->token) {
            sim_violation(client->world,
                          "definite errors: client %u's acquire (session %" PRIu64
                          ", sequence %" PRIu64 ") failed with %s, but lock %s remains held",
                          client->number, session, f->sequence, vxc_error_name(f->code), f->name);
        }
    }
}

void beliefs_check_locks(struct client *client)
{
    const struct beliefs *beliefs = client->beliefs;
    const uint64_t now_ms = client_now_ms(client) + clock_lead_ms(client->world) - beliefs->lead_ms;

    if (client->unread_closes > 0) {
        return; /* vxc_lock_is_held() polls the sockets before it asks the core */
    }
    for (size_t i = 0; i < LOCKS_MAX && beliefs->grants[i].token != 0; i++) {
        check_grant(client, &beliefs->grants[i], now_ms);
    }
    if (client->core->pending_count == 0) { /* which includes the core's own cancels */
        check_failed_acquires(client);
    }
}

void beliefs_check_errors(struct client *client)
{
    for (const struct failure *f = client->beliefs->writes; f != NULL; f = f->next) {
        const struct outcome *outcome = history_outcome(f->history, f->session, f->sequence);

        if (outcome != NULL && outcome->code == 0) {
            sim_violation(client->world,
                          "definite errors: client %u's write (session %" PRIu64
                          ", sequence %" PRIu64 ") failed with %s, but took effect at %" PRIu64,
                          client->number, f->session, f->sequence, vxc_error_name(f->code),
                          outcome->index);
        }
    }
}
