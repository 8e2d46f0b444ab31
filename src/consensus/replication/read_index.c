#include "consensus/replication/read_index.h"

#include "base/check.h"
#include "base/minmax.h"

void vxc_read_index_init(struct vxc_read_index *reads)
{
    *reads = (struct vxc_read_index){.next_round = 1};
}

uint64_t vxc_read_index_add_read(struct vxc_read_index *reads, uint32_t spacing_ms)
{
    const uint64_t due_ms = reads->probed_ms + spacing_ms;

    reads->due_ms = reads->has_new_reads ? vxc_min_u64(reads->due_ms, due_ms) : due_ms;
    reads->has_new_reads = true;
    return reads->next_round;
}

bool vxc_read_index_has_waiting_reads(const struct vxc_read_index *reads)
{
    return reads->has_new_reads || reads->count > 0 || reads->withheld != 0;
}

bool vxc_read_index_has_overdue_round(const struct vxc_read_index *reads, uint64_t now_ms,
                                      uint64_t limit_ms)
{
    return reads->count > 0 && now_ms >= reads->rounds[0].begun_ms + limit_ms;
}

uint64_t vxc_read_index_begin_round(struct vxc_read_index *reads, uint64_t now_ms,
                                    uint64_t retry_ms)
{
    bool overdue = reads->count > 0 && now_ms - reads->probed_ms >= retry_ms;

    if (reads->has_new_reads && now_ms >= reads->due_ms && reads->count < VXC_READ_ROUNDS_MAX) {
        reads->rounds[reads->count].round = reads->next_round;
        reads->rounds[reads->count].begun_ms = now_ms;
        reads->count++;
        reads->next_round++;
        reads->has_new_reads = false;
    } else if (!overdue) {
        return 0;
    }
    reads->probed_ms = now_ms;
    return reads->next_round - 1;
}

uint64_t vxc_read_index_wait_ms(const struct vxc_read_index *reads, uint64_t now_ms,
                                uint64_t retry_ms)
{
    if (reads->has_new_reads && now_ms < reads->due_ms) {
        return vxc_min_u64(reads->due_ms - now_ms, retry_ms);
    }
    return vxc_read_index_has_waiting_reads(reads) ? retry_ms : UINT64_MAX;
}

uint64_t vxc_read_index_reserve_round(struct vxc_read_index *reads)
{
    /* reads already assigned this round are served when a later one is confirmed */
    return reads->next_round++;
}

void vxc_read_index_on_response(struct vxc_read_index *reads, uint64_t id, uint64_t round)
{
    if (round >= reads->next_round) {
        return; /* this round was never sent */
    }
    for (uint32_t i = 0; i < VXC_CONFIGURATION_MEMBERS_MAX; i++) {
        if (reads->responses[i].id == id || reads->responses[i].id == 0) {
            reads->responses[i].id = id;
            if (round > reads->responses[i].round) {
                reads->responses[i].round = round;
            }
            return;
        }
    }
    /* The table is full after membership changes. Clear it; current voters respond to the next
     * retry. */
    for (uint32_t i = 0; i < VXC_CONFIGURATION_MEMBERS_MAX; i++) {
        reads->responses[i].id = 0;
        reads->responses[i].round = 0;
    }
    reads->responses[0].id = id;
    reads->responses[0].round = round;
}

static uint64_t answered_round(const struct vxc_read_index *reads, uint64_t id)
{
    for (uint32_t i = 0; i < VXC_CONFIGURATION_MEMBERS_MAX; i++) {
        if (reads->responses[i].id == id) {
            return reads->responses[i].round;
        }
    }
    return 0;
}

/* Whether a majority of the voters has answered this round. The primary counts itself only if it is
 * a voter. */
static bool has_majority(const struct vxc_read_index *reads, uint64_t self, uint64_t round,
                         const struct vxc_configuration *configuration)
{
    uint32_t confirmed = 0;

    for (uint32_t i = 0; i < configuration->count; i++) {
        uint64_t id = configuration->members[i].id;

        if (configuration->members[i].role == VXC_MEMBER_VOTER &&
            (id == self || answered_round(reads, id) >= round)) {
            confirmed++;
        }
    }
    return confirmed > vxc_configuration_voters(configuration) / 2;
}

uint64_t vxc_read_index_take_confirmed_round(struct vxc_read_index *reads, uint64_t self,
                                             const struct vxc_configuration *committed,
                                             const struct vxc_configuration *newest)
{
    uint64_t round = 0;
    uint32_t done = 0;

    while (done < reads->count && has_majority(reads, self, reads->rounds[done].round, committed) &&
           has_majority(reads, self, reads->rounds[done].round, newest)) {
        round = reads->rounds[done].round;
        done++;
    }
    if (done == 0) {
        return 0;
    }
    reads->count -= done;
    for (uint32_t i = 0; i < reads->count; i++) {
        reads->rounds[i] = reads->rounds[i + done];
    }
    return round;
}

uint64_t vxc_read_index_abort(struct vxc_read_index *reads)
{
    uint64_t round = !vxc_read_index_has_waiting_reads(reads) ? 0 : reads->next_round;

    reads->next_round++; /* later reads must not share a round with the aborted ones */
    reads->has_new_reads = false;
    reads->count = 0;
    reads->withheld = 0;
    for (uint32_t i = 0; i < VXC_CONFIGURATION_MEMBERS_MAX; i++) {
        reads->responses[i].id = 0;
        reads->responses[i].round = 0;
    }
    return round;
}
