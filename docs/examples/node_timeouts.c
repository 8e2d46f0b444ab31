/* Processes session timeouts periodically from the program's own loop.
 *
 * Usage: node_timeouts DIR */
#include "embedded.h"

#include <inttypes.h>
#include <time.h>

static void other_work(void)
{
    const struct timespec pause = {.tv_nsec = 50000000};

    (void)nanosleep(&pause, NULL); /* a shorter value also works */
}

int main(int argc, char **argv)
{
    struct vxc_node *node = start_node(argc > 1 ? argv[1] : "./vxc-data");
    struct vxc_client *client = node == NULL ? NULL : connect_client(node, "silent", 3000);
    struct vxc_node_stats stats;
    uint64_t cleaned = 0;

    if (client == NULL) {
        vxc_node_free(node);
        return 1;
    }
    vxc_client_free(client); /* leaves its session open, like a crashed client */
    for (int round = 0; round < 600 && cleaned == 0; round++) {
        other_work();
        cleaned = vxc_node_process_timeouts(node);
    }
    (void)vxc_node_stats(node, &stats, sizeof stats);
    printf("cleaned %" PRIu64 ", given up %" PRIu64 " sessions so far\n", cleaned,
           stats.sessions_silent_total);
    vxc_node_free(node);
    return cleaned == 1 ? 0 : 1;
}
