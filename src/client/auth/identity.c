/* A client's credentials. The token file is reread for each connection, so a new token needs no
 * restart. The token is sent only over TLS or to a loopback address.
 */
#include "client/client_internal.h"

#include "base/memory.h"
#include "base/system/path.h"

#include <limits.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#define FILE_VARIABLE "VERTX_CLUSTER_TOKEN_FILE"

uint64_t vxc_identity_process_id(const struct vxc_clock *clock)
{
    static _Atomic uint64_t base; /* a forked child inherits it */
    uint64_t unset = 0, random;

    clock->random(clock->data, &random, sizeof random);
    (void)atomic_compare_exchange_strong(&base, &unset, random); /* the first client sets it */
    return base + (uint64_t)getpid();
}

int vxc_identity_set_token_file(struct vxc_client *client, const char *file)
{
    char *absolute = NULL;

    if (file != NULL && file[0] != '\0' && (absolute = vxc_path_absolute(file)) == NULL) {
        return vxc_error_set(&client->error, VXC_ENOMEM, "%s", vxc_strerror(VXC_ENOMEM));
    }
    vxc_search_pool_close(client);
    vxc_free(client->token_path);
    client->token_path = absolute;
    client->token_is_piped = false;
    return 0;
}

int vxc_identity_set_from_environment(struct vxc_client *client)
{
    return vxc_identity_set_token_file(client, getenv(FILE_VARIABLE));
}

int vxc_identity_check_transport(struct vxc_client *client)
{
    if (client->token_path != NULL && client->tls.dir == NULL &&
        !vxc_socket_is_loopback(client->fd)) {
        return vxc_error_set(
            &client->error, VXC_EDENIED,
            "refusing to send the token in plaintext to a non-loopback address; enable TLS");
    }
    return 0;
}

/* ---- change detection ---- */

/* Mixes the inode, size and change time of a regular file into the hash, with the FNV-1a prime. */
static uint64_t hash_file_metadata(uint64_t stamp, const char *path)
{
    struct stat s;

    if (stat(path, &s) != 0 || !S_ISREG(s.st_mode)) {
        s = (struct stat){0};
    }
    const uint64_t parts[] = {s.st_dev, s.st_ino, (uint64_t)s.st_size, (uint64_t)s.st_ctim.tv_sec,
                              (uint64_t)s.st_ctim.tv_nsec};

    for (size_t i = 0; i < sizeof parts / sizeof parts[0]; i++) {
        stamp = (stamp ^ parts[i]) * UINT64_C(0x100000001b3);
    }
    return stamp;
}

/* The result changes whenever a credential file does, even an unusable one. */
static uint64_t hash_credential_files(const struct vxc_client *client)
{
    static const char *const names[] = {"tls.crt", "tls.key"};
    uint64_t stamp = client->token_path == NULL ? 0 : hash_file_metadata(0, client->token_path);

    for (size_t i = 0; client->tls.dir != NULL && i < sizeof names / sizeof names[0]; i++) {
        char path[PATH_MAX];

        (void)snprintf(path, sizeof path, "%s/%s", client->tls.dir, names[i]);
        stamp = hash_file_metadata(stamp, path);
    }
    return stamp;
}

bool vxc_identity_has_changed(const struct vxc_client *client)
{
    return hash_credential_files(client) != client->credentials_stamp;
}

int vxc_identity_load(struct vxc_client *client, struct vxc_error *err)
{
    struct vxc_token_file token = {.size = 0};
    int rv = 0;

    if (client->is_probe) {
        return 0;
    }
    client->credentials_stamp = hash_credential_files(client);
    if (client->token_is_piped && client->denial.count == 0) {
        return 0;
    }
    if (client->token_path != NULL) {
        rv = vxc_token_file_read(client->token_path, &token, err);
    }
    if (rv != 0) {
        return client->token_is_piped ? 0 : rv;
    }
    rv = vxc_core_set_token(client->core, vxc_slice(token.text, token.size));
    client->token_is_piped = rv == 0 && token.from_pipe;
    vxc_token_file_wipe(&token);
    return rv == 0 ? 0 : vxc_error_set(err, rv, "%s", vxc_strerror(rv));
}
