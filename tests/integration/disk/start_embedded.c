/* start_embedded DATA MEMORY: starts an embedded node, frees it and prints the result of the start.
 * SIGTERM calls vxc_node_stop(), whereas vxcd simply exits during startup. */
#include <vxc/node.h>

#include <signal.h>
#include <stdio.h>

static struct vxc_node *node;

static void stop(int number)
{
    (void)number;
    vxc_node_stop(node);
}

int main(int argc, char **argv)
{
    const struct sigaction action = {.sa_handler = stop};
    struct vxc_config *config = NULL;
    struct vxc_error err = {0};
    int rv = argc == 3 ? vxc_config_create(&config, &err) : VXC_EINVAL;

    rv = rv != 0 ? rv : vxc_config_set(config, "data", argv[1], &err);
    rv = rv != 0 ? rv : vxc_config_set(config, "memory", argv[2], &err);
    rv = rv != 0 ? rv : vxc_config_set(config, "port", "0", &err);
    rv = rv != 0 ? rv : vxc_node_create_from_config(config, &node, &err);
    if (rv == 0) {
        (void)sigaction(SIGTERM, &action, NULL); /* fails only for invalid arguments */
        rv = vxc_node_start(node, &err);
    }
    vxc_node_free(node);
    vxc_config_free(config);
    printf("%s: %s\n", vxc_error_name(rv), err.text);
    return rv != 0;
}
