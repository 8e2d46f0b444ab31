/* Connects, puts an entry and reads it back.
 *
 * Usage: client_map [ENDPOINT] (default: VERTX_CLUSTER_ENDPOINTS) */
#include <vxc/client.h>

#include <stdio.h>

int main(int argc, char **argv)
{
    struct vxc_client *client;
    struct vxc_reply reply = {0};
    int rc = vxc_connect(argc > 1 ? argv[1] : NULL, &client);

    if (rc == VXC_OK) {
        rc = vxc_map_put(client, "greetings", vxc_text("hello"), vxc_text("world"));
    }
    if (rc == VXC_OK) { /* the write is durable */
        rc = vxc_map_get(client, "greetings", vxc_text("hello"), &reply);
    }
    if (rc == VXC_OK && reply.found) {
        printf("hello: %s\n", (const char *)reply.value.data);
    } else if (rc != VXC_OK) {
        fprintf(stderr, "%s\n", vxc_client_message(client)); /* also works with a NULL client */
    }
    vxc_reply_free(&reply);
    vxc_client_free(client);
    return rc == VXC_OK ? 0 : 1;
}
