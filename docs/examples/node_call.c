/* Sends requests to an embedded node that has no listener and no thread.
 *
 * Usage: node_call DIR */
#include <vxc/client.h>
#include <vxc/node.h>

#include <stdio.h>

static int count_visit(struct vxc_node *node)
{
    struct vxc_request add = vxc_request(VXC_CALL_COUNTER_ADD);
    struct vxc_reply reply;
    int rc;

    add.name = vxc_text("visits");
    add.number = 1;
    rc = vxc_node_call(node, &add, &reply); /* drives the node if no other thread does */
    if (rc == VXC_OK) {
        printf("visits: %lld\n", (long long)reply.number);
    } else {
        fprintf(stderr, "%s\n", reply.message);
    }
    vxc_reply_free(&reply);
    return rc;
}

int main(int argc, char **argv)
{
    struct vxc_node_options options = vxc_node_options();
    struct vxc_node *node = NULL;
    struct vxc_error err;
    int rc;

    options.data = argc > 1 ? argv[1] : "./vxc-data";
    options.host = NULL; /* no listener */
    rc = vxc_node_create(&options, &node, &err);
    if (rc == VXC_OK) {
        rc = vxc_node_start(node, &err);
    }
    if (rc != VXC_OK) {
        fprintf(stderr, "%s\n", err.text);
    }
    for (int i = 0; i < 3 && rc == VXC_OK; i++) {
        rc = count_visit(node);
    }
    vxc_node_free(node);
    return rc == VXC_OK ? 0 : 1;
}
