/* save_embedded DATA FILE: an embedded node that saves a zlib snapshot, prints the result, and
 * serves until it is killed. */
#include <vxc/node.h>

#include <stdio.h>

int main(int argc, char **argv)
{
    struct vxc_config *config = NULL;
    struct vxc_node *node = NULL;
    struct vxc_error err = {0};
    int rv = argc == 3 ? vxc_config_create(&config, &err) : VXC_EINVAL;

    rv = rv != 0 ? rv : vxc_config_set(config, "data", argv[1], &err);
    rv = rv != 0 ? rv : vxc_config_set(config, "port", "0", &err);
    rv = rv != 0 ? rv : vxc_node_create_from_config(config, &node, &err);
    rv = rv != 0 ? rv : vxc_node_start(node, &err);
    rv = rv != 0 ? rv : vxc_node_snapshot(node, argv[2], VXC_SNAPSHOT_ZLIB, NULL, &err);
    printf("%s: %s\n", vxc_error_name(rv), err.text);
    (void)fflush(stdout);
    rv = node != NULL ? vxc_node_run(node) : rv;
    vxc_node_free(node);
    vxc_config_free(config);
    return rv != 0;
}
