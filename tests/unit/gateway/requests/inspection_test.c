/* The requests behind the tools' views: processes, connections, lock searches, usage, prefixes and
 * kept TTLs. */
#include "unit/gateway/user_fixture.h"

#include "base/limits.h"
#include "base/process.h"
#include "fsm/state.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

#include <cmocka.h>

#define KEEP_TTL (UINT64_C(1) << 63)

static void assert_text(struct vxc_slice actual, const char *expected)
{
    assert_int_equal(actual.size, strlen(expected));
    assert_true(vxc_slice_equal(actual, text(expected)));
}

/* The reply is valid until the client's next one. */
static struct vxc_message call(struct client *c, struct vxc_message request, uint16_t kind)
{
    const uint32_t id = client_send(c, &request);
    struct vxc_message reply;

    world_commit(c->world);
    client_expect(c, id, kind, &reply);
    return reply;
}

static struct vxc_msg_page_reply page_of(struct client *c, struct vxc_message request)
{
    return call(c, request, VXC_KIND_PAGE_REPLY).page_reply;
}

static struct vxc_message next_record(struct vxc_list *rows, uint16_t kind)
{
    struct vxc_slice key, record;
    struct vxc_message m;

    assert_true(vxc_list_next_pair(rows, &key, &record));
    assert_int_equal(vxc_message_decode(kind, record, &m), 0);
    return m;
}

static void enter_as(struct world *w, struct client *c, const char *space, const char *program)
{
    struct vxc_message m = message_of(VXC_KIND_HELLO);

    m.hello = (struct vxc_msg_hello){.version_min = 1,
                                     .version_max = 1,
                                     .client_name = text("vertx"),
                                     .namespace_name = text(space),
                                     .program = text(program),
                                     .host = text("web-1"),
                                     .pid = 4711};
    client_open(w, c);
    (void)call(c, m, VXC_KIND_HELLO_REPLY);
}

static uint64_t namespace_id(struct world *w, const char *name)
{
    struct vxc_command command = {.op = VXC_OP_NAMESPACE_ENSURE, .name = text(name)};

    (void)fixture_run(&w->state, &command);
    command.op = VXC_OP_NAMESPACE_FIND;
    return (uint64_t)fixture_ask(&w->state, &command)->number;
}

static void apply(struct world *w, const char *space, struct vxc_command command)
{
    command.namespace_id = namespace_id(w, space);
    (void)fixture_run(&w->state, &command);
}

static void acquire(struct world *w, const char *space, uint64_t session, const char *lock)
{
    static uint64_t ticket;

    apply(w, space,
          (struct vxc_command){.op = VXC_OP_LOCK_ACQUIRE,
                               .session = session,
                               .name = text(lock),
                               .a = -1,
                               .b = ++ticket});
}

static void put(struct world *w, const char *space, uint16_t op, const char *name, const char *key)
{
    apply(w, space,
          (struct vxc_command){.op = op,
                               .name = text(name),
                               .key = text(key),
                               .value = text(op == VXC_OP_SET_ADD ? NULL : "v")});
}

/* ---- processes ---- */

static void a_disconnected_session_keeps_its_process_info(void **state)
{
    struct world *w = *state;
    struct client app, viewer;

    enter_as(w, &app, "shop", "shop.jar");
    (void)client_open_session(&app);
    client_close(&app);
    enter(w, &viewer, "", "");
    struct vxc_list rows = page_of(&viewer, message_of(VXC_KIND_SESSION_LIST)).rows;
    const struct vxc_msg_session_info info = next_record(&rows, VXC_KIND_SESSION_INFO).session_info;

    assert_false(info.connected);
    assert_text(info.program, "shop.jar");
    assert_text(info.host, "web-1");
    assert_int_equal(info.pid, 4711);
    client_close(&viewer);
}

/* ---- connections ---- */

static struct vxc_msg_page_reply connections(struct client *c, uint8_t order, uint32_t limit)
{
    struct vxc_message m = message_of(VXC_KIND_CONNECTION_LIST);

    m.connection_list.order = order;
    m.connection_list.limit = limit;
    return page_of(c, m);
}

static struct vxc_msg_connection_info busiest(struct client *c, uint8_t order)
{
    struct vxc_list rows = connections(c, order, 1).rows;

