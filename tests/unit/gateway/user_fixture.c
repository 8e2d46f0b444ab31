#include "user_fixture.h"

#include "fsm/tenants/user.h"
#include "storage/state/row.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

/* ---- users ---- */

void put_item(struct vxc_buffer *list, struct vxc_slice item)
{
    assert_int_equal(vxc_buffer_put_bytes(list, item), 0);
}

uint32_t ask_user(struct client *c, const char *name, const struct granted *grants, unsigned count,
                  const char *secret)
{
    struct vxc_message m = message_of(VXC_KIND_USER_SET);
    struct vxc_buffer items = {0}, item = {0}, tokens = {0};
    uint8_t hash[VXC_USER_HASH_SIZE];
    uint32_t id;

    for (unsigned i = 0; i < count; i++) {
        const struct vxc_grant grant = {grants[i].level, text(grants[i].space),
                                        text(grants[i].prefix)};
        vxc_buffer_clear(&item);
        assert_int_equal(vxc_grant_encode(&grant, &item), 0);
        put_item(&items, vxc_buffer_slice(&item));
    }
    vxc_sha256(text(secret), hash);
    put_item(&tokens, vxc_slice(hash, sizeof hash));
    m.user_set.name = text(name);
    m.user_set.grants = (struct vxc_list){count, vxc_buffer_slice(&items)};
    m.user_set.tokens = (struct vxc_list){1, vxc_buffer_slice(&tokens)};
    id = client_send(c, &m);
    vxc_buffer_free(&items);
    vxc_buffer_free(&item);
    vxc_buffer_free(&tokens);
    return id;
}

/* By the operator, on a connection of its own. */
void set_user(struct world *w, const char *name, const struct granted *grants, unsigned count,
              const char *secret)
{
    struct vxc_message m;
    struct client c;
    uint32_t id;

    client_open(w, &c);
    id = ask_user(&c, name, grants, count, secret);
    world_commit(w);
    client_expect(&c, id, VXC_KIND_TRUTH_REPLY, &m);
    client_close(&c);
}

uint32_t send_hello(struct client *c, const char *space, const char *token)
{
    struct vxc_message m = message_of(VXC_KIND_HELLO);
    uint32_t id;

    m.hello.version_min = m.hello.version_max = VXC_PROTOCOL_VERSION;
    m.hello.namespace_name = text(space);
    m.hello.token = text(token);
    id = client_send(c, &m);
    world_commit(c->world);
    return id;
}

void say_hello(struct client *c, const char *space, const char *token)
{
    struct vxc_message reply;

    client_expect(c, send_hello(c, space, token), VXC_KIND_HELLO_REPLY, &reply);
}

void enter(struct world *w, struct client *c, const char *space, const char *token)
{
    client_open(w, c);
    say_hello(c, space, token);
}

/* ---- requests ---- */

uint32_t send_put(struct client *c, const char *map)
{
    struct vxc_message m = message_of(VXC_KIND_MAP_PUT);

    m.map_put.map = text(map);
    m.map_put.key = text("k");
    m.map_put.value = text("v");
    return client_send(c, &m);
}

void expect_put(struct client *c, const char *map)
{
    struct vxc_message m;
    const uint32_t id = send_put(c, map);

    world_commit(c->world);
    client_expect(c, id, VXC_KIND_VALUE_REPLY, &m);
}

uint32_t send_get(struct client *c, const char *map)
{
    struct vxc_message m = message_of(VXC_KIND_MAP_GET);

    m.map_get.map = text(map);
    m.map_get.key = text("k");
    return client_send(c, &m);
}

void expect_get(struct client *c, const char *map, bool there)
{
    struct vxc_message m;

    client_expect(c, send_get(c, map), VXC_KIND_VALUE_REPLY, &m);
    assert_int_equal(m.value_reply.value.present, there);
}

uint32_t send_kind(struct client *c, uint16_t kind)
{
    const struct vxc_message m = message_of(kind);

    return client_send(c, &m);
}

void expect_denied(struct client *c, uint32_t id, const char *part)
{
    client_expect_error(c, id, VXC_EDENIED, part);
    assert_int_equal(c->world->replica.proposal_count, 0); /* nothing got into the log */
}
