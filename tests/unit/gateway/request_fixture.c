#include "request_fixture.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

struct vxc_message put_of(const char *key, const char *value)
{
    struct vxc_message m = message_of(VXC_KIND_MAP_PUT);

    m.map_put.map = text("m");
    m.map_put.key = text(key);
    m.map_put.value = text(value);
    return m;
}

struct vxc_message get_of(const char *key)
{
    struct vxc_message m = message_of(VXC_KIND_MAP_GET);

    m.map_get.map = text("m");
    m.map_get.key = text(key);
    return m;
}

uint32_t put(struct client *c, const char *key, const char *value)
{
    struct vxc_message m = put_of(key, value);

    return client_send(c, &m);
}

uint32_t get(struct client *c, const char *key)
{
    struct vxc_message m = get_of(key);

    return client_send(c, &m);
}

void expect_read(struct client *c, uint32_t request_id, const char *value)
{
    struct vxc_message m;

    client_expect(c, request_id, VXC_KIND_VALUE_REPLY, &m);
    assert_int_equal(m.value_reply.value.present, value != NULL);
    if (value != NULL) {
        assert_slice_is(m.value_reply.value.bytes, value);
    }
}

void store(struct world *w, struct client *c, const char *key, const char *value)
{
    uint32_t id = put(c, key, value);
    struct vxc_message m;

    world_commit(w);
    client_expect(c, id, VXC_KIND_VALUE_REPLY, &m);
}

uint32_t hello(struct client *c, const char *namespace_name)
{
    struct vxc_message m = message_of(VXC_KIND_HELLO);

    m.hello.version_min = m.hello.version_max = VXC_PROTOCOL_VERSION;
    m.hello.namespace_name = text(namespace_name);
    return client_send(c, &m);
}

uint32_t resume(struct client *c, const struct vxc_msg_session_reply *s, uint64_t last_index)
{
    struct vxc_message m = message_of(VXC_KIND_SESSION_RESUME);

    m.session_resume.session = s->session;
    m.session_resume.secret = s->secret;
    m.session_resume.last_event_index = last_index;
    return client_send(c, &m);
}
