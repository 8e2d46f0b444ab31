/* Which operation a request becomes, and that message.def agrees with operation.def. */
#include "gateway/internal.h"
#include "wire/operations.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>

#include <cmocka.h>

/* A list of one request without a payload. */
static struct vxc_list list_of(uint16_t kind, uint8_t raw[6])
{
    memset(raw, 0, 6);
    vxc_store_u16(raw, kind);
    return (struct vxc_list){.count = 1, .raw = vxc_slice(raw, 6)};
}

/* A request whose numeric choices are valid and whose texts are empty. */
static struct vxc_message plain(uint16_t kind)
{
    struct vxc_message m = vxc_message_of(kind);

    if (kind == VXC_KIND_MAP_SCAN) {
        m.map_scan.what = VXC_SCAN_KEYS;
    } else if (kind == VXC_KIND_MULTIMAP_SCAN) {
        m.multimap_scan.what = VXC_SCAN_KEYS;
    } else if (kind == VXC_KIND_LOCK_SEARCH) {
        m.lock_search.what = VXC_SEARCH_HELD;
    } else if (kind == VXC_KIND_WATCH_ADD) {
        m.watch_add.kind = VXC_WATCH_MAP;
    } else if (kind == VXC_KIND_FENCED_WRITE) {
        static uint8_t raw[6];

        m.fenced_write.token = 1;
        m.fenced_write.write = list_of(VXC_KIND_MAP_PUT, raw);
    }
    return m;
}

static void every_request_schema_is_consistent_with_its_operation(void **state)
{
    size_t count;
    const struct vxc_message_schema *all = vxc_message_schemas(&count);
    struct vxc_buffer scratch = {0};

    (void)state;
    for (const struct vxc_message_schema *schema = all; schema < all + count; schema++) {
        const uint16_t op = vxc_message_op(schema->kind);
        const uint16_t reply = schema->reply;
        struct vxc_message m = plain(schema->kind);
        struct vxc_command c;
        const char *text = NULL;
        const char *fault = NULL;

        if (!vxc_message_is_request(schema->kind)) {
            assert_int_equal(vxc_route_to_command(&m, &scratch, &c, &text), VXC_EKIND);
            continue;
        }
        if (vxc_route_to_command(&m, &scratch, &c, &text) != 0 || reply == 0) {
            fault = "has no command or no reply";
        } else if (schema->permission == 0) {
            fault = "has no permission";
        } else if ((schema->role == VXC_ROLE_READ) != vxc_op_is_query(op)) {
            fault = "has a role that contradicts its effect";
        } else if (reply == VXC_KIND_PAGE_REPLY && !vxc_op_has_effect(op, VXC_EFFECT_SCAN)) {
            fault = "returns a page, but its effect is not SCAN";
        } else if (vxc_op_info(op)->nest == VXC_NEST_ANY && schema->kind >= VXC_KIND_ERROR_REPLY &&
                   (reply < VXC_KIND_DONE_REPLY || reply > VXC_KIND_TRUTH_REPLY)) {
            fault = "has a reply that a transaction cannot return";
        }
        if (fault != NULL) {
            fail_msg("%s %s", schema->name, fault);
        }
    }
    vxc_buffer_free(&scratch);
}

/* A grant for a prefix is compared with the first field. */
static void the_first_field_of_an_object_request_is_the_object_name(void **state)
{
    static const struct vxc_slice first = {(const uint8_t *)"first", 5};
    size_t count;
    const struct vxc_message_schema *all = vxc_message_schemas(&count);

    (void)state;
    for (const struct vxc_message_schema *schema = all; schema < all + count; schema++) {
        const uint16_t op = vxc_message_op(schema->kind);
        struct vxc_message m = plain(schema->kind);
        struct vxc_command c;
        const char *text = NULL;

        if ((vxc_op_is_on_collection_or_counter(op) ||
             vxc_op_info(op)->object == VXC_OBJECT_LOCK) &&
            schema->fields_count > 0 && schema->fields[0].type == VXC_TYPE_BYTES) {
            memcpy((char *)&m.join + schema->fields[0].offset, &first, sizeof first);
            assert_int_equal(vxc_route_to_command(&m, NULL, &c, &text), 0);
            if (!vxc_slice_equal(c.name, first)) {
                fail_msg("%s does not begin with the name", schema->name);
            }
        }
    }
}

static void request_fields_are_mapped_to_the_command_fields(void **state)
{
    struct vxc_message m = vxc_message_of(VXC_KIND_MAP_REPLACE_IF);
    struct vxc_command c;
    const char *text = NULL;

    (void)state;
    m.map_replace_if.map = vxc_slice_of_string("m");
    m.map_replace_if.key = vxc_slice_of_string("k");
    m.map_replace_if.expected = vxc_slice_of_string("old");
    m.map_replace_if.value = vxc_slice_of_string("new");
    m.map_replace_if.ttl_ms = 5;
    assert_int_equal(vxc_route_to_command(&m, NULL, &c, &text), 0);
    assert_int_equal(c.op, VXC_OP_MAP_REPLACE_IF);
    assert_true(vxc_slice_equal(c.name, vxc_slice_of_string("m")));
    assert_true(vxc_slice_equal(c.key, vxc_slice_of_string("k")));
    assert_true(vxc_slice_equal(c.expect, vxc_slice_of_string("old")));
    assert_true(vxc_slice_equal(c.value, vxc_slice_of_string("new")));
    assert_int_equal(c.a, 5);
}

