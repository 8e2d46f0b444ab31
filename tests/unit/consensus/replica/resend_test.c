/* What the primary resends to a follower that drops the entries it receives. */
#include "unit/consensus/cluster.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

enum {
    TURNS_S = 200, /* a turn is 5 ms */
    BACKLOG = 100, /* entries */
    VALUE_SIZE = 10000,
};

static enum cause { NO_CAUSE, LOG_FULL, RESERVE_ONLY, LOW_MEMORY } cause;
static const struct world *follower;
static uint64_t entries_received;

__typeof__(vxc_log_append) __real_vxc_log_append, __wrap_vxc_log_append;
__typeof__(vxc_log_memory_bytes) __real_vxc_log_memory_bytes, __wrap_vxc_log_memory_bytes;
__typeof__(vxc_replica_receive) __real_vxc_replica_receive, __wrap_vxc_replica_receive;
__typeof__(vxc_store_space) __wrap_vxc_store_space;

int __wrap_vxc_log_append(struct vxc_log *log, uint64_t index, uint64_t term, uint16_t type,
                          struct vxc_slice payload)
{
    return cause == LOG_FULL && log == follower->log
               ? VXC_ENOSPC
               : __real_vxc_log_append(log, index, term, type, payload);
}

uint64_t __wrap_vxc_log_memory_bytes(const struct vxc_log *log)
{
    return cause == LOW_MEMORY && log == follower->log ? UINT32_MAX
                                                       : __real_vxc_log_memory_bytes(log);
}

bool __wrap_vxc_store_space(struct vxc_store *store, struct vxc_store_space *space)
{
    const bool full = cause == RESERVE_ONLY && store == follower->store;

    *space = (struct vxc_store_space){.disk_free = full ? 0 : 100000ull * VXC_MIB};
    return true;
}

int __wrap_vxc_replica_receive(struct vxc_replica *replica, const struct vxc_peer_message *message)
{
    if (cause != NO_CAUSE && replica == follower->replica && message->type == VXC_PEER_ENGINE &&
        message->engine.type == VXC_ENGINE_APPEND) {
        entries_received += message->engine.append.count;
    }
    return __real_vxc_replica_receive(replica, message);
}

/* A second of idling and a second of writes together cost less than the backlog once. */
static void check_retries(struct cluster *c, uint64_t id)
{
    entries_received = 0;
    turns(c, TURNS_S);
    for (int i = 0; i < TURNS_S / 4; i++) {
        put(c, id, "small", "1");
    }
    assert_in_range(entries_received, 2, BACKLOG - 1);
    assert_int_equal(primary(c), id);
}

static void check(enum cause why)
{
    static char value[VALUE_SIZE + 1];
    struct cluster c;
    uint64_t id;

    cause = NO_CAUSE;
    memset(value, 'v', VALUE_SIZE);
    cluster_create_of(&c, 3);
    c.frame_bytes = 4 * VALUE_SIZE;
    id = primary(&c);
    settle(&c);
    follower = &c.worlds[another(&c, id)];
    cause = why;
    turns(&c, TURNS_S);
    for (int i = 0; i < BACKLOG; i++) {
        put(&c, id, "large", value);
    }
    assert_true(vxc_log_last_index(follower->log) + BACKLOG <=
                vxc_log_last_index(c.worlds[id].log));
    check_retries(&c, id);

    crash(&c, id); /* the next primary knows nothing about the follower */
    start_node(&c, id);
    id = primary(&c);
    turns(&c, TURNS_S);
    check_retries(&c, id);

    cause = NO_CAUSE;
    turns(&c, TURNS_S);
    assert_int_equal(vxc_log_last_index(follower->log), vxc_log_last_index(c.worlds[id].log));
    cluster_destroy(&c);
}

static void the_backlog_is_not_resent_to_a_follower_whose_log_is_full(void **state)
{
    (void)state;
    check(LOG_FULL);
}

static void the_backlog_is_not_resent_to_a_follower_without_free_disk_space(void **state)
{
    (void)state;
    check(RESERVE_ONLY);
}

static void the_backlog_is_not_resent_to_a_follower_that_is_low_on_memory(void **state)
{
    (void)state;
    check(LOW_MEMORY);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_backlog_is_not_resent_to_a_follower_whose_log_is_full),
        cmocka_unit_test(the_backlog_is_not_resent_to_a_follower_without_free_disk_space),
        cmocka_unit_test(the_backlog_is_not_resent_to_a_follower_that_is_low_on_memory),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
