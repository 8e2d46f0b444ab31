/* Two streams that talk to each other through buffers. */
#include "folder.h"
#include "pair.h"

#include "tls/context.h"
#include "tls/hello.h"
#include "tls/stream.h"

#include <time.h>

static struct folder folder;
static struct vxc_error err;

static int make(void **state)
{
    (void)state;
    folder_make(&folder);
    err = (struct vxc_error){0};
    return 0;
}

static int clean(void **state)
{
    (void)state;
    folder_remove(folder.path);
    return 0;
}

static struct vxc_tls_stream *stream_of(const char *name, enum vxc_tls_side side,
                                        const char *expected)
{
    struct vxc_tls_context *context = NULL;
    struct vxc_tls_stream *stream = NULL;

    assert_int_equal(vxc_tls_context_create(folder_at(&folder, name), side, &context, &err), 0);
    assert_int_equal(vxc_tls_stream_create(context, expected, &stream, &err), 0);
    vxc_tls_context_free(context); /* the stream goes on */
    return stream;
}

static struct pair pair_of(const char *client, const char *server, const char *expected)
{
    struct pair p = {.client = stream_of(client, VXC_TLS_CLIENT, expected),
                     .server = stream_of(server, VXC_TLS_SERVER, NULL)};

    shake(&p);
    return p;
}

/* Sends `size` bytes in one go, lets them arrive in pieces, and compares. */
static void carry(struct vxc_tls_stream *from, struct vxc_tls_stream *to, size_t size, size_t piece)
{
    struct vxc_buffer plain = {0};
    struct vxc_buffer sealed = {0};
    struct vxc_buffer opened = {0};

    assert_int_equal(vxc_buffer_reserve(&plain, size), 0);
    for (; plain.size < size; plain.size++) {
        plain.data[plain.size] = (uint8_t)(plain.size * 7 + plain.size / 251);
    }
    assert_int_equal(vxc_tls_encrypt(from, vxc_buffer_slice(&plain), &sealed, &err), 0);
    for (size_t at = 0; at < sealed.size; at += piece) {
        const size_t left = sealed.size - at;
        struct vxc_slice in = vxc_slice(sealed.data + at, left < piece ? left : piece);
        size_t got;

        do {
            assert_int_equal(vxc_buffer_reserve(&opened, 5000), 0);
            assert_int_equal(vxc_tls_decrypt(to, &in, opened.data + opened.size, 5000, &got, &err),
                             0);
            opened.size += got;
        } while (got > 0);
        assert_int_equal(in.size, 0); /* nothing readable is left behind */
    }
    assert_true(vxc_slice_equal(vxc_buffer_slice(&plain), vxc_buffer_slice(&opened)));
    vxc_buffer_free(&plain);
    vxc_buffer_free(&sealed);
    vxc_buffer_free(&opened);
}

static void a_mutual_tls_stream_carries_data_in_both_directions(void **state)
{
    struct pair p = pair_of("client", "node", VXC_TLS_NODE_NAME);
    uint8_t one[VXC_TLS_BINDING_SIZE];
    uint8_t other[VXC_TLS_BINDING_SIZE];
    char names[64];

    (void)state;
    assert_int_equal(p.client_says, 0);
    assert_int_equal(p.server_says, 0);
    assert_true(vxc_tls_stream_has_peer_certificate(p.server));
    assert_string_equal(vxc_tls_stream_certificate_error(p.server), "");
    vxc_tls_stream_peer_names(p.server, names, sizeof names);
    assert_string_equal(names, "client.vxc.internal");
    assert_true(vxc_tls_stream_channel_binding(p.client, one));
    assert_true(vxc_tls_stream_channel_binding(p.server, other));
    assert_memory_equal(one, other, sizeof one);
    for (size_t size = 1; size < 300000; size = size * 5 + 1) {
        carry(p.client, p.server, size, 1 + size / 3);
        carry(p.server, p.client, size, 70000);
    }
    carry(p.client, p.server, 40000, 1);
    free_pair(&p);
}

static void a_client_needs_no_certificate(void **state)
{
    struct pair p = pair_of("ca", "node", VXC_TLS_NODE_NAME);

    (void)state;
    assert_int_equal(p.client_says, 0);
    assert_int_equal(p.server_says, 0);
    assert_false(vxc_tls_stream_has_peer_certificate(p.server));
    assert_string_equal(vxc_tls_stream_certificate_error(p.server), "");
    free_pair(&p);
}

