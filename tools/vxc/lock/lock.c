#include "base/error.h"

#include "client/payload.h"

#include "tools/vxc/cli.h"
#include "tools/vxc/lock/lock_wait.h"
#include "tools/vxc/text/text.h"

#include <inttypes.h>
#include <stdlib.h>
#include <sys/signalfd.h>
#include <unistd.h>

/* ---- list, info ---- */

static void put_lock(struct vxc_cli *cli, struct vxc_bytes name, const struct vxc_lock_record *l)
{
    vxc_out_bytes(&cli->out, vxc_slice_of(name));
    vxc_out_bool(&cli->out, l->held);
    if (l->held) {
        vxc_out_u64(&cli->out, l->session);
        vxc_out_bytes(&cli->out, vxc_slice_of(l->owner));
        vxc_out_u64(&cli->out, l->token);
    } else {
        vxc_out_null(&cli->out);
        vxc_out_null(&cli->out);
        vxc_out_null(&cli->out);
    }
    vxc_out_u64(&cli->out, l->waiting);
}

static void on_lock(struct vxc_cli *cli, struct vxc_bytes first, struct vxc_bytes second)
{
    struct vxc_lock_record l;

    if (vxc_lock_record_read(second, &l) != VXC_OK) {
        vxc_cli_say(cli, "skipped a lock record that this version cannot read");
        return;
    }
    put_lock(cli, first, &l);
    vxc_out_end_row(&cli->out);
}

static int run_list(struct vxc_cli *cli)
{
    static const char *const columns[] = {"name",  "held",    "session", "owner",
                                          "token", "waiting", NULL};
    struct vxc_request request = vxc_request(VXC_CALL_LOCK_LIST);

    vxc_out_begin(&cli->out, columns);
    const int rv = vxc_cli_pages(cli, &request, on_lock);
    if (rv == 0 || cli->out.rows > 0) {
        vxc_out_end(&cli->out);
    }
    return rv;
}

/* The queue as a JSON list, first in line first. */
static int queue_json(struct vxc_rows waiters, struct vxc_buffer *out)
{
    struct vxc_bytes bytes, none;
    bool comma = false;
    int rv = vxc_buffer_put_u8(out, '[');

    while (rv == VXC_OK && vxc_rows_next(&waiters, &bytes, &none)) {
        struct vxc_waiter_record w;
        char text[96];
        if (vxc_waiter_record_read(bytes, &w) != VXC_OK) {
            continue;
        }
        int size =
            snprintf(text, sizeof text, "%s{\"session\":%" PRIu64 ",", comma ? "," : "", w.session);
        rv = vxc_buffer_append(out, text, (size_t)size);
        if (rv == VXC_OK) {
            rv = vxc_text_json_member(out, "owner", vxc_slice_of(w.owner));
        }
        size = snprintf(text, sizeof text, ",\"wait_ms\":%" PRId64 "}", w.wait_ms);
        if (rv == VXC_OK) {
            rv = vxc_buffer_append(out, text, (size_t)size);
        }
        comma = true;
    }
    return rv == VXC_OK ? vxc_buffer_put_u8(out, ']') : rv;
}

static int run_info(struct vxc_cli *cli)
{
    static const char *const columns[] = {"name",  "held",    "session", "owner",
                                          "token", "waiting", "queue",   NULL};
    struct vxc_request request = vxc_request(VXC_CALL_LOCK_GET);
    struct vxc_buffer queue = {0};
    struct vxc_lock_record lock;
    struct vxc_reply reply;
    int rv;

    request.name = vxc_text(cli->argv[0]);
    rv = vxc_cli_call(cli, &request, &reply);
    if (rv != 0) {
        return rv;
    }
    if (!reply.found) {
        return VXC_EXIT_FALSE;
    }
    if (vxc_lock_record_read(reply.value, &lock) != VXC_OK ||
        queue_json(lock.waiters, &queue) != VXC_OK) {
        vxc_buffer_free(&queue);
        return vxc_cli_fail_code(cli, VXC_EPROTO, "cannot decode the lock record in the response");
    }
    vxc_out_begin_single(&cli->out, columns);
    put_lock(cli, request.name, &lock);
    vxc_out_json(&cli->out, vxc_buffer_slice(&queue));
    vxc_out_end_row(&cli->out);
    vxc_out_end(&cli->out);
    vxc_buffer_free(&queue);
    return VXC_EXIT_DONE;
}

