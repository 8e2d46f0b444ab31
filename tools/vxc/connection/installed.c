#include "tools/vxc/connection/installed.h"

#include "base/error.h"
#include "base/text/settings.h"

#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

static bool is_in_use;

struct installed_address {
    char host[64];
    char port[16];
};

/* Maps "/usr/bin/vxc" to "/etc/vertx-cluster/vxcd.conf". Returns false if the executable is not
 * PREFIX/bin/vxc. */
static bool find_config_file(char path[PATH_MAX])
{
    static const char bin[] = "/bin/vxc";
    static const char file[] = "/etc/vertx-cluster/vxcd.conf";
    char program[PATH_MAX];
    const ssize_t size = readlink("/proc/self/exe", program, sizeof program - 1);
    size_t prefix;

    if (size < (ssize_t)sizeof bin - 1) {
        return false;
    }
    program[size] = '\0';
    prefix = (size_t)size - (sizeof bin - 1);
    if (strcmp(program + prefix, bin) != 0) {
        return false;
    }
    program[prefix] = '\0';
    return snprintf(path, PATH_MAX, "%s%s", strcmp(program, "/usr") == 0 ? "" : program, file) <
           PATH_MAX;
}

static int on_setting(void *data, unsigned line, const char *name, const char *value,
                      struct vxc_error *err)
{
    static const char prefix[] = "vertx_cluster_";
    struct installed_address *node = data;

    (void)line;
    (void)err;
    name += strncasecmp(name, prefix, sizeof prefix - 1) == 0 ? sizeof prefix - 1 : 0;
    if (strcasecmp(name, "host") == 0) {
        (void)snprintf(node->host, sizeof node->host, "%s", value);
    } else if (strcasecmp(name, "port") == 0) {
        (void)snprintf(node->port, sizeof node->port, "%s", value);
    }
    return 0;
}

int vxc_installed_endpoint(char *endpoint, size_t size)
{
    struct installed_address node = {.host = "127.0.0.1"};
    struct vxc_buffer text = {0};
    struct vxc_error err;
    char path[PATH_MAX];
    int rv = VXC_ENOTFOUND;

    if (!find_config_file(path)) {
        return rv;
    }
    if (vxc_settings_read(path, &text, on_setting, &node, &err) == 0 && node.port[0] != '\0' &&
        strcmp(node.port, "0") != 0) {
        const bool is_v6 = strchr(node.host, ':') != NULL;

        if (strcmp(node.host, "0.0.0.0") == 0 || strcmp(node.host, "::") == 0) {
            (void)snprintf(node.host, sizeof node.host, is_v6 ? "::1" : "127.0.0.1");
        }
        (void)snprintf(endpoint, size, is_v6 ? "[%s]:%s" : "%s:%s", node.host, node.port);
        rv = VXC_OK;
        is_in_use = true;
    }
    vxc_buffer_free(&text);
    return rv;
}

bool vxc_installed_is_in_use(void)
{
    return is_in_use;
}
