#include "node/backup/record.h"

#include "base/error.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Holds the keys "last" and "busy". "last" is JSON, so that operators can read it with `vxc map
 * get`. */
static const char map_name[] = "backups";
#define RECORD_PREFIX "{\"cluster\":\"%s\""

static struct vxc_request map_request(int operation, const char *key)
{
    struct vxc_request request = vxc_request(operation);

    request.name = vxc_text(map_name);
    request.key = vxc_text(key);
    return request;
}

static void format_prefix(const uint8_t cluster_id[16], char prefix[64])
{
    char tag[33];

    for (size_t i = 0; i < 16; i++) {
        (void)snprintf(tag + 2 * i, 3, "%02x", cluster_id[i]);
    }
    (void)snprintf(prefix, 64, RECORD_PREFIX, tag);
}

/* Parses ,"NAME":NUMBER and advances *at. */
static bool parse_number(const char **at, const char *name, uint64_t *number)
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
static void parse_record(struct vxc_bytes value, const uint8_t cluster_id[16],
                         struct vxc_backup_record *last)
{
    char text[256];
    char prefix[64];
    const char *at = text;
    struct vxc_backup_record r;

    format_prefix(cluster_id, prefix);
    if (value.size >= sizeof text) {
        return;
    }
    memcpy(text, value.data, value.size);
    text[value.size] = '\0';
    if (strncmp(text, prefix, strlen(prefix)) != 0) {
        return;
    }
    at += strlen(prefix);
    if (parse_number(&at, "unix_ms", &r.unix_ms) && parse_number(&at, "bytes", &r.bytes) &&
        parse_number(&at, "index", &r.index) && parse_number(&at, "node", &r.node_id)) {
        *last = r;
    }
}

int vxc_backup_record_open(struct vxc_backup_node_link *link, struct vxc_local_client **client,
                           bool *has_record, struct vxc_error *err)
{
    int rv = vxc_backup_node_link_connect(link, client, err);

    if (rv != 0) {
        return rv;
    }
    rv = vxc_local_client_await(
        *client, vxc_local_client_add_hello(*client, vxc_text(""), vxc_text("vxc.backups")), NULL,
        err);
    *has_record = rv == 0;
    if (rv != 0) {
        vxc_local_client_close(*client);
    }
    return rv == VXC_ENOSPC || rv == VXC_ELIMIT ? vxc_backup_node_link_connect(link, client, err)
                                                : rv;
}

int vxc_backup_record_read(struct vxc_local_client *client, const uint8_t cluster_id[16],
                           struct vxc_backup_record *last, bool *is_busy, struct vxc_error *err)
{
    struct vxc_request request = map_request(VXC_CALL_MAP_GET, "last");
    const struct vxc_reply *reply;
    int rv = vxc_local_client_await(client, vxc_local_client_add_stale_ok(client, &request), &reply,
                                    err);

    *last = (struct vxc_backup_record){.unix_ms = 0};
    *is_busy = false;
    if (rv != 0) {
        return rv;
    }
    if (reply->found) {
        parse_record(reply->value, cluster_id, last);
    }
    request = map_request(VXC_CALL_MAP_GET, "busy");
    rv = vxc_local_client_await(client, vxc_local_client_add_stale_ok(client, &request), &reply,
                                err);
    if (rv == 0) {
        *is_busy = reply->found;
    }
    return rv;
}

int vxc_backup_record_write(struct vxc_local_client *client, const uint8_t cluster_id[16],
                            const struct vxc_backup_record *last, struct vxc_error *err)
{
    struct vxc_request request = map_request(VXC_CALL_MAP_PUT, "last");
    char text[256];
    char prefix[64];

    format_prefix(cluster_id, prefix);
    (void)snprintf(text, sizeof text,
                   "%s,\"unix_ms\":%" PRIu64 ",\"bytes\":%" PRIu64 ",\"index\":%" PRIu64
                   ",\"node\":%" PRIu64 "}",
                   prefix, last->unix_ms, last->bytes, last->index, last->node_id);
    request.value = vxc_text(text);
    return vxc_local_client_await(client, vxc_local_client_add_stale_ok(client, &request), NULL,
                                  err);
}

int vxc_backup_record_set_in_progress(struct vxc_local_client *client, bool is_busy,
                                      struct vxc_error *err)
{
    struct vxc_request request =
        map_request(is_busy ? VXC_CALL_MAP_PUT : VXC_CALL_MAP_REMOVE, "busy");

    if (is_busy) {
        request.value = vxc_text("1");
        request.ttl_ms = VXC_BACKUP_BUSY_MS;
    }
    return vxc_local_client_await(client, vxc_local_client_add_stale_ok(client, &request), NULL,
                                  err);
}