/* ---- acquire, release: a lock that outlives the command ---- */

#define SECRET_SIZE 16u /* bytes that the server gives */

/* The handle holds what it takes to go on with the session: id, next sequence, token, secret. */
static int put_handle(struct vxc_cli *cli, uint64_t token)
{
    static const char *const columns[] = {"token", "handle", NULL};
    struct vxc_session_handle session;
    char handle[256];
    int size;

    vxc_client_session_handle(cli->client, &session);
    size = snprintf(handle, sizeof handle, "%" PRIu64 ".%" PRIu64 ".%" PRIu64 ".", session.session,
                    session.next_sequence, token);
    for (size_t i = 0; i < session.secret_size && size + 2 < (int)sizeof handle; i++) {
        size += snprintf(handle + size, sizeof handle - (size_t)size, "%02x", session.secret[i]);
    }
    vxc_out_begin_single(&cli->out, columns);
    vxc_out_u64(&cli->out, token);
    vxc_out_text(&cli->out, handle);
    vxc_out_end_row(&cli->out);
    vxc_out_end(&cli->out);
    return VXC_EXIT_DONE;
}

static int run_acquire(struct vxc_cli *cli)
{
    struct vxc_lock_wait wait;
    int signals;
    int rv = vxc_lock_wait_options(cli, &wait);

    if (rv == 0) {
        rv = vxc_cli_signals(cli, 0, &signals);
    }
    if (rv == 0) {
        rv = vxc_cli_client(cli);
    }
    if (rv == 0) {
        vxc_client_close_grace(cli->client, 0); /* the lock is meant to outlive this command */
        rv = vxc_cli_session(cli, wait.lease_ms);
    }
    if (rv == 0) {
        rv = vxc_lock_wait_acquire(cli, &wait, cli->argv[0], signals);
        if (rv != 0 && cli->client != NULL) {
            (void)vxc_client_session_close(cli->client); /* else its lease ends it */
        }
    }
    if (rv != 0) {
        return rv;
    }
    vxc_cli_say(cli, "acquired the lock; it expires in %u ms unless it is released earlier",
                wait.lease_ms);
    return put_handle(cli, wait.token);
}

/* The three numbers in front of the secret; *handle is left at the secret. */
static bool read_numbers(const char **handle, uint64_t numbers[3])
{
    for (int i = 0; i < 3; i++) {
        const size_t size = strcspn(*handle, ".");
        char text[24];
        if ((*handle)[size] != '.' || size >= sizeof text) {
            return false;
        }
        memcpy(text, *handle, size);
        text[size] = '\0';
        if (vxc_text_u64(text, &numbers[i]) != VXC_OK) {
            return false;
        }
        *handle += size + 1;
    }
    return true;
}

static int run_release(struct vxc_cli *cli)
{
    struct vxc_request request = vxc_request(VXC_CALL_LOCK_RELEASE);
    const char *handle = cli->argv[1];
    uint64_t numbers[3]; /* session, next sequence, token */
    struct vxc_reply reply;
    struct vxc_session_handle session = {.secret_size = SECRET_SIZE};
    int rv;

    if (!read_numbers(&handle, numbers) ||
        vxc_text_hex_decode(handle, session.secret, SECRET_SIZE) != VXC_OK) {
        return vxc_cli_fail(
            cli, VXC_EXIT_USAGE,
            "invalid lock handle \"%s\": expected the handle that vxc lock acquire printed",
            cli->argv[1]);
    }
    rv = vxc_cli_client(cli);
    if (rv != 0) {
        return rv;
    }
    session.session = numbers[0];
    session.next_sequence = numbers[1];
    rv = vxc_client_session_resume(cli->client, &session);
    if (rv == VXC_ESESSION) {
        vxc_cli_say(cli,
                    "the lock is no longer held: its lease has expired or it was already released");
        return VXC_EXIT_FALSE;
    }
    if (rv != VXC_OK) {
        return vxc_cli_fail_code(cli, rv, vxc_client_message(cli->client));
    }
    request.name = vxc_text(cli->argv[0]);
    request.id = numbers[2];
    rv = vxc_cli_call(cli, &request, &reply);
    (void)vxc_client_session_close(cli->client); /* it was only for this lock */
    return rv != 0 ? rv : reply.found ? VXC_EXIT_DONE : VXC_EXIT_FALSE;
}

