#include "client/payload/payload.h"

#include "base/limits.h"
#include "wire/message.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>

#include <cmocka.h>

#define C(NAME, ...) VXC_CALL_##NAME,
#define SKIP(...)
static const int operations[] = {VXC_REQUEST_MAP(C, SKIP, SKIP, SKIP) VXC_CALL_TRANSACTION};

#define OPERATIONS_COUNT (sizeof operations / sizeof operations[0])

/* Every field is filled with something of its own; returns how many bytes of text were used. */
static struct vxc_request full_request(int operation)
{
    struct vxc_request r = vxc_request(operation);
    r.name = vxc_text("the name");
    r.key = vxc_text("the key");
    r.value = vxc_text("the value");
    r.expected = vxc_text("the expected");
    r.cursor = vxc_text("the cursor");
    r.number = -5;
    r.expected_number = 77;
    r.id = operation == VXC_CALL_SITE_FAILOVER || operation == VXC_CALL_LIMIT_SET
               ? 1
               : 0x1122334455667788u;
    r.ttl_ms = 123456;
    r.what = 2;
    r.limit_rows = 11;
    r.limit_bytes = 22;
    r.flags = VXC_REQUEST_WANT_OLD | VXC_REQUEST_STREAM;
    return r;
}

static void every_operation_encodes_to_a_decodable_request(void **state)
{
    (void)state;
    for (size_t i = 0; i < OPERATIONS_COUNT; i++) {
        const struct vxc_request r = full_request(operations[i]);
        struct vxc_buffer payload = {0};
        struct vxc_error err = {0};
        struct vxc_message m;

        assert_int_equal(vxc_payload_write(&r, &payload, &err), 0);
        assert_int_equal(
            vxc_message_decode((uint16_t)operations[i], vxc_buffer_slice(&payload), &m), 0);
        assert_true(vxc_message_is_request((uint16_t)operations[i]));
        vxc_buffer_free(&payload);
    }
}

/* No field of the schema is left empty: each finds its value in a full request. */
static void the_request_encoder_sets_every_schema_field_of_every_operation(void **state)
{
    (void)state;
    for (size_t i = 0; i < OPERATIONS_COUNT; i++) {
        const struct vxc_request r = full_request(operations[i]);
        const struct vxc_message_schema *schema = vxc_message_schema((uint16_t)operations[i]);
        const struct vxc_request nothing = vxc_request(operations[i]);
        struct vxc_buffer full = {0}, empty = {0};

        if (operations[i] == VXC_CALL_TRANSACTION) {
            continue; /* its lists have a test of their own */
        }
        assert_int_equal(vxc_payload_write(&r, &full, NULL), 0);
        assert_int_equal(vxc_payload_write(&nothing, &empty, NULL), 0);
        for (uint16_t f = 0; f < schema->fields_count; f++) {
            struct vxc_message a, b;
            assert_int_equal(vxc_message_decode(schema->kind, vxc_buffer_slice(&full), &a), 0);
            assert_int_equal(vxc_message_decode(schema->kind, vxc_buffer_slice(&empty), &b), 0);
            /* Compare the field's first 8 bytes, or fewer for the small types. */
            static const size_t sizes[] = {1, 2, 4, 8, 8, 1, 1, 16, 24, 16, 16, 16, 16, 16, 16};
            const size_t offset = schema->fields[f].offset;
            const uint8_t *in_a = (const uint8_t *)&a.map_get + offset;
            const uint8_t *in_b = (const uint8_t *)&b.map_get + offset;
            if (memcmp(in_a, in_b, sizes[schema->fields[f].type]) == 0) {
                fail_msg("%s.%s is not filled", schema->name, schema->fields[f].name);
            }
        }
        vxc_buffer_free(&full);
        vxc_buffer_free(&empty);
    }
}

