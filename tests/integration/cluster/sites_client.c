/* A C program for sites_clients.sh that makes one blocking call per line of its input. Between the
 * lines nothing drives its client, except the keepalive thread of a session.
 *
 *     sites_client STALENESS_MS ENDPOINTS            a client
 *     sites_client STALENESS_MS --OPTION VALUE …     an embedded node, for `stale` only
 *
 * Input:  session|lock|held|watch|add|stale NAME TIMEOUT_MS
 * Output: CODE VALUE EPOCH ENDPOINT MESSAGE, and each notice on stderr as TYPE NAME TEXT
 */
#include "vxc/client.h"
#include "vxc/node.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

enum { SESSION_MS = 60000 };

static void on_notice(void *data, const struct vxc_notice *notice)
{
    (void)data;
    fprintf(stderr, "%d %.*s %s\n", notice->type, (int)notice->name.size,
            notice->name.size == 0 ? "" : (const char *)notice->name.data, notice->text);
}

static struct vxc_request request_of(const char *command, const char *name, int64_t timeout_ms)
{
    struct vxc_request request = vxc_request(VXC_CALL_COUNTER_GET);

    request.name = vxc_text(name);
    request.timeout_ms = timeout_ms;
    if (strcmp(command, "stale") == 0) {
        request.flags = VXC_REQUEST_STALE;
    } else if (strcmp(command, "watch") == 0) {
        request.operation = VXC_CALL_WATCH_ADD;
        request.what = VXC_WATCHED_COUNTER;
    } else if (strcmp(command, "add") == 0) {
        request.operation = VXC_CALL_COUNTER_ADD;
        request.number = 1;
    } else if (strcmp(command, "lock") == 0) {
        request.operation = VXC_CALL_LOCK_ACQUIRE;
    }
    return request;
}

static void run_client(struct vxc_client *client, const char *command,
                       const struct vxc_request *request)
{
    struct vxc_reply reply = {.message = ""};

    if (strcmp(command, "session") == 0) {
        reply.code = vxc_client_session_open(client, SESSION_MS, request->name);
        reply.token = vxc_client_session(client);
    } else if (strcmp(command, "held") == 0) {
        reply.number = vxc_lock_is_held(client, request->name.data);
    } else {
        (void)vxc_client_call(client, request, &reply);
    }
    printf("%s %" PRIu64 " %" PRIu64 " %s ", vxc_error_name(reply.code),
           reply.token != 0 ? reply.token : (uint64_t)reply.number, vxc_client_epoch(client),
           vxc_client_endpoint(client));
    puts(reply.code == 0 ? "" : vxc_client_message(client));
    vxc_reply_free(&reply);
}

static void run_node(struct vxc_node *node, const struct vxc_request *request,
                     uint32_t staleness_ms)
{
    struct vxc_reply reply;

    (void)vxc_node_call_within(node, request, staleness_ms, &reply);
    printf("%s %" PRId64 " - %s %s\n", vxc_error_name(reply.code), reply.number,
           vxc_node_address(node), reply.message);
    vxc_reply_free(&reply);
}

static struct vxc_client *create_client(const char *endpoints, uint32_t staleness_ms)
{
    struct vxc_client_options options = vxc_client_options();
    struct vxc_client *client;

    options.endpoints = endpoints;
    options.timeout_ms = SESSION_MS;
    options.on_notice = on_notice;
    if (vxc_client_create(&options, &client) != 0) {
        fprintf(stderr, "%s\n", vxc_client_message(NULL));
        exit(3);
    }
    vxc_client_max_staleness(client, staleness_ms);
    vxc_client_close_grace(client, 0); /* a loaded machine may take longer to reconnect */
    return client;
}

static struct vxc_node *start_node(int argc, char **argv)
{
    struct vxc_config *config = NULL;
    struct vxc_node *node = NULL;
    struct vxc_error err = {0};

    if (vxc_config_create(&config, &err) != 0 ||
        vxc_config_read_arguments(config, argc, argv, &err) != 0 ||
        vxc_node_create_from_config(config, &node, &err) != 0 || vxc_node_start(node, &err) != 0 ||
        vxc_node_spawn(node, &err) != 0) {
        fprintf(stderr, "%s\n", err.text);
        exit(3);
    }
    vxc_config_free(config);
    return node;
}

int main(int argc, char **argv)
{
    char command[16], name[64], timeout_ms[16];

    if (argc < 3) {
        return 2;
    }
    const uint32_t staleness_ms = (uint32_t)strtoul(argv[1], NULL, 10);
    struct vxc_client *client = argc == 3 ? create_client(argv[2], staleness_ms) : NULL;
    struct vxc_node *node = argc > 3 ? start_node(argc - 1, argv + 1) : NULL;

    while (scanf("%15s %63s %15s", command, name, timeout_ms) == 3) {
        const struct vxc_request request = request_of(command, name, strtoll(timeout_ms, NULL, 10));

        if (node != NULL) {
            run_node(node, &request, staleness_ms);
        } else {
            run_client(client, command, &request);
        }
        (void)fflush(stdout);
    }
    vxc_client_free(client);
    vxc_node_free(node);
    return 0;
}