#define WAIT_HELP    "exit 4 if the lock is not acquired within TIME; default: wait indefinitely"
#define NO_WAIT_HELP "exit 4 immediately if the lock is held"
#define WAITS        (VXC_OPTION_BIT(WAIT) | VXC_OPTION_BIT(NO_WAIT) | VXC_OPTION_BIT(LEASE))

const struct vxc_cli_command vxc_lock_commands[] = {
    {.name = "run",
     .arguments = "LOCK -- COMMAND [ARGUMENT…]",
     .help = "run a command while holding a lock",
     .details = "Waits for the lock, runs the command with the fencing token in "
                "VERTX_CLUSTER_FENCING_TOKEN, and releases the lock when the command exits. No "
                "process that the command started outlives the lock: if the lock is lost or the "
                "command exits, the remaining processes get SIGTERM and then SIGKILL.\n"
                "Exits with the status of the command: 128 + N if signal N killed it, 126 if it "
                "cannot be executed, and 127 if it is not found.",
     .example = "vxc lock run deploy -- ./deploy.sh\n"
                "vxc lock run deploy --wait 30s -- ./deploy.sh production",
     .option_help =
         VXC_OPTION_HELP({VXC_OPTION_WAIT, WAIT_HELP}, {VXC_OPTION_NO_WAIT, NO_WAIT_HELP},
                         {VXC_OPTION_LEASE, "how long the lock is kept after vxc loses contact "
                                            "with the cluster, from 100ms to 1h; default 20s"}),
     .args_min = 2,
     .args_max = -1,
     .options = WAITS | VXC_OPTION_BIT(KILL_AFTER),
     .stop_after = 2,
     .run = vxc_run_lock_run},
    {.name = "list",
     .arguments = "",
     .help = "list the locks in the namespace",
     .details = "Prints the holder, fencing token and number of waiters of each lock.",
     .example = "vxc lock list",
     .options = VXC_OPTION_BIT(LIMIT),
     .only_reads = true,
     .run = run_list},
    {.name = "info",
     .arguments = "LOCK",
     .help = "print a lock's holder and wait queue",
     .details = "Exits 1 if the lock does not exist. A lock exists only while it is held or has "
                "waiters, unless a client created it explicitly.",
     .example = "vxc lock info deploy",
     .args_min = 1,
     .args_max = 1,
     .only_reads = true,
     .run = run_info},
    {.name = "acquire",
     .arguments = "LOCK",
     .help = "acquire a lock for a fixed time",
     .details = "Prints the fencing token and a handle for lock release. The lock stays held after "
                "vxc exits, until it is released or its lease expires. The lease is not renewed.",
     .example = "vxc lock acquire migration --lease 10m --no-wait",
     .option_help = VXC_OPTION_HELP(
         {VXC_OPTION_WAIT, WAIT_HELP}, {VXC_OPTION_NO_WAIT, NO_WAIT_HELP},
         {VXC_OPTION_LEASE, "how long to hold the lock, from 100ms to 1h; default 20s"}),
     .args_min = 1,
     .args_max = 1,
     .options = WAITS,
     .run = run_acquire},
    {.name = "release",
     .arguments = "LOCK HANDLE",
     .help = "release a lock from lock acquire",
     .details = "Exits 1 if the handle no longer holds the lock.",
     .example = "handle=$(vxc lock acquire deploy -o json | jq -r .handle)\n"
                "vxc lock release deploy \"$handle\"",
     .args_min = 2,
     .args_max = 2,
     .operation = VXC_CALL_LOCK_RELEASE,
     .run = run_release},
    {.name = "destroy",
     .arguments = "LOCK",
     .help = "remove a lock that is not held",
     .details =
         "Only locks that a client created explicitly need this; others are removed when they "
         "become free. Exits 1 if the lock does not exist, and 5 if it is held or has waiters.",
     .example = "vxc lock destroy deploy --yes",
     .args_min = 1,
     .args_max = 1,
     .operation = VXC_CALL_LOCK_DESTROY,
     .fields = "n",
     .show = VXC_SHOW_DONE,
     .destructive = true},
    {0},
};
