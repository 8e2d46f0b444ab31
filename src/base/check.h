/* Assertions that stay on in release builds, and fatal errors. Assertions guard invariants only;
 * invalid input (network, disk, user) yields an error code.
 */
#ifndef VXC_BASE_CHECK_H
#define VXC_BASE_CHECK_H

#include <stdint.h>

/* Exempts a large local on a hot path from automatic zeroing (-ftrivial-auto-var-init). It must be
 * written before it is read. */
#if __has_attribute(uninitialized)
#define VXC_UNINITIALIZED __attribute__((uninitialized))
#else
#define VXC_UNINITIALIZED
#endif

/* Marks a byte array that a string literal fills completely, without its terminator. */
#if __has_attribute(nonstring)
#define VXC_NONSTRING __attribute__((nonstring))
#else
#define VXC_NONSTRING
#endif

/* Aborts with a report if the condition is false. One fact per check, no side effects. */
#define vxc_check(condition)                                                                       \
    ((condition) ? (void)0 : vxc_check_failed(#condition, __FILE__, __LINE__, __func__))

/* Whether a node calls the vxc_<noun>_invariant() functions after every turn: 1 in sanitizer, fuzz
 * and coverage builds. The functions exist in every build, because the simulator always calls them.
 *
 *     if (VXC_INVARIANTS) { vxc_replica_invariant(replica); } */
#ifndef VXC_INVARIANTS
#define VXC_INVARIANTS 0
#endif

enum {
    /* fewest steps between two invariant scans; even a short scan costs more than the other
     * checks */
    VXC_SCAN_PERIOD_MIN = 16,
    /* items that invariant checks scan per step on average: a few percent of a simulated turn */
    VXC_SCAN_ITEMS_PER_STEP = 2,
    VXC_SCAN_ITEMS_MAX = 32768, /* a longer scan under a sanitizer would delay heartbeats */
};

/* Whether an invariant function scans a structure of this size at this step. Larger ones are
 * scanned less often, so that the cost per step is constant. Tests pass step 0 to force a scan. */
static inline bool vxc_invariant_scan_is_due(uint64_t step, uint64_t items)
{
    /* The scan period is a power of two, so that a scan is not missed when the item count
     * changes. */
    const uint64_t steps = (items / VXC_SCAN_ITEMS_PER_STEP) | (VXC_SCAN_PERIOD_MIN - 1);
    const uint64_t mask = UINT64_MAX >> __builtin_clzll(steps);

    return step == 0 || ((step & mask) == 0 && items <= VXC_SCAN_ITEMS_MAX);
}

/* Prints the expression, its location and a stack trace to stderr, then aborts. */
[[noreturn]] void vxc_check_failed(const char *condition, const char *file, int line,
                                   const char *function);

/* Prints the message and exits after an unrecoverable failure, such as a failed flush. Exit status
 * 70 makes a supervisor restart the process. */
[[noreturn]] void vxc_fatal(const char *format, ...) __attribute__((format(printf, 1, 2)));

/* Like vxc_fatal(), for corrupt stored data. Exits with status 6, because a restart will not
 * help. */
[[noreturn]] void vxc_fatal_corruption(const char *format, ...)
    __attribute__((format(printf, 1, 2)));

/* A cleanup, such as removing incomplete files, that vxc_fatal or vxc_fatal_corruption runs after
 * printing the message, while other threads still run. `run` may only make system calls, because
 * memory may be exhausted. */
struct vxc_fatal_hook {
    void (*run)(void *data);
    void *data;
    struct vxc_fatal_hook *next; /* private */
};

/* The hook is borrowed until it is removed. Thread-safe. */
void vxc_fatal_hook_add(struct vxc_fatal_hook *hook);
void vxc_fatal_hook_remove(struct vxc_fatal_hook *hook);

#endif
