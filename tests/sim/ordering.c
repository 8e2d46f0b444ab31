#include "ordering.h"

#include "base/check.h"
#include "client/payload/payload.h"
#include "fsm/state.h"
#include "world.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

enum { SECRET_SIZE = 16, BRANCHES_MAX = 16 };

struct ordered_write {
    uint64_t sequence;
    uint64_t index; /* in its successful response; 0 = it has none */
    bool is_acquire;
    bool is_answered;
    bool is_executed;   /* with any result */
    bool is_at_gateway; /* its latest attempt has reached a gateway, but not the log */
};

/* The latest submission that has taken effect in one branch of the log. */
struct branch {
    const struct vxc_fsm *fsm; /* of a history; NULL in workloads that have none */
    size_t writes;             /* submitted up to and including it; 0 = there is none */
    uint64_t index;
};

struct ordered_session {
    struct ordered_session *next; /* older ones, of all clients */
    unsigned client;
    uint64_t id;
    uint8_t secret[SECRET_SIZE];  /* different clusters and rival epochs use the same ids */
    struct ordered_write *writes; /* in submission order */
    size_t count, capacity;
    size_t answered; /* all writes before this position are */
    struct branch branches[BRANCHES_MAX];
    unsigned branch_count;
};

/* NULL if the core has sent this sequence by itself, as it does to cancel an acquire. */
static struct ordered_write *find_write(const struct ordered_session *session, uint64_t sequence)
{
    for (size_t i = session != NULL ? session->count : 0; i-- > 0;) {
        if (session->writes[i].sequence == sequence) {
            return &session->writes[i];
        }
    }
    return NULL;
}

/* ---- the application ---- */

void ordering_on_session(struct client *client)
{
    struct ordered_session *session = sim_must(calloc(1, sizeof *session));
    struct vxc_slice secret;

    session->next = client->world->ordered_sessions;
    session->client = client->number;
    session->id = vxc_core_session(client->core, &secret);
    vxc_check(secret.size == SECRET_SIZE);
    memcpy(session->secret, secret.data, SECRET_SIZE);
    client->world->ordered_sessions = client->ordered_session = session;
}

static void add_write(struct ordered_session *session, uint64_t sequence, int operation)
{
    if (session->count == session->capacity) {
        session->capacity = session->capacity == 0 ? 64 : 2 * session->capacity;
        session->writes =
            sim_must(realloc(session->writes, session->capacity * sizeof *session->writes));
    }
    session->writes[session->count++] = (struct ordered_write){
        .sequence = sequence, .is_acquire = operation == VXC_CALL_LOCK_ACQUIRE};
}

int ordering_submit(struct client *client, const struct vxc_request *request, uint64_t timeout_ms,
                    struct submission *submission, void *data, vxc_reply_cb on_reply,
                    struct vxc_error *err)
{
    struct ordered_session *session =
        vxc_core_session(client->core, NULL) != 0 ? client->ordered_session : NULL;
    const uint64_t sequence = vxc_core_next_sequence(client->core);
    const uint64_t now_ms = client_now_ms(client);
    int rv;

    *submission = (struct submission){.session = session,
                                      .earlier_writes = session != NULL ? session->count : 0,
                                      .is_read = vxc_operation_is_read(request->operation),
                                      .is_stale = (request->flags & VXC_REQUEST_STALE) != 0};
    rv = vxc_core_submit(client->core, request, now_ms, now_ms + timeout_ms, data, on_reply, err);
    if (rv == 0 && session != NULL && !submission->is_read) {
        add_write(session, sequence, request->operation);
    }
    return rv;
}

static void check_read(const struct client *client, const struct submission *read, uint64_t index)
{
    const struct ordered_session *session = read->session;
    struct world *world = client->world;
    size_t at = read->earlier_writes;

    for (size_t i = session->answered; i < read->earlier_writes; i++) {
        const struct ordered_write *write = &session->writes[i];

        if (!write->is_answered && !(write->is_acquire && write->is_executed)) {
            sim_violation(world,
                          "order: a %sread of client %u succeeds while an earlier write is pending "
                          "(session %" PRIu64 ", sequence %" PRIu64 ")",
                          read->is_stale ? "stale " : "", session->client, session->id,
                          write->sequence);
        }
    }
    /* A read outlives its session, and may then be answered in another epoch or cluster. */
    if (read->is_stale || client->ordered_session != session ||
        vxc_core_session(client->core, NULL) == 0) {
        return;
    }
    while (at > 0 && session->writes[at - 1].index == 0) {
        at--;
    }
    /* A read within a paused entry reports the index before it. */
    if (at > 0 && index + 1 < session->writes[at - 1].index) {
        sim_violation(world,
                      "order: client %u read at index %" PRIu64 ", but an earlier write (session "
                      "%" PRIu64 ", sequence %" PRIu64 ") took effect at %" PRIu64,
                      session->client, index, session->id, session->writes[at - 1].sequence,
                      session->writes[at - 1].index);
    }
}

