/* Readiness and metrics, as a program would serve them over its own HTTP port. node_monitor DIR */
#include <vxc/node.h>

#include <stdio.h>

static int report(struct vxc_node *node, struct vxc_error *err)
{
    char *metrics;
    int rc;

    if (vxc_node_ready(node, err) == VXC_OK) {
        puts("200 ready");
    } else {
        printf("503 %s\n", err->text);
    }
    rc = vxc_node_metrics(node, &metrics, err);
    if (rc == VXC_OK) {
        fputs(metrics, stdout);
        vxc_node_free_text(metrics);
    }
    return rc;
}

int main(int argc, char **argv)
{
    struct vxc_node_options options = vxc_node_options();
    struct vxc_node *node = NULL;
    struct vxc_error err;
    int rc;

    options.data = argc > 1 ? argv[1] : "./vxc-data";
    rc = vxc_node_create(&options, &node, &err);
    rc = rc != VXC_OK ? rc : vxc_node_start(node, &err);
    rc = rc != VXC_OK ? rc : vxc_node_spawn(node, &err);
    rc = rc != VXC_OK ? rc : report(node, &err);
    if (rc != VXC_OK) {
        fprintf(stderr, "%s\n", err.text);
    }
    vxc_node_free(node);
    return rc != VXC_OK;
}