    assert_int_equal(rows.count, 1);
    return next_record(&rows, VXC_KIND_CONNECTION_INFO).connection_info;
}

static void read_for(struct client *c, unsigned seconds, unsigned per_second)
{
    for (unsigned i = 0; i < seconds * per_second; i++) {
        expect_get(c, "m", false);
        c->world->now_ms += 1000 / per_second;
        world_settle(c->world);
    }
}

static void connections_are_sorted_by_their_current_rate(void **state)
{
    struct world *w = *state;
    struct client former, current, viewer;

    enter_as(w, &former, "shop", "former");
    enter_as(w, &current, "bank", "current");
    enter(w, &viewer, "", "");
    read_for(&former, 5, 200);
    read_for(&current, 3, 50);
    struct vxc_msg_connection_info info = busiest(&viewer, 1);

    assert_text(info.program, "current");
    assert_text(info.namespace_name, "bank");
    assert_text(info.client_name, "vertx");
    assert_int_equal(info.session, 0);
    assert_int_equal(info.requests, 1 + 150);
    assert_int_equal(info.requests_per_second, 50);
    assert_int_equal(info.age_ms, 8000);
    w->now_ms += 3600 * 1000;
    read_for(&former, 1, 100);
    info = busiest(&viewer, 1);
    assert_text(info.program, "former");
    assert_in_range(info.requests_per_second, 50, 100);
    client_close(&former);
    client_close(&current);
    client_close(&viewer);
}

static void connections_are_sorted_by_bytes(void **state)
{
    static uint8_t large[50000];
    struct vxc_message m = message_of(VXC_KIND_MAP_PUT);
    struct client chatty, bulky, viewer;

    enter_as(*state, &chatty, "", "chatty");
    enter_as(*state, &bulky, "", "bulky");
    enter(*state, &viewer, "", "");
    read_for(&chatty, 1, 100);
    m.map_put = (struct vxc_msg_map_put){.map = text("big"), .value = {large, sizeof large}};
    (void)call(&bulky, m, VXC_KIND_VALUE_REPLY);
    assert_text(busiest(&viewer, 1).program, "chatty");
    assert_text(busiest(&viewer, 2).program, "bulky");
    assert_in_range(busiest(&viewer, 2).received_bytes, sizeof large, sizeof large + 200);
    client_close(&chatty);
    client_close(&bulky);
    client_close(&viewer);
}

static void a_long_program_name_is_truncated(void **state)
{
    char name[2 * VXC_PROCESS_TEXT_SIZE_MAX] = "";
    struct client app;

    memset(name, 'p', sizeof name - 1);
    enter_as(*state, &app, "", name);
    assert_int_equal(busiest(&app, 0).program.size, 255);
    client_close(&app);
}

static void connections_are_paged_by_id(void **state)
{
    static struct client clients[VXC_CONNECTION_PAGE_ROWS_MAX + 1];
    struct vxc_message m = message_of(VXC_KIND_CONNECTION_LIST);
    uint8_t cursor[8];

    for (size_t i = 0; i <= VXC_CONNECTION_PAGE_ROWS_MAX; i++) {
        client_open(*state, &clients[i]);
    }
    struct vxc_msg_page_reply page = connections(&clients[0], 0, UINT32_MAX);

    assert_int_equal(page.rows.count, 1000);
    memcpy(cursor, page.next.bytes.data, sizeof cursor);
    m.connection_list.cursor = (struct vxc_opt_bytes){true, vxc_slice(cursor, sizeof cursor)};
    page = page_of(&clients[0], m);
    assert_int_equal(page.rows.count, 1);
    assert_false(page.next.present);
    m.connection_list.order = 1;
    client_expect_error(&clients[0], client_send(&clients[0], &m), VXC_EINVAL, "cursor");
    for (size_t i = 0; i <= VXC_CONNECTION_PAGE_ROWS_MAX; i++) {
        client_close(&clients[i]);
    }
}

