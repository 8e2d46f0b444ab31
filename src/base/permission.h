/* Permission levels, which requests require and users are granted.
 *
 * Each level up to operator includes those below it. Monitor is separate: it includes only "any",
 * and operator includes it. A caller's permissions are a bit set, so a request is checked with one
 * AND. The numbers are stored and sent, so they never change meaning.
 */
#ifndef VXC_BASE_PERMISSION_H
#define VXC_BASE_PERMISSION_H

#include <stdint.h>

/* X(NAME, number, text) */
#define VXC_LEVEL_MAP(X)                                                                           \
    X(ANY, 0, "any")           /* any admitted client */                                           \
    X(READ, 1, "read")         /* reads a namespace */                                             \
    X(WRITE, 2, "write")       /* writes to a namespace */                                         \
    X(ADMIN, 3, "admin")       /* expires others' sessions in a namespace */                       \
    X(OPERATOR, 4, "operator") /* users, members, snapshots, dumps; all namespaces */              \
    X(MONITOR, 5, "monitor")   /* metrics on the admin port */

enum vxc_level : uint8_t {
#define X(NAME, number, text) VXC_LEVEL_##NAME = (number),
    VXC_LEVEL_MAP(X)
#undef X
};

/* The bit that a request of this level requires. */
#define VXC_LEVEL_BIT(level) (1u << (level))
#define VXC_PERMISSIONS_ALL  ((2u << VXC_LEVEL_MONITOR) - 1u)

/* The bits that a grant of this level gives. */
static inline uint8_t vxc_level_bits(enum vxc_level level)
{
    switch (level) {
    case VXC_LEVEL_OPERATOR:
        return VXC_PERMISSIONS_ALL;
    case VXC_LEVEL_MONITOR:
        return VXC_LEVEL_BIT(VXC_LEVEL_MONITOR) | VXC_LEVEL_BIT(VXC_LEVEL_ANY);
    default:
        return (uint8_t)((2u << level) - 1u);
    }
}

#endif
