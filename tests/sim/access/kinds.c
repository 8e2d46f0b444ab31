#include "kinds.h"

#include "../world.h"

#include <inttypes.h>
#include <stdio.h>

/* From the tables of the protocol pages and docs/operators/security.md. */
const struct kind kinds[] = {
    {VXC_KIND_HELLO, LEVEL_NONE, SCOPE_NONE, false},
    {VXC_KIND_PING, LEVEL_NONE, SCOPE_NONE, false},

    {VXC_KIND_NAMESPACE_LIST, LEVEL_ANY, SCOPE_NONE, false},
    {VXC_KIND_SESSION_RESUME, LEVEL_ANY, SCOPE_NONE, false},
    {VXC_KIND_SESSION_CLOSE, LEVEL_ANY, SCOPE_NONE, false},
    {VXC_KIND_STATUS, LEVEL_ANY, SCOPE_NONE, false},
    {VXC_KIND_MEMBER_LIST, LEVEL_ANY, SCOPE_NONE, false},
    {VXC_KIND_LIMIT_LIST, LEVEL_ANY, SCOPE_NONE, false},

    {VXC_KIND_USE_NAMESPACE, LEVEL_READ, SCOPE_SOME, false},
    {VXC_KIND_SESSION_OPEN, LEVEL_READ, SCOPE_SOME, false},
    {VXC_KIND_WATCH_REMOVE, LEVEL_READ, SCOPE_SOME, false},

    {VXC_KIND_SESSION_GET, LEVEL_READ, SCOPE_SESSION, false},

    {VXC_KIND_WATCH_ADD, LEVEL_READ, SCOPE_WATCH, false},

    {VXC_KIND_TRANSACTION, LEVEL_WRITE, SCOPE_TRANSACTION, false},
    {VXC_KIND_FENCED_WRITE, LEVEL_WRITE, SCOPE_TRANSACTION, true},

    {VXC_KIND_SESSION_EXPIRE, LEVEL_ADMIN, SCOPE_WHOLE, false},
    {VXC_KIND_NAMESPACE_PRUNE, LEVEL_ADMIN, SCOPE_WHOLE, false},

    {VXC_KIND_GET_NODES, LEVEL_READ, SCOPE_WHOLE, false},
    {VXC_KIND_LOCK_SYNC, LEVEL_READ, SCOPE_WHOLE, false},
    {VXC_KIND_SESSION_LIST, LEVEL_READ, SCOPE_WHOLE, false},
    {VXC_KIND_CONNECTION_LIST, LEVEL_READ, SCOPE_WHOLE, false},
    {VXC_KIND_LOCK_SEARCH, LEVEL_READ, SCOPE_WHOLE, false},
    {VXC_KIND_NAMESPACE_USAGE, LEVEL_READ, SCOPE_WHOLE, false},
    {VXC_KIND_MAP_LIST, LEVEL_READ, SCOPE_WHOLE, false},
    {VXC_KIND_SET_LIST, LEVEL_READ, SCOPE_WHOLE, false},
    {VXC_KIND_MULTIMAP_LIST, LEVEL_READ, SCOPE_WHOLE, false},
    {VXC_KIND_COUNTER_LIST, LEVEL_READ, SCOPE_WHOLE, false},
    {VXC_KIND_LOCK_LIST, LEVEL_READ, SCOPE_WHOLE, false},
    {VXC_KIND_REGISTRATION_GET, LEVEL_READ, SCOPE_WHOLE, false},
    {VXC_KIND_REGISTRATION_LIST, LEVEL_READ, SCOPE_WHOLE, false},
    {VXC_KIND_NODE_GET, LEVEL_READ, SCOPE_WHOLE, false},
    {VXC_KIND_NODE_LIST, LEVEL_READ, SCOPE_WHOLE, false},

    {VXC_KIND_JOIN, LEVEL_WRITE, SCOPE_WHOLE, false},
    {VXC_KIND_LEAVE, LEVEL_WRITE, SCOPE_WHOLE, false},
    {VXC_KIND_STATE_SYNC, LEVEL_WRITE, SCOPE_WHOLE, false},
    {VXC_KIND_REGISTRATION_ADD, LEVEL_WRITE, SCOPE_WHOLE, false},
    {VXC_KIND_REGISTRATION_REMOVE, LEVEL_WRITE, SCOPE_WHOLE, false},
    {VXC_KIND_REGISTRATION_RESYNC, LEVEL_WRITE, SCOPE_WHOLE, false},
    {VXC_KIND_NODE_JOIN, LEVEL_WRITE, SCOPE_WHOLE, false},
    {VXC_KIND_NODE_START, LEVEL_WRITE, SCOPE_WHOLE, false},
    {VXC_KIND_NODE_SET_INFO, LEVEL_WRITE, SCOPE_WHOLE, false},
    {VXC_KIND_NODE_LEAVE, LEVEL_WRITE, SCOPE_WHOLE, false},

    {VXC_KIND_LEGACY_MAP_GET, LEVEL_READ, SCOPE_OBJECT, false},
    {VXC_KIND_LEGACY_MAP_SIZE, LEVEL_READ, SCOPE_OBJECT, false},
    {VXC_KIND_LEGACY_SET_CONTAINS, LEVEL_READ, SCOPE_OBJECT, false},
    {VXC_KIND_LEGACY_SET_SIZE, LEVEL_READ, SCOPE_OBJECT, false},
    {VXC_KIND_LEGACY_COUNTER_GET, LEVEL_READ, SCOPE_OBJECT, false},
    {VXC_KIND_LEGACY_MULTIMAP_GET, LEVEL_READ, SCOPE_OBJECT, false},
    {VXC_KIND_LEGACY_MULTIMAP_SIZE, LEVEL_READ, SCOPE_OBJECT, false},
    {VXC_KIND_LEGACY_MULTIMAP_KEY_SIZE, LEVEL_READ, SCOPE_OBJECT, false},
    {VXC_KIND_LEGACY_CONTAINS_KEY, LEVEL_READ, SCOPE_OBJECT, false},
    {VXC_KIND_LEGACY_CONTAINS_VALUE, LEVEL_READ, SCOPE_OBJECT, false},
    {VXC_KIND_LEGACY_CONTAINS_ENTRY, LEVEL_READ, SCOPE_OBJECT, false},
    {VXC_KIND_LEGACY_KEYS, LEVEL_READ, SCOPE_OBJECT, false},
    {VXC_KIND_LEGACY_VALUES, LEVEL_READ, SCOPE_OBJECT, false},
    {VXC_KIND_LEGACY_ENTRIES, LEVEL_READ, SCOPE_OBJECT, false},
    {VXC_KIND_WATCH_CHANGES, LEVEL_READ, SCOPE_OBJECT, false},
    {VXC_KIND_MAP_GET, LEVEL_READ, SCOPE_OBJECT, false},
    {VXC_KIND_MAP_CONTAINS, LEVEL_READ, SCOPE_OBJECT, false},
    {VXC_KIND_MAP_SIZE, LEVEL_READ, SCOPE_OBJECT, false},
    {VXC_KIND_MAP_SCAN, LEVEL_READ, SCOPE_OBJECT, false},
    {VXC_KIND_SET_CONTAINS, LEVEL_READ, SCOPE_OBJECT, false},
    {VXC_KIND_SET_SIZE, LEVEL_READ, SCOPE_OBJECT, false},
    {VXC_KIND_SET_SCAN, LEVEL_READ, SCOPE_OBJECT, false},
    {VXC_KIND_MULTIMAP_GET, LEVEL_READ, SCOPE_OBJECT, false},
    {VXC_KIND_MULTIMAP_CONTAINS_KEY, LEVEL_READ, SCOPE_OBJECT, false},
    {VXC_KIND_MULTIMAP_CONTAINS_VALUE, LEVEL_READ, SCOPE_OBJECT, false},
    {VXC_KIND_MULTIMAP_CONTAINS_ENTRY, LEVEL_READ, SCOPE_OBJECT, false},
    {VXC_KIND_MULTIMAP_SIZE, LEVEL_READ, SCOPE_OBJECT, false},
    {VXC_KIND_MULTIMAP_KEY_SIZE, LEVEL_READ, SCOPE_OBJECT, false},
    {VXC_KIND_MULTIMAP_SCAN, LEVEL_READ, SCOPE_OBJECT, false},
    {VXC_KIND_COUNTER_GET, LEVEL_READ, SCOPE_OBJECT, false},
    {VXC_KIND_LOCK_GET, LEVEL_READ, SCOPE_OBJECT, false},

    {VXC_KIND_CREATE_MAP, LEVEL_WRITE, SCOPE_OBJECT, false},
    {VXC_KIND_LEGACY_MAP_PUT, LEVEL_WRITE, SCOPE_OBJECT, false},
    {VXC_KIND_LEGACY_MAP_REMOVE, LEVEL_WRITE, SCOPE_OBJECT, false},
    {VXC_KIND_CREATE_SET, LEVEL_WRITE, SCOPE_OBJECT, false},
    {VXC_KIND_LEGACY_SET_ADD, LEVEL_WRITE, SCOPE_OBJECT, false},
    {VXC_KIND_LEGACY_SET_REMOVE, LEVEL_WRITE, SCOPE_OBJECT, false},
    {VXC_KIND_CREATE_COUNTER, LEVEL_WRITE, SCOPE_OBJECT, false},
    {VXC_KIND_COUNTER_INCREMENT, LEVEL_WRITE, SCOPE_OBJECT, false},
    {VXC_KIND_CREATE_LOCK, LEVEL_WRITE, SCOPE_OBJECT, false},
    {VXC_KIND_LEGACY_LOCK_ACQUIRE, LEVEL_WRITE, SCOPE_OBJECT, false},
    {VXC_KIND_LEGACY_LOCK_RELEASE, LEVEL_WRITE, SCOPE_OBJECT, false},
    {VXC_KIND_CREATE_MULTIMAP, LEVEL_WRITE, SCOPE_OBJECT, false},
    {VXC_KIND_LEGACY_MULTIMAP_PUT, LEVEL_WRITE, SCOPE_OBJECT, false},
    {VXC_KIND_LEGACY_MULTIMAP_REMOVE, LEVEL_WRITE, SCOPE_OBJECT, false},
    {VXC_KIND_MULTIMAP_REMOVE_VALUE, LEVEL_WRITE, SCOPE_OBJECT, false},
    {VXC_KIND_LEGACY_CLEAR, LEVEL_WRITE, SCOPE_OBJECT, false},
    {VXC_KIND_MAP_PUT, LEVEL_WRITE, SCOPE_OBJECT, false},
    {VXC_KIND_MAP_PUT_IF_ABSENT, LEVEL_WRITE, SCOPE_OBJECT, false},
    {VXC_KIND_MAP_REMOVE, LEVEL_WRITE, SCOPE_OBJECT, false},
    {VXC_KIND_MAP_REMOVE_IF, LEVEL_WRITE, SCOPE_OBJECT, false},
    {VXC_KIND_MAP_REPLACE, LEVEL_WRITE, SCOPE_OBJECT, false},
    {VXC_KIND_MAP_REPLACE_IF, LEVEL_WRITE, SCOPE_OBJECT, false},
    {VXC_KIND_MAP_TOUCH, LEVEL_WRITE, SCOPE_OBJECT, false},
    {VXC_KIND_MAP_CLEAR, LEVEL_WRITE, SCOPE_OBJECT, false},
    {VXC_KIND_MAP_DESTROY, LEVEL_WRITE, SCOPE_OBJECT, false},
    {VXC_KIND_MAP_CREATE, LEVEL_WRITE, SCOPE_OBJECT, false},
    {VXC_KIND_SET_ADD, LEVEL_WRITE, SCOPE_OBJECT, false},
    {VXC_KIND_SET_REMOVE, LEVEL_WRITE, SCOPE_OBJECT, false},
    {VXC_KIND_SET_CLEAR, LEVEL_WRITE, SCOPE_OBJECT, false},
    {VXC_KIND_SET_DESTROY, LEVEL_WRITE, SCOPE_OBJECT, false},
    {VXC_KIND_SET_CREATE, LEVEL_WRITE, SCOPE_OBJECT, false},
    {VXC_KIND_MULTIMAP_PUT, LEVEL_WRITE, SCOPE_OBJECT, false},
    {VXC_KIND_MULTIMAP_REMOVE, LEVEL_WRITE, SCOPE_OBJECT, false},
    {VXC_KIND_MULTIMAP_REMOVE_KEY, LEVEL_WRITE, SCOPE_OBJECT, false},
    {VXC_KIND_MULTIMAP_CLEAR, LEVEL_WRITE, SCOPE_OBJECT, false},
    {VXC_KIND_MULTIMAP_DESTROY, LEVEL_WRITE, SCOPE_OBJECT, false},
    {VXC_KIND_MULTIMAP_CREATE, LEVEL_WRITE, SCOPE_OBJECT, false},
    {VXC_KIND_COUNTER_ADD, LEVEL_WRITE, SCOPE_OBJECT, false},
    {VXC_KIND_COUNTER_COMPARE_AND_SET, LEVEL_WRITE, SCOPE_OBJECT, false},
    {VXC_KIND_COUNTER_DESTROY, LEVEL_WRITE, SCOPE_OBJECT, false},
    {VXC_KIND_LOCK_ACQUIRE, LEVEL_WRITE, SCOPE_OBJECT, false},
    {VXC_KIND_LOCK_CANCEL, LEVEL_WRITE, SCOPE_OBJECT, false},
    {VXC_KIND_LOCK_RELEASE, LEVEL_WRITE, SCOPE_OBJECT, false},
    {VXC_KIND_LOCK_DESTROY, LEVEL_WRITE, SCOPE_OBJECT, false},

    {VXC_KIND_DUMP, LEVEL_OPERATOR, SCOPE_NONE, false},
    {VXC_KIND_SNAPSHOT_END, LEVEL_OPERATOR, SCOPE_NONE, false},
    {VXC_KIND_CHECKPOINT, LEVEL_OPERATOR, SCOPE_NONE, false},
    {VXC_KIND_USER_LIST, LEVEL_OPERATOR, SCOPE_NONE, false},
    {VXC_KIND_USER_SET, LEVEL_OPERATOR, SCOPE_NONE, false},
    {VXC_KIND_USER_REMOVE, LEVEL_OPERATOR, SCOPE_NONE, false},
    {VXC_KIND_LIMIT_SET, LEVEL_OPERATOR, SCOPE_NONE, false},
    {VXC_KIND_NAMESPACE_REMOVE, LEVEL_OPERATOR, SCOPE_NONE, false}, /* of an unused name */
    {VXC_KIND_MEMBER_TRANSFER, LEVEL_OPERATOR, SCOPE_NONE, false},

    /* Simulated nodes have no snapshot files, members.c changes the members, and this workload has
     * no second site. */
    {VXC_KIND_SNAPSHOT_BEGIN, LEVEL_OPERATOR, SCOPE_NONE, true},
    {VXC_KIND_SNAPSHOT_GET, LEVEL_OPERATOR, SCOPE_NONE, true},
    {VXC_KIND_SNAPSHOT_READ, LEVEL_OPERATOR, SCOPE_NONE, true},
    {VXC_KIND_MEMBER_ADD, LEVEL_OPERATOR, SCOPE_NONE, true},
    {VXC_KIND_MEMBER_PROMOTE, LEVEL_OPERATOR, SCOPE_NONE, true},
    {VXC_KIND_MEMBER_DEMOTE, LEVEL_OPERATOR, SCOPE_NONE, true},
    {VXC_KIND_MEMBER_REMOVE, LEVEL_OPERATOR, SCOPE_NONE, true},
    {VXC_KIND_SITE_SWITCHOVER, LEVEL_OPERATOR, SCOPE_NONE, true},
    {VXC_KIND_SITE_FAILOVER, LEVEL_OPERATOR, SCOPE_NONE, true},
};
const unsigned kind_count = sizeof kinds / sizeof kinds[0];