static void pipelined_connection_lists_yield_to_other_clients(void **state)
{
    enum { CLIENTS = 1000, LISTS = 500 };
    static struct client clients[CLIENTS];
    struct vxc_message m = message_of(VXC_KIND_CONNECTION_LIST), reply;
    struct client *viewer = &clients[0];
    unsigned answered = 0;

    for (size_t i = 0; i < CLIENTS; i++) {
        client_open(*state, &clients[i]);
    }
    m.connection_list.limit = 1;
    for (unsigned i = 0; i < LISTS; i++) {
        assert_int_equal(vxc_message_frame(&m, VXC_FRAME_REQUEST, i + 1, &viewer->out), 0);
    }
    vxc_conn_feed(viewer->conn, vxc_buffer_slice(&viewer->out));
    vxc_buffer_clear(&viewer->out);
    vxc_listener_flush(viewer->world->listener);
    while (client_next(viewer, &reply)) {
        answered++;
    }
    assert_in_range(answered, 1, VXC_READ_WORK_PER_TURN / CLIENTS + 1);
    for (unsigned turn = 0; turn < LISTS; turn++) {
        world_settle(*state);
        while (client_next(viewer, &reply)) {
            answered++;
        }
    }
    assert_int_equal(answered, LISTS);
    for (size_t i = 0; i < CLIENTS; i++) {
        client_close(&clients[i]);
    }
}

static void a_tenant_sees_only_the_connections_of_its_namespace(void **state)
{
    static struct client own, other, silent, tenant, lost, stranger; /* outlive a failure */

    SET_USER(*state, "ann", {VXC_LEVEL_READ, "shop", ""}, {VXC_LEVEL_READ, "missing", ""});
    enter_as(*state, &own, "shop", "own");
    enter_as(*state, &other, "bank", "other");
    client_open(*state, &silent);
    enter(*state, &tenant, "shop", "ann." SECRET);
    enter(*state, &lost, "missing", "ann." SECRET);
    enter(*state, &stranger, "unknown", "ann." SECRET);
    assert_int_equal(connections(&tenant, 0, 0).rows.count, 2);
    assert_int_equal(connections(&lost, 0, 0).rows.count, 0);
    assert_int_equal(connections(&own, 0, 0).rows.count, 6);
    client_close(&own);
    client_close(&other);
    client_close(&silent);
    client_close(&tenant);
    client_close(&lost);
    client_close(&stranger);
}

/* ---- searches for locks ---- */

static struct vxc_message search(uint8_t what, uint64_t holder, const char *prefix)
{
    struct vxc_message m = message_of(VXC_KIND_LOCK_SEARCH);

    m.lock_search =
        (struct vxc_msg_lock_search){.what = what, .holder = holder, .prefix = text(prefix)};
    return m;
}

static void a_search_for_locks_with_waiters_does_not_read_uncontended_locks(void **state)
{
    struct world *w = *state;
    struct client holder, waiter;
    char name[32];

    enter_as(w, &holder, "shop", "holder");
    enter_as(w, &waiter, "shop", "waiter");
    const uint64_t first = client_open_session(&holder).session;
    const uint64_t second = client_open_session(&waiter).session;

    for (unsigned i = 0; i < 2000; i++) {
        (void)snprintf(name, sizeof name, "order-%04u", i);
        acquire(w, "shop", first, name);
    }
    for (unsigned i = 0; i < 100; i++) {
        acquire(w, "shop", second, "order-1999");
    }
    const uint64_t work = vxc_fsm_work_done(w->state.fsm);
    struct vxc_msg_page_reply page = page_of(&holder, search(2, 0, ""));

    assert_in_range(vxc_fsm_work_done(w->state.fsm) - work, 1, 200);
    assert_int_equal(page.rows.count, 1);
    assert_false(page.next.present);
    struct vxc_msg_lock_info lock = next_record(&page.rows, VXC_KIND_LOCK_INFO).lock_info;
    struct vxc_slice record;
    struct vxc_message m;

    assert_text(lock.name, "order-1999");
    assert_text(lock.namespace_name, "shop");
    assert_text(lock.program, "holder");
    assert_int_equal(lock.waiting, 100);
    assert_int_equal(lock.waiters.count, 16);
    assert_true(vxc_list_next_item(&lock.waiters, &record));
    assert_int_equal(vxc_message_decode(VXC_KIND_LOCK_WAITER, record, &m), 0);
    assert_text(m.lock_waiter.program, "waiter");
    client_close(&holder);
    client_close(&waiter);
}