static void a_node_certificate_with_the_wrong_name_is_rejected(void **state)
{
    struct pair p = pair_of("client", "admin", VXC_TLS_NODE_NAME);

    (void)state;
    assert_int_equal(p.client_says, VXC_EPROTO);
    assert_string_equal(vxc_tls_stream_certificate_error(p.client),
                        "the certificate admin.vxc.internal is not valid for node.vxc.internal");
    free_pair(&p);
    p = pair_of("client", "admin", NULL); /* between nodes certificates are not judged */
    assert_int_equal(p.client_says, 0);
    assert_int_equal(p.server_says, 0);
    free_pair(&p);
}

/* Its handshake succeeds, and the server knows what to say. */
static void an_unknown_client_ca_is_reported_without_failing_the_handshake(void **state)
{
    struct folder other;
    struct pair p = {0};

    (void)state;
    folder_make(&other);
    assert_int_equal(
        rename(folder_at(&other, "client/tls.crt"), folder_at(&folder, "client/tls.crt")), 0);
    assert_int_equal(
        rename(folder_at(&other, "client/tls.key"), folder_at(&folder, "client/tls.key")), 0);
    folder_copy(&folder, "client/ca.crt", "admin/ca.crt");
    assert_int_equal(
        rename(folder_at(&other, "client/ca.crt"), folder_at(&folder, "client/ca.crt")), 0);
    p.client = stream_of("client", VXC_TLS_CLIENT, NULL);
    p.server = stream_of("node", VXC_TLS_SERVER, NULL);
    shake(&p);
    assert_int_equal(p.client_says, 0);
    assert_int_equal(p.server_says, 0);
    assert_string_equal(
        vxc_tls_stream_certificate_error(p.server),
        "the certificate client.vxc.internal was issued by a CA that is not in ca.crt");
    free_pair(&p);
    folder_remove(other.path);
}

/* Its owner goes on, and the other side judges. */
static void an_expired_certificate_is_reported_with_its_name_and_date(void **state)
{
    struct pair p;

    (void)state;
    assert_int_equal(vxc_tls_authority_issue(folder.path, "client",
                                             &(struct vxc_tls_issue_request){.days = 0}, &err),
                     0);
    p = pair_of("client", "node", VXC_TLS_NODE_NAME);
    assert_int_equal(p.client_says, 0);
    assert_int_equal(p.server_says, 0);
    assert_non_null(strstr(vxc_tls_stream_certificate_error(p.server),
                           "the certificate client.vxc.internal expired on 2"));
    assert_non_null(strstr(vxc_tls_stream_certificate_error(p.server), "the local time is 2"));
    free_pair(&p);

    assert_int_equal(vxc_tls_authority_issue(folder.path, "node",
                                             &(struct vxc_tls_issue_request){.days = 0}, &err),
                     0);
    p = pair_of("client", "node", VXC_TLS_NODE_NAME);
    assert_int_equal(p.client_says, VXC_EPROTO);
    assert_non_null(
        strstr(vxc_tls_stream_certificate_error(p.client), "node.vxc.internal expired on"));
    free_pair(&p);
    p = pair_of("node", "node", NULL); /* members of a cluster do not mind */
    assert_int_equal(p.client_says, 0);
    assert_int_equal(p.server_says, 0);
    free_pair(&p);
}

static void data_keeps_flowing_across_key_updates(void **state)
{
    struct pair p = pair_of("client", "node", VXC_TLS_NODE_NAME);

    (void)state;
    vxc_tls_stream_rekey_after(p.client, 10);
    vxc_tls_stream_rekey_after(p.server, 7);
    for (int i = 0; i < 500; i++) {
        carry(p.client, p.server, 100, 64);
        carry(p.server, p.client, 20000, 30000);
    }
    free_pair(&p);
}

