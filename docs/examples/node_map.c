/* Writes and reads a map in an embedded node.
 *
 * Usage: node_map DIR */
#include "embedded.h"

static int put_get(struct vxc_client *client)
{
    struct vxc_reply reply = {0};
    int rc = vxc_map_put(client, "greetings", vxc_text("hello"), vxc_text("world"));

    if (rc == VXC_OK) { /* the write is durable */
        rc = vxc_map_get(client, "greetings", vxc_text("hello"), &reply);
    }
    if (rc == VXC_OK && reply.found) {
        printf("hello: %s\n", (const char *)reply.value.data);
    }
    vxc_reply_free(&reply);
    return rc;
}

int main(int argc, char **argv)
{
    struct vxc_node *node = start_node(argc > 1 ? argv[1] : "./vxc-data");
    struct vxc_client *client = node == NULL ? NULL : connect_client(node, "node_map", 0);
    int rc = client == NULL ? VXC_ECLOSED : put_get(client);

    if (client != NULL && rc != VXC_OK) {
        fprintf(stderr, "%s\n", vxc_client_message(client));
    }
    vxc_client_free(client);
    vxc_node_free(node);
    return rc == VXC_OK ? 0 : 1;
}