/* Pages through a list whose cursor is at *cursor in the request, and joins its keys. */
static const char *keys_of(struct client *c, struct vxc_message *request,
                           struct vxc_opt_bytes *cursor, unsigned *pages)
{
    static char keys[256];
    uint8_t next[VXC_CURSOR_SIZE_MAX];
    struct vxc_slice key, value;
    size_t size = 0;

    *pages = 0;
    keys[0] = '\0';
    do {
        struct vxc_msg_page_reply page = page_of(c, *request);

        while (vxc_list_next_pair(&page.rows, &key, &value)) {
            size +=
                (size_t)snprintf(keys + size, sizeof keys - size, "%.*s ", (int)key.size, key.data);
            assert_true(size < sizeof keys);
        }
        *cursor = (struct vxc_opt_bytes){page.next.present, vxc_slice(next, page.next.bytes.size)};
        if (page.next.present) {
            memcpy(next, page.next.bytes.data, page.next.bytes.size);
        }
        ++*pages;
    } while (cursor->present);
    *cursor = (struct vxc_opt_bytes){0};
    return keys;
}

static const char *found_locks(struct client *c, uint8_t what, uint64_t holder, const char *prefix)
{
    struct vxc_message m = search(what, holder, prefix);
    unsigned pages;

    m.lock_search.limit = 1;
    return keys_of(c, &m, &m.lock_search.cursor, &pages);
}

static void a_lock_search_covers_only_namespaces_that_the_user_may_read(void **state)
{
    struct world *w = *state;
    static struct client shop, bank, tenant; /* outlive a failure */

    SET_USER(w, "ann", {VXC_LEVEL_READ, "bank", ""});
    enter(w, &shop, "shop", "");
    enter(w, &bank, "bank", "");
    enter(w, &tenant, "bank", "ann." SECRET);
    const uint64_t first = client_open_session(&shop).session;
    const uint64_t second = client_open_session(&bank).session;

    acquire(w, "shop", first, "stock");
    acquire(w, "shop", first, "stock");
    acquire(w, "shop", first, "audit");
    acquire(w, "bank", second, "audit-2");
    acquire(w, "bank", second, "ledger");
    acquire(w, "bank", second, "ledger");
    apply(w, "bank", (struct vxc_command){.op = VXC_OP_LOCK_CREATE, .name = text("free")});
    assert_string_equal(found_locks(&shop, 1, 0, ""), "audit stock audit-2 ledger ");
    assert_string_equal(found_locks(&shop, 2, 0, ""), "stock ledger ");
    assert_string_equal(found_locks(&shop, 1, 0, "aud"), "audit audit-2 ");
    assert_string_equal(found_locks(&shop, 1, second, ""), "audit-2 ledger ");
    assert_string_equal(found_locks(&tenant, 1, 0, ""), "audit-2 ledger ");
    assert_string_equal(found_locks(&tenant, 2, 0, ""), "ledger ");
    assert_string_equal(found_locks(&tenant, 1, first, ""), "");
    const struct vxc_message invalid = search(3, 0, "");

    client_expect_error(&shop, client_send(&shop, &invalid), VXC_EINVAL, "what");
    client_close(&shop);
    client_close(&bank);
    client_close(&tenant);
}

/* ---- usage ---- */

static struct vxc_msg_usage_info total_of(struct client *c, const char *space, unsigned *pages)
{
    struct vxc_message request = message_of(VXC_KIND_NAMESPACE_USAGE), m;
    struct vxc_msg_usage_info total = {0};
    uint8_t next[VXC_CURSOR_SIZE_MAX];
    struct vxc_slice name, record;

    for (*pages = 1;; ++*pages) {
        struct vxc_msg_page_reply page = page_of(c, request);

        while (vxc_list_next_pair(&page.rows, &name, &record)) {
            assert_int_equal(vxc_message_decode(VXC_KIND_USAGE_INFO, record, &m), 0);
            if (vxc_slice_equal(name, text(space))) {
                total.objects += m.usage_info.objects;
                total.entries += m.usage_info.entries;
                total.bytes += m.usage_info.bytes;
            }
        }
        if (!page.next.present) {
            return total;
        }
        memcpy(next, page.next.bytes.data, page.next.bytes.size);
        request.namespace_usage.cursor =
            (struct vxc_opt_bytes){true, vxc_slice(next, page.next.bytes.size)};
    }
}