static void operations_are_classified_as_reads_writes_or_membership_changes(void **state)
{
    (void)state;
    assert_true(vxc_operation_is_read(VXC_CALL_MAP_GET));
    assert_true(vxc_operation_is_read(VXC_CALL_STATUS));
    assert_false(vxc_operation_is_read(VXC_CALL_MAP_PUT));
    assert_false(vxc_operation_is_read(VXC_CALL_LOCK_ACQUIRE));
    assert_false(vxc_operation_is_read(VXC_CALL_WATCH_ADD));
    assert_false(vxc_operation_is_read(VXC_CALL_TRANSACTION));
    assert_false(vxc_operation_is_read(VXC_CALL_SESSION_EXPIRE));
    assert_true(vxc_operation_is_read(VXC_CALL_MEMBER_LIST));
    for (int operation = VXC_CALL_MEMBER_ADD; operation <= VXC_CALL_MEMBER_TRANSFER; operation++) {
        assert_false(vxc_operation_is_read(operation));
        assert_true(vxc_operation_is_membership_change(operation));
    }
    assert_false(vxc_operation_is_membership_change(VXC_CALL_MEMBER_LIST));
    assert_false(vxc_operation_is_membership_change(VXC_CALL_CHECKPOINT));
}

static void oversized_names_keys_and_values_are_rejected_before_sending(void **state)
{
    struct vxc_buffer payload = {0};
    struct vxc_error err = {0};
    struct vxc_request r = vxc_request(VXC_CALL_MAP_PUT);
    char *big = calloc(1, VXC_VALUE_SIZE_MAX + 1);

    (void)state;
    r.name = vxc_text("m");
    r.key = vxc_bytes(big, VXC_KEY_SIZE_MAX);
    r.value = vxc_bytes(big, VXC_VALUE_SIZE_MAX);
    assert_int_equal(vxc_payload_write(&r, &payload, &err), 0);
    vxc_buffer_clear(&payload);
    r.key.size++;
    assert_int_equal(vxc_payload_write(&r, &payload, &err), VXC_ETOOBIG);
    r.key.size--;
    r.value.size++;
    assert_int_equal(vxc_payload_write(&r, &payload, &err), VXC_ETOOBIG);
    r.value.size--;
    r.name = vxc_bytes(big, VXC_NAME_SIZE_MAX + 1);
    assert_int_equal(vxc_payload_write(&r, &payload, &err), VXC_ETOOBIG);
    assert_int_equal(payload.size, 0);
    r = vxc_request(VXC_CALL_SET_ADD);
    r.value = vxc_bytes(big, VXC_KEY_SIZE_MAX + 1);
    assert_int_equal(vxc_payload_write(&r, &payload, &err), VXC_ETOOBIG);
    vxc_buffer_free(&payload);
    free(big);
}

static void an_unknown_operation_or_uninitialized_request_is_rejected(void **state)
{
    struct vxc_buffer payload = {0};
    struct vxc_error err = {0};
    struct vxc_request r = vxc_request(3);

    (void)state;
    assert_int_equal(vxc_payload_write(&r, &payload, &err), VXC_EINVAL);
    r = (struct vxc_request){.operation = VXC_CALL_MAP_GET}; /* not made by vxc_request() */
    assert_int_equal(vxc_payload_write(&r, &payload, &err), VXC_EINVAL);
    vxc_buffer_free(&payload);
}

static void a_transaction_carries_compares_and_both_branches(void **state)
{
    struct vxc_condition_on compares[2] = {{.target = VXC_CALL_MAP_GET,
                                            .condition = VXC_IF_EQUAL,
                                            .name = vxc_text("m"),
                                            .key = vxc_text("k"),
                                            .expected = vxc_text("v")},
                                           {.target = VXC_CALL_COUNTER_GET,
                                            .condition = VXC_IF_LESS,
                                            .name = vxc_text("c"),
                                            .number = 9}};
    struct vxc_request then_calls[1], else_calls[1];
    struct vxc_request r = vxc_request(VXC_CALL_TRANSACTION);
    struct vxc_buffer payload = {0};
    struct vxc_message m, inner;
    struct vxc_slice bytes;
    uint16_t kind;

    (void)state;
    then_calls[0] = full_request(VXC_CALL_MAP_PUT);
    else_calls[0] = full_request(VXC_CALL_SET_ADD);
    r.compares = compares, r.compares_count = 2;
    r.then_calls = then_calls, r.then_count = 1;
    r.else_calls = else_calls, r.else_count = 1;
    assert_int_equal(vxc_payload_write(&r, &payload, NULL), 0);
    assert_int_equal(vxc_message_decode(VXC_KIND_TRANSACTION, vxc_buffer_slice(&payload), &m), 0);
    assert_int_equal(m.transaction.compares.count, 2);
    assert_true(vxc_list_next_message(&m.transaction.compares, &kind, &bytes));
    assert_int_equal(kind, VXC_KIND_COMPARE);
    assert_int_equal(vxc_message_decode(kind, bytes, &inner), 0);
    assert_int_equal(inner.compare.target, VXC_KIND_MAP_GET);
    assert_int_equal(inner.compare.operator, VXC_IF_EQUAL);
    assert_true(vxc_list_next_message(&m.transaction.compares, &kind, &bytes));
    assert_int_equal(vxc_message_decode(kind, bytes, &inner), 0);
    assert_int_equal(inner.compare.number, 9);
    assert_true(vxc_list_next_message(&m.transaction.then_operations, &kind, &bytes));
    assert_int_equal(kind, VXC_KIND_MAP_PUT);
    assert_true(vxc_list_next_message(&m.transaction.else_operations, &kind, &bytes));
    assert_int_equal(kind, VXC_KIND_SET_ADD);
    vxc_buffer_free(&payload);
}

