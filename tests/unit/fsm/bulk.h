/* The fixture for large states: entries of many commands, the rows that each entry changes, and the
 * background work that a primary would propose. Every command must succeed. Events are dropped. */
#ifndef TESTS_UNIT_FSM_BULK_H
#define TESTS_UNIT_FSM_BULK_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "fixture.h"

#define BULK_NAMESPACE   "tenant"
#define BULK_LONG_TTL_MS (30LL * 24 * 3600 * 1000) /* no test lets this much time pass */

enum { BULK_SHORT_TTL_MS = 1000, BULK_NAMES = 8 };

/* Uncommitted changes of the table, after the write-back of resident objects. */
struct bulk_changes {
    uint64_t rows, bytes;
};

struct bulk {
    struct fixture f;
    uint64_t allowance;            /* items that an entry removes itself */
    uint64_t namespace_id;         /* of all commands; at first that of BULK_NAMESPACE */
    uint32_t queued;               /* commands in f.entry */
    uint64_t last_ticket;          /* also serves as the id of state syncs */
    bool applied[VXC_OP_NUMBERS];  /* the operations since the test last cleared this */
    struct vxc_result last_result; /* without its value; `next` is valid until the next result */
    struct vxc_buffer list, next;
    char names[BULK_NAMES][32];
    unsigned name_count;
};

void bulk_open(struct bulk *b, unsigned format, uint64_t allowance);
void bulk_close(struct bulk *b);
void bulk_restart(struct bulk *b);

/* The prefix and a number of fixed width; valid for BULK_NAMES calls. */
const char *bulk_name(struct bulk *b, const char *prefix, unsigned number);

/* Collects the items of an encoded list. bulk_list() ends it; it is valid until the next item. */
void bulk_list_add(struct bulk *b, struct vxc_slice item);
void bulk_list_add_command(struct bulk *b, struct vxc_command command);
struct vxc_slice bulk_list(struct bulk *b);

/* ---- commands, which are queued for the next entry ---- */

void bulk_add(struct bulk *b, struct vxc_command command);
void bulk_write(struct bulk *b, uint16_t op, const char *name, const char *key, const char *value);
void bulk_put(struct bulk *b, const char *map, const char *key, int64_t ttl_ms);
void bulk_add_as(struct bulk *b, uint64_t session, uint16_t op, const char *name, const char *key);
void bulk_register(struct bulk *b, uint64_t session, const char *address, unsigned seq);
/* Each call has a ticket of its own. wait_ms -1 = forever. */
void bulk_acquire(struct bulk *b, uint64_t session, const char *lock, int64_t wait_ms);
void bulk_watch(struct bulk *b, uint64_t session, enum vxc_watch_kind kind, const char *name);
void bulk_join_ephemeral(struct bulk *b, uint64_t session, const char *pattern);
void bulk_expire_session(struct bulk *b, uint64_t session, uint64_t flags);
void bulk_limit_namespace(struct bulk *b, const char *name, uint64_t bytes);
/* `certificate` may be NULL. */
void bulk_set_user(struct bulk *b, const char *name, const char *certificate);
/* Must be the first command of its entry. */
void bulk_fail_over(struct bulk *b);

/* ---- entries ---- */

/* Applies the queued commands, or else an empty entry. Returns the last result. */
const struct vxc_result *bulk_apply(struct bulk *b);
/* These two apply the queued commands too. */
uint64_t bulk_open_session(struct bulk *b);
uint64_t bulk_ensure_namespace(struct bulk *b, const char *name);

/* Commits, and returns what was uncommitted. */
struct bulk_changes bulk_commit(struct bulk *b);
/* Applies and commits background entries until nothing is reclaimable. Returns the most rows, and
 * the most bytes, that one of them changed. */
struct bulk_changes bulk_drain(struct bulk *b);

#endif
