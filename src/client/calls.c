/* Blocking convenience functions for common map, set, counter and lock operations. */
#include "client/client_internal.h"

static struct vxc_request request_for(int operation, const char *name)
{
    struct vxc_request request = vxc_request(operation);

    request.name = vxc_text(name);
    return request;
}

[[nodiscard]] static int fail_invalid(struct vxc_client *client, const char *text)
{
    (void)pthread_mutex_lock(&client->lock);
    (void)vxc_error_set(&client->error, VXC_EINVAL, "%s", text);
    (void)pthread_mutex_unlock(&client->lock);
    return VXC_EINVAL;
}

[[nodiscard]] static int check_arguments_and_call(struct vxc_client *client,
                                                  const struct vxc_request *request,
                                                  struct vxc_reply *reply)
{
    struct vxc_reply empty = {.code = VXC_EINVAL,
                              .message = "the client and the object name must not be NULL"};

    if (client != NULL && request->name.data != NULL) {
        return vxc_client_call(client, request, reply);
    }
    if (reply != NULL) {
        *reply = empty;
    }
    return client == NULL ? VXC_EINVAL : fail_invalid(client, "the object name must not be NULL");
}

/* `found` and `number` may be NULL, and are written only on success. */
[[nodiscard]] static int call_for_result(struct vxc_client *client,
                                         const struct vxc_request *request, bool *found,
                                         int64_t *number)
{
    struct vxc_reply reply;
    const int rv = check_arguments_and_call(client, request, &reply);

    if (rv == 0 && found != NULL) {
        *found = reply.found;
    }
    if (rv == 0 && number != NULL) {
        *number = reply.number;
    }
    vxc_reply_free(&reply);
    return rv;
}

/* ---- maps ---- */

int vxc_map_put(struct vxc_client *client, const char *map, struct vxc_bytes key,
                struct vxc_bytes value)
{
    return vxc_map_put_for(client, map, key, value, 0);
}

int vxc_map_put_for(struct vxc_client *client, const char *map, struct vxc_bytes key,
                    struct vxc_bytes value, uint64_t ttl_ms)
{
    struct vxc_request put = request_for(VXC_CALL_MAP_PUT, map);

    put.key = key;
    put.value = value;
    put.ttl_ms = ttl_ms;
    return check_arguments_and_call(client, &put, NULL);
}

int vxc_map_put_if_absent(struct vxc_client *client, const char *map, struct vxc_bytes key,
                          struct vxc_bytes value, bool *stored)
{
    struct vxc_request put = request_for(VXC_CALL_MAP_PUT_IF_ABSENT, map);
    bool found = false;
    int rv;

    put.key = key;
    put.value = value;
    rv = call_for_result(client, &put, &found, NULL);
    if (rv == 0 && stored != NULL) {
        *stored = !found;
    }
    return rv;
}

int vxc_map_replace(struct vxc_client *client, const char *map, struct vxc_bytes key,
                    struct vxc_bytes expected, struct vxc_bytes value, bool *replaced)
{
    struct vxc_request replace = request_for(VXC_CALL_MAP_REPLACE_IF, map);

    replace.key = key;
    replace.expected = expected;
    replace.value = value;
    return call_for_result(client, &replace, replaced, NULL);
}

int vxc_map_touch(struct vxc_client *client, const char *map, struct vxc_bytes key, uint64_t ttl_ms,
                  bool *found)
{
    struct vxc_request touch = request_for(VXC_CALL_MAP_TOUCH, map);

    touch.key = key;
    touch.ttl_ms = ttl_ms;
    return call_for_result(client, &touch, found, NULL);
}

int vxc_map_get(struct vxc_client *client, const char *map, struct vxc_bytes key,
                struct vxc_reply *reply)
{
    struct vxc_request get = request_for(VXC_CALL_MAP_GET, map);

    get.key = key;
    return check_arguments_and_call(client, &get, reply);
}

int vxc_map_remove(struct vxc_client *client, const char *map, struct vxc_bytes key, bool *removed)
{
    struct vxc_request remove = request_for(VXC_CALL_MAP_REMOVE, map);

    remove.key = key;
    remove.flags = removed == NULL ? 0 : VXC_REQUEST_WANT_OLD; /* needed to set `found` */
    return call_for_result(client, &remove, removed, NULL);
}