static void usage_is_measured_in_bounded_pages(void **state)
{
    struct world *w = *state;
    struct client admin, tenant;
    unsigned pages;
    char name[32];

    SET_USER(w, "ann", {VXC_LEVEL_READ, "bank", ""});
    for (unsigned i = 0; i < 2 * VXC_USAGE_PAGE_OBJECTS_MAX; i++) {
        (void)snprintf(name, sizeof name, "object-%04u", i);
        put(w, "shop", i % 2 == 0 ? VXC_OP_MAP_PUT : VXC_OP_MULTIMAP_PUT, name, "key");
    }
    put(w, "bank", VXC_OP_SET_ADD, "small", "a");
    put(w, "bank", VXC_OP_SET_ADD, "tags", "abc");
    put(w, "bank", VXC_OP_SET_ADD, "tags", "de");
    apply(w, "bank", (struct vxc_command){.op = VXC_OP_COUNTER_ADD, .name = text("id"), .a = 1});
    enter(w, &admin, "", "");
    enter(w, &tenant, "bank", "ann." SECRET);
    const struct vxc_msg_usage_info shop = total_of(&admin, "shop", &pages);

    assert_int_equal(pages, 3);
    assert_int_equal(shop.objects, 4000);
    assert_int_equal(shop.entries, 4000);
    assert_int_equal(shop.bytes, 4000 * strlen("keyv"));
    assert_int_equal(total_of(&admin, "bank", &pages).bytes, 1 + 3 + 2 + strlen("id") + 8);
    assert_int_equal(total_of(&tenant, "shop", &pages).objects, 0);
    assert_int_equal(pages, 1);
    struct vxc_list rows = page_of(&tenant, message_of(VXC_KIND_NAMESPACE_USAGE)).rows;
    const struct vxc_msg_usage_info sets = next_record(&rows, VXC_KIND_USAGE_INFO).usage_info;

    assert_int_equal(sets.kind, VXC_WATCH_SET);
    assert_text(sets.largest, "tags");
    assert_int_equal(sets.largest_bytes, 5);
    client_close(&admin);
    client_close(&tenant);
}

/* ---- prefixes ---- */

static void every_list_takes_a_prefix(void **state)
{
    static const char *const names[] = {"a", "b", "b1", "b2", "c"};
    struct world *w = *state;
    struct client c;
    unsigned pages;

    enter(w, &c, "", "");
    const uint64_t session = client_open_session(&c).session;

    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        put(w, "", VXC_OP_MAP_PUT, "m", names[i]);
        put(w, "", VXC_OP_MAP_PUT, names[i], "k");
        put(w, "", VXC_OP_SET_ADD, "m", names[i]);
        put(w, "", VXC_OP_SET_ADD, names[i], "k");
        put(w, "", VXC_OP_MULTIMAP_PUT, "m", names[i]);
        put(w, "", VXC_OP_MULTIMAP_PUT, names[i], "k");
        put(w, "", VXC_OP_COUNTER_ADD, names[i], NULL);
        acquire(w, "", session, names[i]);
        apply(w, "",
              (struct vxc_command){.op = VXC_OP_REGISTRATION_ADD,
                                   .session = session,
                                   .name = text(names[i]),
                                   .key = text("n")});
    }
