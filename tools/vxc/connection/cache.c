#include "tools/vxc/connection/cache.h"

#include "base/error.h"

#include "tools/vxc/cli.h"

#include <poll.h>
#include <stdlib.h>

/* ---- commands that preserve the process state ---- */

/* Commands that only query, although they have a `run` function. */
static bool only_asks(const struct vxc_cli_command *command, const char *family)
{
    static const char *const names[] = {"list", "get", "info", NULL};
    static const char *const families[] = {"status", "ping", "version", "help", "completion", NULL};

    for (size_t i = 0; names[i] != NULL; i++) {
        if (strcmp(command->name, names[i]) == 0) {
            return true;
        }
    }
    for (size_t i = 0; families[i] != NULL; i++) {
        if (strcmp(family, families[i]) == 0) {
            return true;
        }
    }
    return false;
}

/* Whether a line being completed has options that change the environment. */
static bool completes_lasting(const struct vxc_cli *cli)
{
    for (int i = 0; strcmp(cli->family->name, "completion") == 0 && i < cli->argc; i++) {
        if (strncmp(cli->argv[i], "--tls", 5) == 0 || strncmp(cli->argv[i], "--token", 7) == 0) {
            return true;
        }
    }
    return false;
}

/* The credential options change the environment, and JSON output changes the terminal's
 * escaping. */
static bool stays_as_it_was(const struct vxc_cli *cli)
{
    const bool lasting =
        vxc_cli_has(cli, VXC_OPTION_TLS) || vxc_cli_has(cli, VXC_OPTION_TLS_NAME) ||
        vxc_cli_has(cli, VXC_OPTION_TOKEN_FILE) || vxc_cli_has(cli, VXC_OPTION_CHECKPOINT);
    const bool json = cli->out.mode == VXC_OUT_JSON || cli->out.mode == VXC_OUT_JSONL;

    return !lasting && !completes_lasting(cli) && !(json && cli->out.terminal) &&
           (cli->command->run == NULL || only_asks(cli->command, cli->family->name));
}

/* ---- slots ---- */

static void give_up(struct vxc_client_cache_slot *place)
{
    vxc_client_free(place->client);
    free(place->made_for);
    vxc_buffer_free(&place->checked);
    *place = (struct vxc_client_cache_slot){.client = NULL};
}

void vxc_keep_free(struct vxc_keep *keep)
{
    for (size_t i = 0; i < VXC_KEPT_MAX; i++) {
        give_up(&keep->places[i]);
    }
}

void vxc_keep_enter(struct vxc_cli *cli)
{
    if (cli->keep != NULL && !stays_as_it_was(cli)) {
        vxc_keep_free(cli->keep); /* child processes must not inherit the connections */
        cli->keep->spent = true;
    }
}

static void on_notice(void *data, const struct vxc_notice *notice)
{
    struct vxc_client_cache_slot *place = data;

    if (notice->type == VXC_NOTICE_DISCONNECTED) {
        place->broken = true;
    }
    if (place->user != NULL) {
        vxc_cli_on_notice(place->user, notice);
    }
}

static const char *variable(const char *name)
{
    const char *text = getenv(name);

    return text != NULL ? text : "";
}

/* Returns the cache key: the options and the credentials, which differ between contexts. NULL if
 * out of memory. */
static char *describe(const struct vxc_client_options *options, uint32_t max_staleness_ms)
{
    const struct vxc_bytes place = options->namespace_name;
    char *text;

    if (asprintf(&text, "%s %lld %u\n%s\n%s\n%s\n%.*s", options->endpoints,
                 (long long)options->timeout_ms, max_staleness_ms,
                 variable("VERTX_CLUSTER_CLIENT_TLS"), variable("VERTX_CLUSTER_TLS_NAME"),
                 variable("VERTX_CLUSTER_TOKEN_FILE"), (int)place.size,
                 place.size > 0 ? (const char *)place.data : "") < 0) {
        return NULL;
    }
    return text;
}

static void use(struct vxc_client_cache_slot *place, struct vxc_cli *cli)
{
    place->user = cli;
    cli->client = place->client;
    cli->place = place;
}

bool vxc_keep_client(struct vxc_cli *cli, struct vxc_client_options *options, int *rv)
{
    struct vxc_keep *keep = cli->keep;
    struct vxc_client_cache_slot *place = NULL;
    char *wanted;

    *rv = VXC_OK;
    if (keep == NULL || keep->spent) {
        return false;
    }
    wanted = describe(options, cli->max_staleness_ms);
    if (wanted == NULL) {
        return false;
    }
    for (size_t i = 0; i < VXC_KEPT_MAX; i++) {
        if (keep->places[i].client != NULL && strcmp(keep->places[i].made_for, wanted) == 0) {
            free(wanted);
            use(&keep->places[i], cli);
            return true;
        }
    }
    place = &keep->places[keep->next++ % VXC_KEPT_MAX];
    give_up(place);
    options->data = place;
    options->on_notice = on_notice;
    *rv = vxc_client_create(options, &place->client);
    place->made_for = wanted;
    if (*rv == VXC_OK) {
        use(place, cli);
    } else {
        give_up(place);
    }
    return true;
}

void vxc_cli_hang_up(struct vxc_cli *cli)
{
    if (cli->place == NULL) {
        vxc_client_free(cli->client);
    } else {
        cli->place->user = NULL;
        if (cli->place->broken || vxc_client_session(cli->client) != 0) {
            give_up(cli->place);
        }
    }
    cli->place = NULL;
    cli->client = NULL;
}

/* ---- between commands ---- */

/* The server closes idle connections. A broken one is dropped and reopened on demand, because a
 * write sent on it could have an unknown outcome. */
void vxc_keep_wait(struct vxc_keep *keep, int fd)
{
    struct pollfd fds[VXC_KEPT_MAX + 1];

    for (;;) {
        nfds_t count = 1;
        int64_t timeout_ms = -1;
        fds[0] = (struct pollfd){.fd = fd, .events = POLLIN};
        for (size_t i = 0; i < VXC_KEPT_MAX; i++) {
            struct vxc_client_cache_slot *place = &keep->places[i];
            if (place->client != NULL) {
                (void)vxc_client_dispatch(place->client);
            }
            if (place->broken) {
                give_up(place);
            }
            if (place->client == NULL) {
                continue;
            }
            const int64_t own_ms = vxc_client_timeout_ms(place->client);
            timeout_ms =
                own_ms >= 0 && (timeout_ms < 0 || own_ms < timeout_ms) ? own_ms : timeout_ms;
            fds[count++] = (struct pollfd){.fd = vxc_client_fd(place->client),
                                           .events = vxc_client_poll_events(place->client)};
        }
        if (poll(fds, count, (int)timeout_ms) > 0 && fds[0].revents != 0) {
            return;
        }
    }
}
