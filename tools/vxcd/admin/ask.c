#include "ask.h"

#include "base/clock.h"
#include "base/memory.h"
#include "client/payload.h"
#include "node/local_client.h"

#include <stdio.h>

struct asker {
    struct vxc_node *node;         /* borrowed */
    struct vxc_local_client *talk; /* of the last question; NULL = there was none */
    uint64_t asked_ns;
    uint64_t told_ns; /* when it was answered; 0 = it is not yet */
    json_t *status;   /* the last one; NULL = it was a refusal */
    char why[VXC_ERROR_TEXT_MAX];
};

static uint64_t now_ns(void)
{
    const struct vxc_clock *clock = vxc_clock_system();

    return clock->monotonic_ns(clock->data);
}

static void ask(struct asker *a)
{
    /* Else a node with too many clients would look dead. */
    const struct vxc_connection_who who = {.takes_no_place = true};
    const struct vxc_request request = vxc_request(VXC_CALL_STATUS);

    vxc_local_client_close(a->talk);
    a->asked_ns = now_ns();
    a->told_ns = 0;
    a->talk = vxc_local_client_open(a->node, &who, NULL);
    if (a->talk != NULL) {
        (void)vxc_local_client_request(a->talk, &request);
    }
}

static void take(struct asker *a)
{
    const struct vxc_reply *reply = vxc_local_client_reply(a->talk, 0);

    json_decref(a->status);
    a->status = reply->code != 0
                    ? NULL
                    : json_loadb((const char *)reply->value.data, reply->value.size, 0, NULL);
    (void)snprintf(a->why, sizeof a->why, "%s",
                   reply->code == 0 ? "out of memory" : reply->message);
}

/* What has been asked, if the answer comes in time. */
static void hear(struct asker *a)
{
    if (a->talk != NULL && a->told_ns == 0) {
        a->told_ns = vxc_local_client_wait(a->talk, a->asked_ns / 1000000u + ASK_PATIENCE_MS);
        if (a->told_ns != 0) {
            take(a);
        }
    }
}

void asker_look(struct asker *a, struct ask_look *look)
{
    *look = (struct ask_look){.why = a->why};
    hear(a); /* an answer that came when patience had ended may be old by now */
    if (a->talk == NULL ||
        (a->told_ns != 0 && now_ns() - a->told_ns >= ASK_FRESH_MS * 1000000ull)) {
        ask(a);
        hear(a);
    }
    if (a->talk == NULL) {
        (void)snprintf(a->why, sizeof a->why, "out of memory");
        return;
    }
    if (a->told_ns == 0) {
        (void)snprintf(a->why, sizeof a->why, "its loop has stood still for %llu ms",
                       (unsigned long long)((now_ns() - a->asked_ns) / 1000000u));
        return;
    }
    look->status = a->status;
    look->text = vxc_slice_of(vxc_local_client_reply(a->talk, 0)->value);
    look->delay_s = (double)(a->told_ns - a->asked_ns) * 1e-9;
}

struct asker *asker_create(struct vxc_node *node)
{
    struct asker *a = vxc_calloc(1, sizeof *a);

    if (a != NULL) {
        a->node = node;
    }
    return a;
}

void asker_free(struct asker *a)
{
    if (a != NULL) {
        vxc_local_client_close(a->talk);
        json_decref(a->status);
        vxc_free(a);
    }
}
