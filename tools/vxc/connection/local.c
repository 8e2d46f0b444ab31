#include "tools/vxc/connection/local.h"

#include "tools/vxc/connection/credentials.h"
#include "tools/vxc/connection/installed.h"
#include "tools/vxc/offline/pending_writes.h"
#include "tools/vxc/text/cmdline.h"
#include "tools/vxc/text/terminal.h"

#include <limits.h>
#include <stdlib.h>
#include <unistd.h>

/* Reads the address that a node writes to its data directory. */
[[nodiscard]] static int read_endpoint_file(const char *data, char *endpoint, size_t capacity)
{
    char path[PATH_MAX + sizeof "/endpoint"];
    size_t size = 0;

    (void)snprintf(path, sizeof path, "%s/endpoint", data);
    FILE *file = fopen(path, "re");
    if (file != NULL) {
        size = fread(endpoint, 1, capacity - 1, file);
        (void)fclose(file); /* opened read-only */
    }
    endpoint[size] = '\0';
    endpoint[strcspn(endpoint, "\r\n")] = '\0';
    return endpoint[0] == '\0' ? VXC_ENOTFOUND : VXC_OK;
}

/* The default data directory of the Vert.x manager's embedded server (Directories.java). False if
 * it does not exist. */
static bool find_embedded_directory(char data[PATH_MAX])
{
    const char *state = getenv("XDG_STATE_HOME");
    const bool has_state = state != NULL && state[0] == '/';
    const char *base = has_state ? state : getenv("HOME");

    return base != NULL && base[0] == '/' &&
           snprintf(data, PATH_MAX, "%s%s/vertx-cluster/node", base,
                    has_state ? "" : "/.local/state") < PATH_MAX &&
           access(data, X_OK) == 0;
}

[[nodiscard]] static int fail_without_address(const struct vxc_cli *cli, const char *embedded)
{
    struct vxc_buffer word = {0};

    (void)vxc_cli_fail(
        cli, VXC_EXIT_USAGE,
        "no cluster address: set -e HOST:PORT or VERTX_CLUSTER_ENDPOINTS, or run vxc in the "
        "directory that contains ./vxc-data, the default data directory of vxcd");
    if (embedded != NULL && vxc_cmdline_put_word(&word, embedded) == 0) {
        (void)fprintf(stderr,
                      "  the embedded server is not running; start a Vert.x application, or run: "
                      "vxcd --data %.*s\n",
                      (int)word.size, (const char *)word.data);
    }
    vxc_buffer_free(&word);
    return VXC_EXIT_USAGE;
}

/* A killed server leaves its endpoint file behind, and its port may be reused. Only the directory
 * lock proves that the file is current. */
static bool read_running_endpoint(const char *data, char *endpoint, size_t capacity)
{
    return vxc_has_running_node(data) && read_endpoint_file(data, endpoint, capacity) == VXC_OK;
}

[[nodiscard]] static int find_embedded_server(struct vxc_cli *cli)
{
    static bool is_reported; /* report once per process, even in a shell */
    char data[PATH_MAX];

    if (!find_embedded_directory(data)) {
        return fail_without_address(cli, NULL);
    }
    if (!read_running_endpoint(data, cli->endpoints, sizeof cli->endpoints)) {
        return fail_without_address(cli, data);
    }
    if (!is_reported && (cli->verbose || vxc_is_terminal(stderr))) {
        vxc_cli_print_message(cli, "using the embedded server at %s (%s)", cli->endpoints, data);
        is_reported = true;
    }
    return vxc_credentials_use_local_token(cli, data);
}

int vxc_local_find_endpoint(struct vxc_cli *cli)
{
    if (read_endpoint_file("vxc-data", cli->endpoints, sizeof cli->endpoints) == VXC_OK) {
        cli->uses_local_node = true;
        return vxc_credentials_use_local_token(cli, "vxc-data");
    }
    cli->uses_local_node = vxc_installed_endpoint(cli->endpoints, sizeof cli->endpoints) == VXC_OK;
    return cli->uses_local_node ? 0 : find_embedded_server(cli);
}

void vxc_local_suggest_embedded(const struct vxc_cli *cli)
{
    char data[PATH_MAX], endpoint[sizeof cli->endpoints];

    if (cli->uses_local_node && find_embedded_directory(data) &&
        read_running_endpoint(data, endpoint, sizeof endpoint)) {
        (void)fprintf(
            stderr,
            "  the embedded server of a Vert.x application is running; to use it, add: -e %s\n",
            endpoint);
    }
}