static void a_plaintext_server_fails_the_handshake_with_a_clear_error(void **state)
{
    static const char frame[] = "\x01\x02\x03\x04\x18\x00\x00\x00\x01\x02\x01\x00........";
    struct vxc_tls_stream *client = stream_of("client", VXC_TLS_CLIENT, VXC_TLS_NODE_NAME);
    struct vxc_slice in = vxc_slice(frame, sizeof frame - 1);
    struct vxc_buffer out = {0};

    (void)state;
    assert_int_equal(vxc_tls_handshake(client, &in, &out, &err), VXC_EPROTO);
    assert_string_equal(err.text, "the remote side does not use TLS");
    assert_int_equal(vxc_tls_detect_client_hello(vxc_buffer_slice(&out)), VXC_TLS_IS_HELLO);
    vxc_tls_stream_free(client);

    client = stream_of("client", VXC_TLS_CLIENT, VXC_TLS_NODE_NAME);
    in = vxc_tls_version_alert;
    assert_int_equal(vxc_tls_handshake(client, &in, &out, &err), VXC_EPROTO);
    assert_non_null(strstr(err.text, "does not use TLS"));
    vxc_tls_stream_free(client);
    vxc_buffer_free(&out);
}

static bool hello_contains(const char *name, const char *text)
{
    struct vxc_tls_stream *client = stream_of("client", VXC_TLS_CLIENT, name);
    struct vxc_slice in = vxc_slice(NULL, 0);
    struct vxc_buffer hello = {0};
    bool contains;

    assert_int_equal(vxc_tls_handshake(client, &in, &hello, &err), VXC_EBUSY);
    contains = memmem(hello.data, hello.size, text, strlen(text)) != NULL;
    vxc_tls_stream_free(client);
    vxc_buffer_free(&hello);
    return contains;
}

static void a_host_name_is_sent_as_sni_and_an_address_is_not(void **state)
{
    (void)state;
    assert_true(hello_contains(VXC_TLS_NODE_NAME, VXC_TLS_NODE_NAME));
    /* The byte before the name is its length. */
    assert_true(hello_contains("vxc.shop.example.", "\x10vxc.shop.example"));
    assert_false(hello_contains("127.0.0.1", "127.0.0.1"));
    assert_false(hello_contains("2001:db8::1", "2001:db8::1"));
    assert_false(hello_contains(NULL, VXC_TLS_NODE_NAME));
}

static void buffers_are_released_only_between_records(void **state)
{
    static const char text[] = "0123456789";
    struct pair p = pair_of("client", "node", VXC_TLS_NODE_NAME);
    char opened[sizeof text];
    struct vxc_slice in;
    size_t got = 0;

    (void)state;
    assert_true(vxc_tls_stream_release_buffers(p.server));
    assert_int_equal(vxc_tls_encrypt(p.client, vxc_slice(text, sizeof text), &p.up, &err), 0);
    for (size_t at = 0; at < p.up.size;
         at++) { /* part of the header, all of it, part of the body */
        in = vxc_slice(p.up.data + at, 1);
        assert_int_equal(vxc_tls_decrypt(p.server, &in, opened, 4, &got, &err), 0);
        assert_false(vxc_tls_stream_release_buffers(p.server));
    }
    assert_int_equal(got, 4); /* the record is complete, but read in part */
    assert_int_equal(vxc_tls_decrypt(p.server, &in, opened + 4, sizeof opened - 4, &got, &err), 0);
    assert_string_equal(opened, text);
    assert_true(vxc_tls_stream_release_buffers(p.server));
    carry(p.client, p.server, 40000, 1000);
    carry(p.server, p.client, 40000, 1000);
    assert_true(vxc_tls_stream_release_buffers(p.server));
    free_pair(&p);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, make, clean)
    const struct CMUnitTest tests[] = {
        TEST(a_mutual_tls_stream_carries_data_in_both_directions),
        TEST(a_client_needs_no_certificate),
        TEST(a_node_certificate_with_the_wrong_name_is_rejected),
        TEST(an_unknown_client_ca_is_reported_without_failing_the_handshake),
        TEST(an_expired_certificate_is_reported_with_its_name_and_date),
        TEST(data_keeps_flowing_across_key_updates),
        TEST(a_plaintext_server_fails_the_handshake_with_a_clear_error),
        TEST(a_host_name_is_sent_as_sni_and_an_address_is_not),
        TEST(buffers_are_released_only_between_records),
    };
#undef TEST

    return cmocka_run_group_tests(tests, NULL, NULL);
}