const struct kind *kind_find(uint16_t number)
{
    for (unsigned i = 0; i < kind_count; i++) {
        if (kinds[i].number == number) {
            return &kinds[i];
        }
    }
    return NULL;
}

enum target watch_target(unsigned watch_kind, struct vxc_slice name)
{
    return watch_kind <= VXC_WATCH_LOCK ? object_of(name) : TARGET_WHOLE;
}

void kinds_check_complete(struct world *world)
{
    size_t count;
    const struct vxc_message_schema *schemas = vxc_message_schemas(&count);

    for (size_t i = 0; i < count; i++) {
        const uint16_t number = schemas[i].kind;
        const bool is_peer = number >= VXC_KIND_PEER_HELLO && number <= VXC_KIND_PEER_LAST;
        /* These add no content that needs a permission. */
        const bool is_transport = number == VXC_KIND_FRAGMENT || number == VXC_KIND_EVENT_RENEWAL ||
                                  number == VXC_KIND_EVENT_CLOSING;
        const bool is_known = schemas[i].role == VXC_ROLE_EVENT
                                  ? number >= VXC_KIND_EVENT_DATA && number <= VXC_KIND_EVENT_CHANGE
                                  : !vxc_message_is_request(number) ||
                                        (kind_find(number) != NULL && number < SIM_KINDS_MAX);

        if (!is_peer && !is_transport && !is_known) {
            sim_violation(world, "access: the model does not know the kind %s: add it to %s",
                          schemas[i].name, "tests/sim/access/kinds.c");
        }
    }
}