static void complete_write(struct world *world, const struct submission *submission,
                           const struct vxc_reply *reply)
{
    struct ordered_session *session = submission->session;
    struct ordered_write *write = &session->writes[submission->earlier_writes];

    if (reply->code == 0 && !write->is_executed) {
        sim_violation(world,
                      "order: a write of client %u succeeds, but was never executed (session "
                      "%" PRIu64 ", sequence %" PRIu64 ")",
                      session->client, session->id, write->sequence);
    }
    write->is_answered = true;
    write->index = reply->code == 0 && !write->is_acquire ? reply->index : 0;
    while (session->answered < session->count && session->writes[session->answered].is_answered) {
        session->answered++;
    }
}

void ordering_on_reply(struct client *client, const struct submission *submission,
                       const struct vxc_reply *reply)
{
    if (submission->session == NULL) {
        return;
    }
    if (!submission->is_read) {
        complete_write(client->world, submission, reply);
    } else if (reply->code == 0) {
        check_read(client, submission, reply->index);
    }
}

/* ---- the connection ---- */

void ordering_on_frame(struct client *client, const struct vxc_frame *frame)
{
    struct ordered_write *write =
        frame->sequence != 0 ? find_write(client->ordered_session, frame->sequence) : NULL;

    if (write != NULL) {
        write->is_at_gateway = true;
    }
}

/* ---- the log ---- */

/* A history executes each command of its branch once. Without histories the log has one branch,
 * and the first node to apply an entry reports its commands. NULL if this call is to be ignored. */
static struct ordered_session *find_session(struct vxc_fsm *fsm, const struct vxc_command *command)
{
    struct ordered_session *session = sim_world->ordered_sessions;
    struct vxc_session_view view;

    if ((sim_world->witness != NULL && node_current != NULL) ||
        vxc_fsm_session(fsm, command->session, &view) != 0) {
        return NULL;
    }
    while (session != NULL &&
           (session->id != command->session ||
            !vxc_slice_equal(view.secret, vxc_slice(session->secret, SECRET_SIZE)))) {
        session = session->next;
    }
    return session;
}

static struct branch *branch_of(struct ordered_session *session, const struct vxc_fsm *fsm)
{
    const struct vxc_fsm *key = sim_world->witness != NULL ? fsm : NULL;

    for (unsigned i = 0; i < session->branch_count; i++) {
        if (session->branches[i].fsm == key) {
            return &session->branches[i];
        }
    }
    if (session->branch_count == BRANCHES_MAX) {
        sim_broken("a session is in more than %d histories", BRANCHES_MAX);
    }
    session->branches[session->branch_count].fsm = key;
    return &session->branches[session->branch_count++];
}

static void take_effect(struct ordered_session *session, size_t at, const struct vxc_fsm *fsm)
{
    const struct ordered_write *write = &session->writes[at];
    struct branch *branch = branch_of(session, fsm);

    if (at >= branch->writes) {
        branch->writes = at + 1;
        branch->index = fsm->index;
    } else {
        sim_violation(sim_world,
                      "order: write %zu of client %u (session %" PRIu64 ", sequence %" PRIu64
                      ") takes effect at %" PRIu64 ", after write %zu at %" PRIu64,
                      at + 1, session->client, session->id, write->sequence, fsm->index,
                      branch->writes, branch->index);
    }
}

__typeof__(vxc_session_check_sequence) __real_vxc_session_check_sequence,
    __wrap_vxc_session_check_sequence;
__typeof__(vxc_session_cache_reply) __real_vxc_session_cache_reply, __wrap_vxc_session_cache_reply;

/* The state machine calls this for every committed command that has a sequence. */
int __wrap_vxc_session_check_sequence(struct vxc_fsm *fsm, const struct vxc_command *command,
                                      struct vxc_result *result)
{
    const int rv = __real_vxc_session_check_sequence(fsm, command, result);
    struct ordered_write *write = rv == VXC_EBUSY && !sim_world->is_replaying
                                      ? find_write(find_session(fsm, command), command->sequence)
                                      : NULL;

    if (write != NULL && write->is_at_gateway) {
        write->is_at_gateway = false;
        sim_world->counts.cache_refusals++;
    }
    return rv;
}

/* It calls this for those that it has executed. */
void __wrap_vxc_session_cache_reply(struct vxc_fsm *fsm, const struct vxc_command *command,
                                    const struct vxc_result *result)
{
    struct ordered_session *session = find_session(fsm, command);
    struct ordered_write *write = find_write(session, command->sequence);

    if (write != NULL && !sim_world->is_replaying &&
        (sim_world->witness != NULL || !write->is_executed)) {
        write->is_executed = true;
        if (result->code == 0) {
            take_effect(session, (size_t)(write - session->writes), fsm);
        }
    }
    __real_vxc_session_cache_reply(fsm, command, result);
}
