#include "tools/vxc/connection/cache.h"

#include "base/error.h"

#include "tools/vxc/cli.h"

#include <poll.h>
#include <stdlib.h>

/* ---- commands that preserve the process state ---- */

/* Commands that only query, although they have a `run` function. */
static bool is_query(const struct vxc_cli_command *command, const char *family)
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

/* Whether this is a tab completion request for a command line with TLS or token options, which vxc
 * would export to its environment. */
static bool completes_credential_option(const struct vxc_cli *cli)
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
static bool preserves_process_state(const struct vxc_cli *cli)
{
    const bool changes_process =
        vxc_cli_has(cli, VXC_OPTION_TLS) || vxc_cli_has(cli, VXC_OPTION_TLS_NAME) ||
        vxc_cli_has(cli, VXC_OPTION_TOKEN_FILE) || vxc_cli_has(cli, VXC_OPTION_CHECKPOINT);
    const bool json = cli->out.mode == VXC_OUT_JSON || cli->out.mode == VXC_OUT_JSONL;

    return !changes_process && !completes_credential_option(cli) && !(json && cli->out.terminal) &&
           (cli->command->run == NULL || is_query(cli->command, cli->family->name));
}

/* ---- slots ---- */

static void clear_slot(struct vxc_client_cache_slot *slot)
{
    vxc_client_free(slot->client);
    free(slot->key);
    *slot = (struct vxc_client_cache_slot){.client = NULL};
}

void vxc_client_cache_free(struct vxc_client_cache *cache)
{
    for (size_t i = 0; i < VXC_CLIENT_CACHE_SLOTS; i++) {
        clear_slot(&cache->slots[i]);
    }
}

void vxc_client_cache_begin_command(struct vxc_cli *cli)
{
    if (cli->cache != NULL && !preserves_process_state(cli)) {
        vxc_client_cache_free(cli->cache); /* child processes must not inherit the connections */
        cli->cache->is_tainted = true;
    }
}

static void on_notice(void *data, const struct vxc_notice *notice)
{
    struct vxc_client_cache_slot *slot = data;

    if (notice->type == VXC_NOTICE_DISCONNECTED) {
        slot->broken = true;
    }
    if (slot->cli != NULL) {
        vxc_cli_on_notice(slot->cli, notice);
    }
}

static const char *getenv_or_empty(const char *name)
{
    const char *text = getenv(name);

    return text != NULL ? text : "";
}

/* Returns the cache key: the options and the credentials, which differ between contexts. NULL if
 * out of memory. */
static char *format_key(const struct vxc_client_options *options, uint32_t max_staleness_ms)
{
    const struct vxc_bytes namespace_name = options->namespace_name;
    char *text;

    if (asprintf(&text, "%s %lld %u\n%s\n%s\n%s\n%.*s", options->endpoints,
                 (long long)options->timeout_ms, max_staleness_ms,
                 getenv_or_empty("VERTX_CLUSTER_CLIENT_TLS"),
                 getenv_or_empty("VERTX_CLUSTER_TLS_NAME"),
                 getenv_or_empty("VERTX_CLUSTER_TOKEN_FILE"), (int)namespace_name.size,
                 namespace_name.size > 0 ? (const char *)namespace_name.data : "") < 0) {
        return NULL;
    }
    return text;
}

static void attach_slot(struct vxc_client_cache_slot *slot, struct vxc_cli *cli)
{
    slot->cli = cli;
    cli->client = slot->client;
    cli->slot = slot;
}

bool vxc_client_cache_acquire(struct vxc_cli *cli, struct vxc_client_options *options, int *rv)
{
    struct vxc_client_cache *cache = cli->cache;
    struct vxc_client_cache_slot *slot = NULL;
    char *key;

    *rv = VXC_OK;
    if (cache == NULL || cache->is_tainted) {
        return false;
    }
    key = format_key(options, cli->max_staleness_ms);
    if (key == NULL) {
        return false;
    }
    for (size_t i = 0; i < VXC_CLIENT_CACHE_SLOTS; i++) {
        if (cache->slots[i].client != NULL && strcmp(cache->slots[i].key, key) == 0) {
            free(key);
            attach_slot(&cache->slots[i], cli);
            return true;
        }
    }
    slot = &cache->slots[cache->next++ % VXC_CLIENT_CACHE_SLOTS];
    clear_slot(slot);
    options->data = slot;
    options->on_notice = on_notice;
    *rv = vxc_client_create(options, &slot->client);
    slot->key = key;
    if (*rv == VXC_OK) {
        attach_slot(slot, cli);
    } else {
        clear_slot(slot);
    }
    return true;
}

void vxc_cli_release_client(struct vxc_cli *cli)
{
    if (cli->slot == NULL) {
        vxc_client_free(cli->client);
    } else {
        cli->slot->cli = NULL;
        if (cli->slot->broken || vxc_client_session(cli->client) != 0) {
            clear_slot(cli->slot);
        }
    }
    cli->slot = NULL;
    cli->client = NULL;
}

/* ---- between commands ---- */

/* The server closes idle connections. A broken one is dropped and reopened on demand, because a
 * write sent on it could have an unknown outcome. */
void vxc_client_cache_wait(struct vxc_client_cache *cache, int fd)
{
    struct pollfd fds[VXC_CLIENT_CACHE_SLOTS + 1];

    for (;;) {
        nfds_t count = 1;
        int64_t timeout_ms = -1;
        fds[0] = (struct pollfd){.fd = fd, .events = POLLIN};
        for (size_t i = 0; i < VXC_CLIENT_CACHE_SLOTS; i++) {
            struct vxc_client_cache_slot *slot = &cache->slots[i];
            if (slot->client != NULL) {
                (void)vxc_client_dispatch(slot->client);
            }
            if (slot->broken) {
                clear_slot(slot);
            }
            if (slot->client == NULL) {
                continue;
            }
            const int64_t own_ms = vxc_client_timeout_ms(slot->client);
            timeout_ms =
                own_ms >= 0 && (timeout_ms < 0 || own_ms < timeout_ms) ? own_ms : timeout_ms;
            fds[count++] = (struct pollfd){.fd = vxc_client_fd(slot->client),
                                           .events = vxc_client_poll_events(slot->client)};
        }
        if (poll(fds, count, (int)timeout_ms) > 0 && fds[0].revents != 0) {
            return;
        }
    }
}