/* ---- replies ---- */

static void read_reply(const struct vxc_message *m, struct vxc_buffer *payload,
                       struct vxc_reply *reply, struct vxc_error *err)
{
    vxc_buffer_clear(payload);
    assert_int_equal(vxc_message_encode(m, payload), 0);
    vxc_payload_read_reply(m->kind, vxc_buffer_slice(payload), reply, err);
}

static void an_empty_value_is_distinguished_from_an_absent_one(void **state)
{
    struct vxc_message m = {.kind = VXC_KIND_VALUE_REPLY};
    struct vxc_buffer payload = {0};
    struct vxc_reply reply;

    (void)state;
    read_reply(&m, &payload, &reply, NULL);
    assert_false(reply.found);
    assert_null(reply.value.data);
    m.value_reply.value.present = true;
    read_reply(&m, &payload, &reply, NULL);
    assert_true(reply.found);
    assert_non_null(reply.value.data);
    assert_int_equal(reply.value.size, 0);
    vxc_buffer_free(&payload);
}

static void an_error_reply_is_never_a_success(void **state)
{
    struct vxc_message m = {.kind = VXC_KIND_ERROR_REPLY};
    struct vxc_buffer payload = {0};
    struct vxc_error err = {0};
    struct vxc_reply reply;

    (void)state;
    m.error_reply.code = VXC_ENOSPC;
    m.error_reply.message = vxc_slice_of_string("the disk is full");
    read_reply(&m, &payload, &reply, &err);
    assert_int_equal(reply.code, VXC_ENOSPC);
    assert_string_equal(reply.message, "the disk is full");
    m.error_reply.code = 0;
    read_reply(&m, &payload, &reply, &err);
    assert_int_equal(reply.code, VXC_EPROTO);
    m.error_reply.code = INT64_MAX;
    read_reply(&m, &payload, &reply, &err);
    assert_int_equal(reply.code, VXC_EPROTO);
    vxc_payload_read_reply(9999, vxc_slice("x", 1), &reply, NULL);
    assert_true(reply.code < 0);
    vxc_payload_read_reply(VXC_KIND_PAGE_REPLY, vxc_slice("\xff\xff\xff", 3), &reply, NULL);
    assert_true(reply.code < 0);
    vxc_buffer_free(&payload);
}

static void the_row_iterator_yields_each_row_once(void **state)
{
    struct vxc_message m = {.kind = VXC_KIND_PAGE_REPLY};
    struct vxc_buffer rows = {0}, payload = {0};
    struct vxc_bytes first, second;
    struct vxc_reply reply;

    (void)state;
    for (int i = 0; i < 3; i++) {
        assert_int_equal(vxc_buffer_put_bytes(&rows, vxc_slice_of_string("key")), 0);
        assert_int_equal(vxc_buffer_put_bytes(&rows, vxc_slice_of_string("")), 0);
    }
    m.page_reply.rows = (struct vxc_list){3, vxc_buffer_slice(&rows)};
    read_reply(&m, &payload, &reply, NULL);
    assert_null(reply.next.data);
    for (int i = 0; i < 3; i++) {
        assert_int_equal(reply.rows.count, 3 - i);
        assert_true(vxc_rows_next(&reply.rows, &first, &second));
        assert_memory_equal(first.data, "key", 3);
        assert_int_equal(second.size, 0);
    }
    assert_false(vxc_rows_next(&reply.rows, &first, &second));
    vxc_buffer_free(&rows);
    vxc_buffer_free(&payload);
}

