#include "node/data/corruption.h"

#include "node/node_internal.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

enum { LINE_SIZE = (VXC_CORRUPTION_KINDS + 1) * 21 + 1 }; /* decimal numbers with separators */

static const char file_name[] = "corruption";

void vxc_node_load_corruption(struct vxc_node *n)
{
    struct vxc_corruption loaded;
    char line[LINE_SIZE];
    char *at = line;
    bool valid = true;

    vxc_identity_read_line(&n->identity, file_name, line, sizeof line);
    for (size_t i = 0; i <= VXC_CORRUPTION_KINDS; i++) {
        const char *from = at;
        const uint64_t number = strtoull(from, &at, 10);

        valid = valid && at != from && number < INT64_MAX; /* JSON readers support only 63 bits */
        *(i < VXC_CORRUPTION_KINDS ? &loaded.totals[i] : &loaded.last_unix_ms) = number;
    }
    n->corruption = valid ? loaded : (struct vxc_corruption){.last_unix_ms = 0};
}

void vxc_node_record_corruption(struct vxc_node *n, enum vxc_corruption_kind kind)
{
    struct vxc_corruption *c = &n->corruption;
    char line[LINE_SIZE];

    c->totals[kind]++;
    c->last_unix_ms = n->clock->wall_us(n->clock->data) / 1000;
    (void)snprintf(line, sizeof line, "%" PRIu64 " %" PRIu64 " %" PRIu64 " %" PRIu64,
                   c->totals[VXC_CORRUPTION_STATE], c->totals[VXC_CORRUPTION_LOG],
                   c->totals[VXC_CORRUPTION_SNAPSHOT], c->last_unix_ms);
    vxc_identity_write_line(&n->identity, file_name, line);
}

static void record_repaired_copy(struct vxc_node *n, const char *directory)
{
    vxc_logger_event(&n->logger, VXC_LOGGED_COPY_REPAIRED, "directory=\"%s/%s\"", n->options.data,
                     directory);
    vxc_node_record_corruption(n, VXC_CORRUPTION_LOG);
}

void vxc_node_record_log_repairs(struct vxc_node *n)
{
    const char *corruption = n->log != NULL ? vxc_log_corruption_below_base(n->log) : NULL;

    if (corruption != NULL) {
        vxc_logger_event(&n->logger, VXC_LOGGED_RETAINED_LOG_DROPPED, "why=\"%s\"", corruption);
        vxc_node_record_corruption(n, VXC_CORRUPTION_LOG);
    }
    if (n->log != NULL && vxc_log_base_was_repaired(n->log)) {
        record_repaired_copy(n, "log");
    }
    if (n->vote != NULL && vxc_vote_was_repaired(n->vote)) {
        record_repaired_copy(n, "vote");
    }
}

void vxc_node_on_corrupt_snapshot(void *node)
{
    vxc_node_record_corruption(node, VXC_CORRUPTION_SNAPSHOT);
}
