/* Helpers for the examples that run a node on a background thread and connect a client to it over
 * loopback. */
#ifndef EMBEDDED_H
#define EMBEDDED_H

#include <vxc/client.h>
#include <vxc/node.h>

#include <stdio.h>

/* Prints the error and returns NULL on failure. */
static inline struct vxc_node *start_node(const char *data)
{
    struct vxc_node_options options = vxc_node_options();
    struct vxc_node *node = NULL;
    struct vxc_error err;

    options.data = data;
    if (vxc_node_create(&options, &node, &err) != VXC_OK || vxc_node_start(node, &err) != VXC_OK ||
        vxc_node_spawn(node, &err) != VXC_OK) {
        fprintf(stderr, "%s\n", err.text);
        vxc_node_free(node);
        return NULL;
    }
    return node;
}

/* Prints the error and returns NULL on failure. session_ms 0 = no session. */
static inline struct vxc_client *connect_client(const struct vxc_node *node, const char *name,
                                                uint32_t session_ms)
{
    struct vxc_client_options options = vxc_client_options();
    struct vxc_client *client = NULL;
    int rc;

    options.endpoints = vxc_node_address(node);
    options.client_name = name;
    rc = vxc_client_create(&options, &client);
    if (rc == VXC_OK) {
        rc = session_ms == 0 ? vxc_client_connect(client, NULL)
                             : vxc_client_session_open(client, session_ms, vxc_text(name));
    }
    if (rc != VXC_OK) {
        fprintf(stderr, "%s: %s\n", options.endpoints, vxc_strerror(rc));
        vxc_client_free(client);
        return NULL;
    }
    return client;
}

#endif
