/* Configures a node in code, with overrides from the environment.
 *
 * Usage: node_configured DIR */
#include <vxc/node.h>

#include <stdio.h>

/* Receives log lines, one at a time, on the thread that drives the node. */
static void on_log(void *data, enum vxc_log_level level, const char *line)
{
    FILE *out = data;

    if (level <= VXC_LOG_WARN) {
        fprintf(out, "attention: ");
    }
    fprintf(out, "%s\n", line);
}

static int create(const char *data, struct vxc_node **node, struct vxc_error *err)
{
    struct vxc_config *config = NULL;
    int rc = vxc_config_create(&config, err);

    rc = rc != VXC_OK ? rc : vxc_config_set(config, "data", data, err);
    rc = rc != VXC_OK ? rc : vxc_config_set(config, "memory", "256M", err);
    rc = rc != VXC_OK ? rc : vxc_config_set(config, "timeout", "5s", err);
    rc = rc != VXC_OK ? rc : vxc_config_read_environment(config, err); /* overrides the above */
    if (rc == VXC_OK) {
        vxc_config_set_log(config, stdout, on_log);
        rc = vxc_node_create_from_config(config, node, err);
    }
    vxc_config_free(config); /* the node has its own copy */
    return rc;
}

int main(int argc, char **argv)
{
    struct vxc_node *node = NULL;
    struct vxc_error err;
    int rc = create(argc > 1 ? argv[1] : "./vxc-data", &node, &err);

    if (rc == VXC_OK) {
        rc = vxc_node_start(node, &err);
    }
    if (rc != VXC_OK) {
        fprintf(stderr, "%s: %s\n", vxc_error_name(rc), err.text);
        vxc_node_free(node);
        return 1;
    }
    printf("listening on %s\n", vxc_node_address(node));
    vxc_node_stop(node);
    (void)vxc_node_run(node); /* runs the node on this thread until it stops */
    vxc_node_free(node);
    return 0;
}