int vxc_map_size(struct vxc_client *client, const char *map, int64_t *size)
{
    const struct vxc_request request = request_for(VXC_CALL_MAP_SIZE, map);

    return call_for_result(client, &request, NULL, size);
}

/* ---- sets ---- */

[[nodiscard]] static int call_set_operation(struct vxc_client *client, int operation,
                                            const char *set, struct vxc_bytes value, bool *found)
{
    struct vxc_request request = request_for(operation, set);

    request.value = value;
    return call_for_result(client, &request, found, NULL);
}

int vxc_set_add(struct vxc_client *client, const char *set, struct vxc_bytes value, bool *added)
{
    return call_set_operation(client, VXC_CALL_SET_ADD, set, value, added);
}

int vxc_set_remove(struct vxc_client *client, const char *set, struct vxc_bytes value,
                   bool *removed)
{
    return call_set_operation(client, VXC_CALL_SET_REMOVE, set, value, removed);
}

int vxc_set_contains(struct vxc_client *client, const char *set, struct vxc_bytes value,
                     bool *contained)
{
    return call_set_operation(client, VXC_CALL_SET_CONTAINS, set, value, contained);
}

/* ---- counters ---- */

int vxc_counter_get(struct vxc_client *client, const char *counter, int64_t *value)
{
    const struct vxc_request get = request_for(VXC_CALL_COUNTER_GET, counter);

    return call_for_result(client, &get, NULL, value);
}

int vxc_counter_add(struct vxc_client *client, const char *counter, int64_t delta, int64_t *value)
{
    struct vxc_request add = request_for(VXC_CALL_COUNTER_ADD, counter);

    add.number = delta;
    return call_for_result(client, &add, NULL, value);
}

int vxc_counter_replace(struct vxc_client *client, const char *counter, int64_t expected,
                        int64_t value, bool *replaced)
{
    struct vxc_request replace = request_for(VXC_CALL_COUNTER_COMPARE_AND_SET, counter);

    replace.expected_number = expected;
    replace.number = value;
    return call_for_result(client, &replace, replaced, NULL);
}

/* ---- locks ---- */

[[nodiscard]] static int fail_lock(struct vxc_client *client, int code, const char *lock,
                                   const char *text)
{
    (void)pthread_mutex_lock(&client->lock);
    (void)vxc_error_set(&client->error, code, "lock %s: %s", lock, text);
    (void)pthread_mutex_unlock(&client->lock);
    return code;
}

int vxc_lock(struct vxc_client *client, const char *lock, int64_t wait_ms, uint64_t *token)
{
    struct vxc_request acquire = request_for(VXC_CALL_LOCK_ACQUIRE, lock);
    struct vxc_reply reply = {.message = ""};
    int rv = client == NULL || lock == NULL ? 0 : vxc_client_ensure_session(client);

    acquire.number = wait_ms < 0 ? -1 : wait_ms;
    if (rv == 0) {
        rv = check_arguments_and_call(client, &acquire, &reply);
    }
    if (rv == 0 && !reply.found) {
        rv = fail_lock(client, VXC_ETIMEOUT, lock, "the lock is held by another session");
    } else if (rv == 0 && token != NULL) {
        *token = reply.token;
    }
    vxc_reply_free(&reply);
    return rv;
}

bool vxc_lock_is_held(struct vxc_client *client, const char *lock)
{
    bool held = false;

    if (client != NULL && lock != NULL) {
        (void)pthread_mutex_lock(&client->lock);
        vxc_client_detect_closed_connections(client);
        held =
            vxc_core_holds_lock(client->core, vxc_slice_of_string(lock), vxc_client_now_ms(client));
        (void)pthread_mutex_unlock(&client->lock);
    }
    return held;
}

int vxc_unlock(struct vxc_client *client, const char *lock)
{
    const struct vxc_request release = request_for(VXC_CALL_LOCK_RELEASE, lock);
    bool found = false;
    const int rv = call_for_result(client, &release, &found, NULL);

    return rv == 0 && !found ? fail_lock(client, VXC_ENOTHELD, lock, vxc_strerror(VXC_ENOTHELD))
                             : rv;
}
