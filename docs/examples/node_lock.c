/* Two clients of an embedded node acquire a lock in turn.
 *
 * Usage: node_lock DIR */
#include "embedded.h"

#include <inttypes.h>

static bool take_turns(struct vxc_client *first, struct vxc_client *second)
{
    uint64_t token = 0, later = 0;

    if (vxc_lock(first, "deploy", 0, &token) != VXC_OK) {
        fprintf(stderr, "%s\n", vxc_client_message(first));
        return false;
    }
    printf("first holds the lock, token %" PRIu64 "\n", token);
    if (vxc_lock(second, "deploy", 0, NULL) != VXC_ETIMEOUT || /* the lock is held */
        vxc_unlock(first, "deploy") != VXC_OK || vxc_lock(second, "deploy", 0, &later) != VXC_OK) {
        return false;
    }
    printf("then second does, token %" PRIu64 "\n", later);
    return later > token && vxc_unlock(second, "deploy") == VXC_OK; /* tokens always increase */
}

int main(int argc, char **argv)
{
    struct vxc_node *node = start_node(argc > 1 ? argv[1] : "./vxc-data");
    /* A lock belongs to a session: it is released 10 s after its holder becomes unreachable. */
    struct vxc_client *first = node == NULL ? NULL : connect_client(node, "first", 10000);
    struct vxc_client *second = first == NULL ? NULL : connect_client(node, "second", 10000);
    bool done = second != NULL && take_turns(first, second);

    vxc_client_free(second);
    vxc_client_free(first);
    vxc_node_free(node);
    return done ? 0 : 1;
}