static void out_of_range_fields_are_rejected_with_an_error_message(void **state)
{
    struct vxc_message m = vxc_message_of(VXC_KIND_MAP_SCAN);
    struct vxc_command c;
    const char *text = NULL;

    (void)state;
    assert_int_equal(vxc_route_to_command(&m, NULL, &c, &text), VXC_EINVAL);
    assert_non_null(text);
    m = vxc_message_of(VXC_KIND_WATCH_ADD);
    m.watch_add.kind = 99;
    assert_int_equal(vxc_route_to_command(&m, NULL, &c, &text), VXC_EINVAL);
    m = vxc_message_of(VXC_KIND_MAP_PUT);
    m.map_put.ttl_ms = UINT64_MAX;
    assert_int_equal(vxc_route_to_command(&m, NULL, &c, &text), VXC_EINVAL);
    m = vxc_message_of(VXC_KIND_LOCK_ACQUIRE);
    m.lock_acquire.wait_ms = -2;
    assert_int_equal(vxc_route_to_command(&m, NULL, &c, &text), VXC_EINVAL);
}

static void transactions_take_data_operations_only(void **state)
{
    struct vxc_message op = vxc_message_of(VXC_KIND_LOCK_ACQUIRE);
    struct vxc_message m = vxc_message_of(VXC_KIND_TRANSACTION);
    struct vxc_buffer payload = {0};
    struct vxc_buffer list = {0};
    struct vxc_buffer scratch = {0};
    struct vxc_command c;
    const char *text = NULL;

    (void)state;
    assert_int_equal(vxc_message_encode(&op, &payload), 0);
    assert_int_equal(vxc_buffer_put_u16(&list, op.kind), 0);
    assert_int_equal(vxc_buffer_put_bytes(&list, vxc_buffer_slice(&payload)), 0);
    m.transaction.then_operations = (struct vxc_list){.count = 1, .raw = vxc_buffer_slice(&list)};
    assert_int_equal(vxc_route_to_command(&m, &scratch, &c, &text), VXC_EINVAL);
    assert_non_null(text);
    m.transaction.then_operations.count = VXC_TRANSACTION_OPS_MAX + 1;
    assert_int_equal(vxc_route_to_command(&m, &scratch, &c, &text), VXC_ETOOBIG);
    vxc_buffer_free(&payload);
    vxc_buffer_free(&list);
    vxc_buffer_free(&scratch);
}

static void
a_fenced_write_may_wrap_only_a_data_write_and_is_classified_like_that_write(void **state)
{
    struct vxc_message m = plain(VXC_KIND_FENCED_WRITE);
    struct vxc_command c;
    const char *text = NULL;
    uint8_t raw[6];

    (void)state;
    for (unsigned number = 0; number < VXC_KIND_NUMBERS; number++) {
        const uint16_t kind = (uint16_t)number;
        const bool is_data_write = kind >= VXC_KIND_MAP_GET && kind <= VXC_KIND_COUNTER_DESTROY &&
                                   vxc_message_is_request(kind) && !vxc_message_is_read(kind);

        m.fenced_write.write = list_of(kind, raw);
        assert_int_equal(vxc_route_to_command(&m, NULL, &c, &text), is_data_write ? 0 : VXC_EINVAL);
        if (is_data_write) {
            assert_int_equal(c.op, vxc_message_op(kind));
            assert_int_equal(c.fence.token, 1);
            assert_int_equal(vxc_write_class_of(&c), vxc_op_info(c.op)->write_class);
        }
    }
    m = plain(VXC_KIND_FENCED_WRITE);
    m.fenced_write.token = 0;
    assert_int_equal(vxc_route_to_command(&m, NULL, &c, &text), VXC_EINVAL);
}

static enum vxc_write_class class_of_sync(const struct vxc_sync_operation *operations, size_t count)
{
    static struct vxc_gateway gateway;
    struct vxc_buffer raw = {0};
    struct vxc_msg_state_sync sync = {0};
    struct vxc_command c;
    const char *text = NULL;
    enum vxc_write_class write_class;

    for (size_t i = 0; i < count; i++) {
        assert_int_equal(vxc_sync_encode(&operations[i], &raw), 0);
    }
    sync.operations = (struct vxc_list){(uint32_t)count, vxc_buffer_slice(&raw)};
    assert_int_equal(vxc_state_sync_to_command(&gateway, &sync, &c, &text), 0);
    write_class = vxc_write_class_of(&c);
    vxc_buffer_free(&gateway.scratch);
    vxc_buffer_free(&raw);
    return write_class;
}

static void a_state_sync_that_only_deletes_is_allowed_on_a_full_disk(void **state)
{
    const struct vxc_slice name = vxc_slice_of_string("name");
    const struct vxc_sync_operation operations[] = {
        {.tag = VXC_SYNC_MAP_DELETED, .map_deleted = {name}},
        {.tag = VXC_SYNC_MULTIMAP_KEY_CLEARED, .multimap_key_cleared = {name, name}},
        {.tag = VXC_SYNC_COUNTER_UPDATED, .counter_updated = {name, 1}},
    };

    (void)state;
    assert_int_equal(class_of_sync(operations, 2), VXC_WRITE_REMOVAL);
    assert_int_equal(class_of_sync(operations, 3), VXC_WRITE_GROWTH);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_request_schema_is_consistent_with_its_operation),
        cmocka_unit_test(the_first_field_of_an_object_request_is_the_object_name),
        cmocka_unit_test(request_fields_are_mapped_to_the_command_fields),
        cmocka_unit_test(out_of_range_fields_are_rejected_with_an_error_message),
        cmocka_unit_test(transactions_take_data_operations_only),
        cmocka_unit_test(
            a_fenced_write_may_wrap_only_a_data_write_and_is_classified_like_that_write),
        cmocka_unit_test(a_state_sync_that_only_deletes_is_allowed_on_a_full_disk),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