#define EXPECT_MATCHES(KIND, member, ...)                                                          \
    do {                                                                                           \
        struct vxc_message m = message_of(VXC_KIND_##KIND);                                        \
        m.member = (struct vxc_msg_##member){.prefix = text("b"), __VA_ARGS__};                    \
        assert_string_equal(keys_of(&c, &m, &m.member.cursor, &pages), "b b1 b2 ");                \
    } while (0)
    EXPECT_MATCHES(MAP_SCAN, map_scan, .map = text("m"), .what = 3, .limit_rows = 2);
    EXPECT_MATCHES(SET_SCAN, set_scan, .set = text("m"), .limit_rows = 2);
    EXPECT_MATCHES(MULTIMAP_SCAN, multimap_scan, .multimap = text("m"), .what = 1, .limit_rows = 2);
    EXPECT_MATCHES(MULTIMAP_SCAN, multimap_scan, .multimap = text("m"), .what = 3, .limit_rows = 2);
    EXPECT_MATCHES(MAP_LIST, map_list, .limit = 2);
    EXPECT_MATCHES(SET_LIST, set_list, .limit = 2);
    EXPECT_MATCHES(MULTIMAP_LIST, multimap_list, .limit = 2);
    EXPECT_MATCHES(COUNTER_LIST, counter_list, .limit = 2);
    EXPECT_MATCHES(LOCK_LIST, lock_list, .limit = 2);
    EXPECT_MATCHES(REGISTRATION_LIST, registration_list, .limit = 2);
    client_close(&c);
}

static void a_prefix_scan_reads_a_bounded_number_of_rows_per_page(void **state)
{
    struct vxc_message map = message_of(VXC_KIND_MAP_SCAN);
    struct vxc_message multimap = message_of(VXC_KIND_MULTIMAP_SCAN);
    struct world *w = *state;
    struct client c;
    unsigned pages;
    char key[32];

    for (unsigned i = 0; i <= VXC_SCAN_PAGE_ROWS_MAX; i++) {
        (void)snprintf(key, sizeof key, "%05u", i);
        put(w, "", VXC_OP_MAP_PUT, "m", key);
        put(w, "", VXC_OP_MULTIMAP_PUT, "m", key);
    }
    enter(w, &c, "", "");
    const uint64_t work = vxc_fsm_work_done(w->state.fsm);

    map.map_scan = (struct vxc_msg_map_scan){.map = text("m"), .what = 1, .prefix = text("05000")};
    assert_string_equal(keys_of(&c, &map, &map.map_scan.cursor, &pages), "05000 ");
    assert_in_range(vxc_fsm_work_done(w->state.fsm) - work, 1, 100);
    multimap.multimap_scan =
        (struct vxc_msg_multimap_scan){.multimap = text("m"), .what = 3, .prefix = text("1")};
    assert_string_equal(keys_of(&c, &multimap, &multimap.multimap_scan.cursor, &pages), "10000 ");
    assert_int_equal(pages, 2);
    client_close(&c);
}

/* ---- kept TTLs ---- */

static struct vxc_message put_with_ttl(const char *key, uint64_t ttl_ms)
{
    struct vxc_message m = message_of(VXC_KIND_MAP_PUT);

    m.map_put = (struct vxc_msg_map_put){.map = text("m"), .key = text(key), .ttl_ms = ttl_ms};
    return m;
}

static uint64_t expiry_of(struct client *c, const char *key)
{
    struct vxc_message m = message_of(VXC_KIND_MAP_SCAN);
    struct vxc_slice found, value;

    m.map_scan = (struct vxc_msg_map_scan){.map = text("m"), .what = 4, .prefix = text(key)};
    struct vxc_list rows = page_of(c, m).rows;

    assert_true(vxc_list_next_pair(&rows, &found, &value));
    return vxc_load_u64(value.data);
}

static void a_write_can_keep_the_expiry_time(void **state)
{
    struct world *w = *state;
    struct client c;

    enter(w, &c, "", "");
    (void)call(&c, put_with_ttl("k", 60000), VXC_KIND_VALUE_REPLY);
    const uint64_t expiry = expiry_of(&c, "k");

    w->state.stamp_ms += 59999;
    (void)call(&c, put_with_ttl("k", KEEP_TTL), VXC_KIND_VALUE_REPLY);
    assert_int_equal(expiry_of(&c, "k"), expiry);
    w->state.stamp_ms += 10;
    (void)call(&c, put_with_ttl("k", KEEP_TTL), VXC_KIND_VALUE_REPLY);
    assert_int_equal(expiry_of(&c, "k"), 0);
    client_close(&c);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, world_setup, world_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_disconnected_session_keeps_its_process_info),
        TEST(connections_are_sorted_by_their_current_rate),
        TEST(connections_are_sorted_by_bytes),
        TEST(a_long_program_name_is_truncated),
        TEST(connections_are_paged_by_id),
        TEST(pipelined_connection_lists_yield_to_other_clients),
        TEST(a_tenant_sees_only_the_connections_of_its_namespace),
        TEST(a_search_for_locks_with_waiters_does_not_read_uncontended_locks),
        TEST(a_lock_search_covers_only_namespaces_that_the_user_may_read),
        TEST(usage_is_measured_in_bounded_pages),
        TEST(every_list_takes_a_prefix),
        TEST(a_prefix_scan_reads_a_bounded_number_of_rows_per_page),
        TEST(a_write_can_keep_the_expiry_time),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
