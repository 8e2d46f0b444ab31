/* Holds a lock for the duration of a task.
 *
 * Usage: client_lock ENDPOINT */
#include <vxc/client.h>

#include <inttypes.h>
#include <stdio.h>

/* A lock holder must handle the loss of its lock. */
static void on_notice(void *data, const struct vxc_notice *notice)
{
    (void)data;
    if (notice->type == VXC_NOTICE_LOCK_LOST) {
        fprintf(stderr, "lost %.*s, token %" PRIu64 ": %s\n", (int)notice->name.size,
                (const char *)notice->name.data, notice->token, notice->text);
    } else if (notice->type == VXC_NOTICE_SESSION_DOUBTFUL) {
        fprintf(stderr, "%s: pausing until the session is confirmed\n", notice->text);
    }
}

static int with_lock(struct vxc_client *client)
{
    uint64_t token;
    int rc = vxc_lock(client, "deploy", 2000, &token); /* wait in ms; -1 = indefinitely */

    if (rc == VXC_OK) {
        /* The library keeps the session, and so the lock, alive during long work. Pass the token to
         * the protected resource, which must reject smaller tokens. */
        printf("I hold the lock, fencing token %" PRIu64 "\n", token);
        rc = vxc_unlock(client, "deploy"); /* VXC_ENOTHELD: the lock was lost */
    }
    return rc;
}

int main(int argc, char **argv)
{
    struct vxc_client_options options = vxc_client_options();
    struct vxc_client *client;
    int rc;

    options.endpoints = argc > 1 ? argv[1] : NULL; /* NULL: VERTX_CLUSTER_ENDPOINTS */
    options.on_notice = on_notice;
    rc = vxc_client_create(&options, &client);
    if (rc == VXC_OK) {
        /* Locks belong to a session. If this program is unreachable, they expire after 10 s. */
        rc = vxc_client_session_open(client, 10000, vxc_text("client_lock"));
    }
    if (rc == VXC_OK) {
        rc = with_lock(client);
    }
    if (rc != VXC_OK) {
        fprintf(stderr, "%s: %s\n", vxc_strerror(rc), vxc_client_message(client));
    }
    if (client != NULL) {
        (void)vxc_client_session_close(client); /* otherwise it expires with its lease */
    }
    vxc_client_free(client);
    return rc == VXC_OK ? 0 : 1;
}
