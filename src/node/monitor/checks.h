/* Is a node well? Each question has a name, by which it can be left out. /readyz asks those of
 * readiness; `vxc check` asks all of them, of each member. */
#ifndef VXC_NODE_MONITOR_CHECKS_H
#define VXC_NODE_MONITOR_CHECKS_H

#include "base/bytes.h"
#include "vxc/node.h"

#include <stdbool.h>

/* Entries that a member may lack of what is decided: a moment's worth of a loaded cluster. */
#define CHECK_BEHIND_MAX 10000

/* In the order of their weight. */
enum check_level { CHECK_OK, CHECK_WARNING, CHECK_CRITICAL };

enum { CHECK_WHY_SIZE = 256 }; /* bytes with NUL */

struct check {
    const char *name;
    const char *help;
    bool is_of_readiness; /* clients had better go elsewhere while it fails */
    /* `status`: of the node, as JSON. Writes why unless all is well. */
    enum check_level (*judge)(struct vxc_slice status, char why[CHECK_WHY_SIZE]);
};

extern const struct check vxc_checks[]; /* ends with name NULL */

/* Appends the results of the checks. `excluded` has one bit for each row of vxc_checks to leave out.
 * False: the node is not ready, and `first` is the reason of the first check that failed. */
bool vxc_checks_ready(struct vxc_slice status, enum vxc_readiness_format format, uint32_t excluded,
                      struct vxc_buffer *out, char first[CHECK_WHY_SIZE]);

/* Does it have all that its cluster has decided? Else `why` says what it waits for. */
bool vxc_checks_started(struct vxc_slice status, char why[CHECK_WHY_SIZE]);

/* Does the node know of a scheduled backup that is not overdue? */
bool vxc_checks_has_recent_backup(struct vxc_slice status);

#endif
