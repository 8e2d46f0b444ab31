#include "node/backup/record.h"

#include "base/error.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Holds the keys "last" and "busy". "last" is JSON, so that operators can read it with `vxc map
 * get`. */
static const char map[] = "backups";
#define LAST_HEAD "{\"cluster\":\"%s\""

static struct vxc_request request_of(int operation, const char *key)
{
    struct vxc_request request = vxc_request(operation);

    request.name = vxc_text(map);
    request.key = vxc_text(key);
    return request;
}

static void write_head(const uint8_t cluster_id[16], char head[64])
{
    char tag[33];

    for (size_t i = 0; i < 16; i++) {
        (void)snprintf(tag + 2 * i, 3, "%02x", cluster_id[i]);
    }
    (void)snprintf(head, 64, LAST_HEAD, tag);
}

/* Parses ,"NAME":NUMBER and advances *at. */
static bool take_number(const char **at, const char *name, uint64_t *number)
{
    const size_t size = strlen(name);
    char *end;

    if (strncmp(*at, ",\"", 2) != 0 || strncmp(*at + 2, name, size) != 0 ||
        strncmp(*at + 2 + size, "\":", 2) != 0) {
        return false;
    }
    *number = strtoull(*at + size + 4, &end, 10);
    *at = end;
    return true;
}

/* Ignores a value that is malformed or from another cluster. */
static void read_last(struct vxc_bytes value, const uint8_t cluster_id[16],
                      struct vxc_backup_record *last)
{
    char text[256];
    char head[64];
    const char *at = text;
    struct vxc_backup_record r;

    write_head(cluster_id, head);
    if (value.size >= sizeof text) {
        return;
    }
    memcpy(text, value.data, value.size);
    text[value.size] = '\0';
    if (strncmp(text, head, strlen(head)) != 0) {
        return;
    }
    at += strlen(head);
    if (take_number(&at, "unix_ms", &r.unix_ms) && take_number(&at, "bytes", &r.bytes) &&
        take_number(&at, "index", &r.index) && take_number(&at, "node", &r.node_id)) {
        *last = r;
    }
}

int vxc_backup_record_open(struct vxc_backup_link *link, struct vxc_local_client **client,
                           bool *has_record, struct vxc_error *err)
{
    int rv = vxc_backup_link_connect(link, client, err);

    if (rv != 0) {
        return rv;
    }
    rv = vxc_local_client_await(
        *client, vxc_local_client_hello(*client, vxc_text(""), vxc_text("vxc.backups")), NULL, err);
    *has_record = rv == 0;
    if (rv != 0) {
        vxc_local_client_close(*client);
    }
    return rv == VXC_ENOSPC || rv == VXC_ELIMIT ? vxc_backup_link_connect(link, client, err) : rv;
}

int vxc_backup_record_read(struct vxc_local_client *client, const uint8_t cluster_id[16],
                           struct vxc_backup_record *last, bool *is_busy, struct vxc_error *err)
{
    struct vxc_request request = request_of(VXC_CALL_MAP_GET, "last");
    const struct vxc_reply *reply;
    int rv =
        vxc_local_client_await(client, vxc_local_client_request(client, &request), &reply, err);

    *last = (struct vxc_backup_record){.unix_ms = 0};
    *is_busy = false;
    if (rv != 0) {
        return rv;
    }
    if (reply->found) {
        read_last(reply->value, cluster_id, last);
    }
    request = request_of(VXC_CALL_MAP_GET, "busy");
    rv = vxc_local_client_await(client, vxc_local_client_request(client, &request), &reply, err);
    if (rv == 0) {
        *is_busy = reply->found;
    }
    return rv;
}

int vxc_backup_record_write(struct vxc_local_client *client, const uint8_t cluster_id[16],
                            const struct vxc_backup_record *last, struct vxc_error *err)
{
    struct vxc_request request = request_of(VXC_CALL_MAP_PUT, "last");
    char text[256];
    char head[64];

    write_head(cluster_id, head);
    (void)snprintf(text, sizeof text,
                   "%s,\"unix_ms\":%" PRIu64 ",\"bytes\":%" PRIu64 ",\"index\":%" PRIu64
                   ",\"node\":%" PRIu64 "}",
                   head, last->unix_ms, last->bytes, last->index, last->node_id);
    request.value = vxc_text(text);
    return vxc_local_client_await(client, vxc_local_client_request(client, &request), NULL, err);
}

int vxc_backup_record_set_busy(struct vxc_local_client *client, bool is_busy, struct vxc_error *err)
{
    struct vxc_request request =
        request_of(is_busy ? VXC_CALL_MAP_PUT : VXC_CALL_MAP_REMOVE, "busy");

    if (is_busy) {
        request.value = vxc_text("1");
        request.ttl_ms = VXC_BACKUP_BUSY_MS;
    }
    return vxc_local_client_await(client, vxc_local_client_request(client, &request), NULL, err);
}