static unsigned report_gap(uint64_t count, const char *what, const char *name)
{
    if (count == 0) {
        printf("VIOLATION: coverage: no seed had %s %s\n", what, name);
    }
    return count == 0;
}

bool kinds_are_covered(const struct sim_counts *counts)
{
    static const char *const watches[WATCH_KINDS + 1] = {
        NULL, "map", "set", "multimap", "counter", "lock", "members", "registrations"};
    const struct sim_coverage *coverage = &counts->coverage;
    unsigned gaps = 0;

    for (unsigned i = 0; i < kind_count; i++) {
        const uint16_t number = kinds[i].number;
        const char *name = vxc_message_schema(number)->name;

        gaps += report_gap(coverage->served[number], "a permitted", name);
        if (number != VXC_KIND_PING) {
            gaps += report_gap(coverage->denied[number], "a denied", name);
        }
    }
    for (uint16_t i = VXC_KIND_EVENT_DATA; i <= VXC_KIND_EVENT_CHANGE; i++) {
        gaps += report_gap(coverage->served[i], "an", vxc_message_schema(i)->name);
    }
    for (unsigned i = 1; i <= WATCH_KINDS; i++) {
        gaps += report_gap(coverage->served[SIM_KINDS_MAX + i], "an event of a watch of kind",
                           watches[i]);
        gaps +=
            report_gap(coverage->denied[SIM_KINDS_MAX + i], "a denied watch of kind", watches[i]);
    }
#define X(field, name) gaps += report_gap(counts->field, "any", name);
    SIM_ACCESS_COUNTS(X)
#undef X
    gaps += report_gap(counts->stale_reads, "any", "stale_reads");
    gaps += report_gap(counts->images, "any", "images");
    return gaps == 0;
}