static void a_member_record_is_decoded_and_a_malformed_one_is_rejected(void **state)
{
    struct vxc_message m = {.kind = VXC_KIND_MEMBER_INFO};
    struct vxc_member_record member;
    struct vxc_buffer bytes = {0};

    (void)state;
    m.member_info.id = 7;
    m.member_info.role = VXC_RANK_VOTER;
    m.member_info.address = vxc_slice_of_string("h:7");
    m.member_info.match_index = 99;
    assert_int_equal(vxc_message_encode(&m, &bytes), 0);
    assert_int_equal(vxc_member_record_read(vxc_bytes(bytes.data, bytes.size), &member), 0);
    assert_int_equal(member.id, 7);
    assert_int_equal(member.rank, VXC_RANK_VOTER);
    assert_int_equal(member.match_index, 99);
    assert_int_equal(member.silent_ms, -1);
    assert_memory_equal(member.address.data, "h:7", 3);
    assert_int_equal(vxc_member_record_read(vxc_bytes(bytes.data, 3), &member), VXC_EPROTO);
    bytes.data[8] = 9; /* a role that there is not */
    assert_int_equal(vxc_member_record_read(vxc_bytes(bytes.data, bytes.size), &member),
                     VXC_EPROTO);
    vxc_buffer_free(&bytes);
}

static void site_records_distinguish_an_unknown_lag_from_zero(void **state)
{
    struct vxc_message m = {.kind = VXC_KIND_MEMBER_INFO};
    struct vxc_member_site_record member;
    struct vxc_failover_record failover;
    struct vxc_buffer bytes = {0};

    (void)state;
    m.member_info.site = vxc_slice_of_string("b");
    m.member_info.lag_ms.present = true;
    assert_int_equal(vxc_message_encode(&m, &bytes), 0);
    assert_int_equal(vxc_member_site_record_read(vxc_bytes(bytes.data, bytes.size), &member), 0);
    assert_int_equal(member.site.size, 1);
    assert_int_equal(member.lag_ms, 0);

    m = (struct vxc_message){.kind = VXC_KIND_FAILOVER_INFO};
    m.failover_info = (struct vxc_msg_failover_info){
        .epoch = 2, .index = 48213, .silent_ms = {true, 900}, .voters = 3, .removed = 5};
    vxc_buffer_clear(&bytes);
    assert_int_equal(vxc_message_encode(&m, &bytes), 0);
    assert_int_equal(vxc_failover_record_read(vxc_bytes(bytes.data, bytes.size), &failover), 0);
    assert_int_equal(failover.epoch, 2);
    assert_int_equal(failover.index, 48213);
    assert_int_equal(failover.lag_ms, -1);
    assert_int_equal(failover.silent_ms, 900);
    assert_int_equal(failover.removed, 5);
    assert_int_equal(vxc_failover_record_read(vxc_bytes(bytes.data, 3), &failover), VXC_EPROTO);
    vxc_buffer_free(&bytes);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_operation_encodes_to_a_decodable_request),
        cmocka_unit_test(the_request_encoder_sets_every_schema_field_of_every_operation),
        cmocka_unit_test(a_member_record_is_decoded_and_a_malformed_one_is_rejected),
        cmocka_unit_test(site_records_distinguish_an_unknown_lag_from_zero),
        cmocka_unit_test(operations_are_classified_as_reads_writes_or_membership_changes),
        cmocka_unit_test(oversized_names_keys_and_values_are_rejected_before_sending),
        cmocka_unit_test(an_unknown_operation_or_uninitialized_request_is_rejected),
        cmocka_unit_test(a_transaction_carries_compares_and_both_branches),
        cmocka_unit_test(an_empty_value_is_distinguished_from_an_absent_one),
        cmocka_unit_test(an_error_reply_is_never_a_success),
        cmocka_unit_test(the_row_iterator_yields_each_row_once),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
