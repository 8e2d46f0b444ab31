/* Users in the replicated state: what is kept of them, what is refused, what a dump shows. */
#include "unit/fsm/harness.h"

#include "base/limits.h"
#include "fsm/offline/restore.h"
#include "fsm/tenants/user.h"

#include <stdio.h>

/* ---- what a command has ---- */

struct wanted {
    struct vxc_buffer grants, tokens, certificates, value;
};

static void put_item(struct vxc_buffer *list, struct vxc_slice item)
{
    if (list->size == 0) {
        assert_int_equal(vxc_buffer_put_u32(list, 0), 0);
    }
    assert_int_equal(vxc_buffer_put_bytes(list, item), 0);
    vxc_store_u32(list->data, vxc_load_u32(list->data) + 1);
}

static struct vxc_slice active_owner(struct harness *h, const char *name)
{
    const struct vxc_certificate_owner owner = vxc_fsm_certificate_owner(h->f.fsm, text(name));

    return owner.is_retired ? vxc_slice(NULL, 0) : owner.user;
}

static void grant(struct wanted *w, enum vxc_level level, const char *space, const char *prefix)
{
    const struct vxc_grant one = {level, text(space), text(prefix)};
    struct vxc_buffer item = {0};

    assert_int_equal(vxc_grant_encode(&one, &item), 0);
    put_item(&w->grants, vxc_buffer_slice(&item));
    vxc_buffer_free(&item);
}

static void token(struct wanted *w, uint8_t byte)
{
    uint8_t hash[VXC_USER_HASH_SIZE];

    memset(hash, byte, sizeof hash);
    put_item(&w->tokens, vxc_slice(hash, sizeof hash));
}

/* Carries it out and empties *w. */
static int set(struct harness *h, const char *name, int64_t flags, struct wanted *w)
{
    const struct vxc_user_lists lists = {vxc_buffer_slice(&w->grants), vxc_buffer_slice(&w->tokens),
                                         vxc_buffer_slice(&w->certificates)};
    int code;

    assert_int_equal(vxc_user_lists_encode(&lists, &w->value), 0);
    code = harness_run(h, (struct vxc_command){.op = VXC_OP_USER_SET,
                                               .name = text(name),
                                               .a = flags,
                                               .value = vxc_buffer_slice(&w->value)})
               ->code;
    vxc_buffer_free(&w->grants);
    vxc_buffer_free(&w->tokens);
    vxc_buffer_free(&w->certificates);
    vxc_buffer_free(&w->value);
    *w = (struct wanted){{0}, {0}, {0}, {0}};
    return code;
}

static bool drop(struct harness *h, const char *name)
{
    return harness_run(h, (struct vxc_command){.op = VXC_OP_USER_REMOVE, .name = text(name)})
        ->found;
}

static struct vxc_user_view user(struct harness *h, const char *name)
{
    struct vxc_user_view view;

    assert_int_equal(vxc_fsm_user(h->f.fsm, text(name), &view), 0);
    return view;
}

/* ---- tests ---- */

static void grants_tokens_and_certificates_of_a_user_survive_a_restart(void **state)
{
    struct harness *h = *state;
    struct wanted w = {{0}, {0}, {0}, {0}};
    struct vxc_grant read;

    grant(&w, VXC_LEVEL_WRITE, "shop", "cart-");
    grant(&w, VXC_LEVEL_READ, "*", "");
    token(&w, 7);
    put_item(&w.certificates, text("shop.example"));
    assert_int_equal(set(h, "shop", VXC_USER_MUST_BE_NEW, &w), 0);
    assert_true(h->f.result.found);
    for (int i = 0; i < 2; i++) {
        const struct vxc_user_view view = user(h, "shop");

        assert_int_equal(fixture_count(view.lists.grants), 2);
        assert_int_equal(vxc_grant_decode(fixture_item(view.lists.grants, 0), &read), 0);
        assert_int_equal(read.level, VXC_LEVEL_WRITE);
        assert_slice_is(read.namespace_name, "shop");
        assert_slice_is(read.prefix, "cart-");
        assert_int_equal(fixture_count(view.lists.tokens), 1);
        assert_slice_is(active_owner(h, "shop.example"), "shop");
        harness_restart(h);
    }
    assert_true(drop(h, "shop"));
    assert_false(drop(h, "shop"));
    assert_int_equal(active_owner(h, "shop.example").size, 0);
}

static void a_user_update_keeps_the_flagged_fields_and_evicts_the_oldest_excess_tokens(void **state)
{
    struct harness *h = *state;
    struct wanted w = {{0}, {0}, {0}, {0}};
    uint64_t before;

    assert_int_equal(set(h, "a", VXC_USER_MUST_EXIST, &w), VXC_ENOTFOUND);
    grant(&w, VXC_LEVEL_READ, "shop", "");
    put_item(&w.certificates, text("a.example"));
    assert_int_equal(set(h, "a", 0, &w), 0);
    assert_int_equal(set(h, "a", VXC_USER_MUST_BE_NEW, &w), VXC_EEXISTS);
    before = user(h, "a").index;
    for (uint8_t i = 1; i <= 6; i++) {
        token(&w, i);
        assert_int_equal(set(h, "a",
                             VXC_USER_MUST_EXIST | VXC_USER_KEEP_GRANTS | VXC_USER_KEEP_TOKENS |
                                 VXC_USER_KEEP_CERTIFICATES,
                             &w),
                         0);
        assert_false(h->f.result.found);
    }
    assert_true(user(h, "a").index > before);
    assert_int_equal(fixture_count(user(h, "a").lists.grants), 1);
    assert_int_equal(fixture_count(user(h, "a").lists.tokens), VXC_USER_TOKENS_MAX);
    assert_int_equal(fixture_item(user(h, "a").lists.tokens, 0).data[0], 6);
    assert_int_equal(fixture_item(user(h, "a").lists.tokens, 3).data[0], 3);
    assert_slice_is(active_owner(h, "a.example"), "a");
    assert_int_equal(set(h, "a", VXC_USER_KEEP_TOKENS, &w), 0); /* the rest is given up */
    assert_int_equal(user(h, "a").lists.grants.size, 0);
    assert_int_equal(active_owner(h, "a.example").size, 0);
}

static void a_certificate_belongs_to_one_user(void **state)
{
    struct harness *h = *state;
    struct wanted w = {{0}, {0}, {0}, {0}};

    put_item(&w.certificates, text("one.example"));
    assert_int_equal(set(h, "a", 0, &w), 0);
    put_item(&w.certificates, text("two.example"));
    put_item(&w.certificates, text("one.example"));
    assert_int_equal(set(h, "b", 0, &w), VXC_ECONFLICT);
    assert_int_equal(active_owner(h, "two.example").size, 0);
    assert_true(drop(h, "a"));
    put_item(&w.certificates, text("one.example"));
    assert_int_equal(set(h, "b", 0, &w), 0);
    assert_slice_is(active_owner(h, "one.example"), "b");
}

static void invalid_user_definitions_are_rejected(void **state)
{
    struct harness *h = *state;
    struct wanted w = {{0}, {0}, {0}, {0}};
    char name[VXC_USER_NAME_SIZE_MAX + 2];
    const uint64_t changes = vxc_fsm_user_change_count(h->f.fsm);

    assert_int_equal(set(h, "", 0, &w), VXC_EINVAL);
    assert_int_equal(set(h, "two words", 0, &w), VXC_EINVAL);
    assert_int_equal(set(h, "a\nuser=b", 0, &w), VXC_EINVAL);
    memset(name, 'n', sizeof name);
    name[sizeof name - 1] = '\0';
    assert_int_equal(set(h, name, 0, &w), VXC_EINVAL);
    put_item(&w.grants, text("write:shop"));
    assert_int_equal(set(h, "a", 0, &w), VXC_EINVAL);
    grant(&w, VXC_LEVEL_ANY, "shop", "");
    assert_int_equal(set(h, "a", 0, &w), VXC_EINVAL);
    grant(&w, VXC_LEVEL_OPERATOR, "shop", "");
    assert_int_equal(set(h, "a", 0, &w), VXC_EINVAL);
    grant(&w, VXC_LEVEL_ADMIN, "shop", "cart-");
    assert_int_equal(set(h, "a", 0, &w), VXC_EINVAL);
    put_item(&w.tokens, text("short"));
    assert_int_equal(set(h, "a", 0, &w), VXC_EINVAL);
    for (uint8_t i = 0; i <= VXC_USER_TOKENS_MAX; i++) {
        token(&w, i);
    }
    assert_int_equal(set(h, "a", 0, &w), VXC_EINVAL);
    for (unsigned i = 0; i < 200; i++) {
        grant(&w, VXC_LEVEL_READ, "a-namespace-of-some-length", "");
    }
    assert_int_equal(set(h, "a", 0, &w), VXC_ETOOBIG);
    assert_int_equal(
        harness_run(h, (struct vxc_command){.op = VXC_OP_USER_SET, .name = text("a")})->code,
        VXC_EINVAL);
    assert_true(vxc_fsm_user_change_count(h->f.fsm) == changes);
}

static void the_number_of_users_is_limited(void **state)
{
    struct harness *h = *state;
    struct wanted w = {{0}, {0}, {0}, {0}};
    char name[16];

    for (unsigned i = 0; i < VXC_USERS_MAX; i++) {
        (void)snprintf(name, sizeof name, "u%u", i);
        assert_int_equal(set(h, name, 0, &w), 0);
    }
    assert_int_equal(set(h, "one-more", 0, &w), VXC_ELIMIT);
    harness_restart(h);
    assert_int_equal(set(h, "one-more", 0, &w), VXC_ELIMIT);
    assert_int_equal(set(h, "u7", 0, &w), 0);
    assert_true(drop(h, "u7"));
    assert_int_equal(set(h, "one-more", 0, &w), 0);
}

static bool has(struct vxc_slice bytes, const char *words)
{
    return memmem(bytes.data, bytes.size, words, strlen(words)) != NULL;
}

static void a_dump_shows_a_user_without_its_hashes(void **state)
{
    struct harness *h = *state;
    struct wanted w = {{0}, {0}, {0}, {0}};
    struct vxc_buffer line = {0};
    struct vxc_user_lists lists = {0};
    struct vxc_slice dumped;

    grant(&w, VXC_LEVEL_WRITE, "shop", "");
    token(&w, 'Z');
    put_item(&w.certificates, text("shop.example"));
    assert_int_equal(set(h, "shop", 0, &w), 0);
    dumped = fixture_ask(&h->f, &(struct vxc_command){.op = VXC_OP_DUMP})->value;
    assert_true(has(dumped, "{\"db\":\"cluster\",\"user\":\"shop\",\"index\":"));
    assert_true(has(dumped, "\"grants\":[{\"level\":\"write\",\"namespace\":\"shop\"}],"
                            "\"tokens\":1,\"certificates\":[{\"name\":\"shop.example\"}]}"));
    assert_false(has(dumped, "ZZZZ"));
    token(&w, 'Z');
    lists.tokens = vxc_buffer_slice(&w.tokens);
    assert_int_equal(vxc_user_lists_encode(&lists, &w.value), 0);
    assert_int_equal(
        vxc_command_describe(&(struct vxc_command){.op = VXC_OP_USER_SET,
                                                   .name = text("shop"),
                                                   .value = vxc_buffer_slice(&w.value)},
                             &line),
        0);
    assert_true(has(vxc_buffer_slice(&line), "\"user\":\"shop\""));
    assert_false(has(vxc_buffer_slice(&line), "ZZZZ"));
    assert_false(has(vxc_buffer_slice(&line), "WlpaWlpa")); /* the same as base64 */
    vxc_buffer_free(&line);
    vxc_buffer_free(&w.tokens);
    vxc_buffer_free(&w.value);
}

static void users_are_listed_in_pages_in_name_order(void **state)
{
    struct harness *h = *state;
    struct wanted w = {{0}, {0}, {0}, {0}};
    struct vxc_command query = {.op = VXC_OP_USER_LIST, .b = 2ull << 32};
    const struct vxc_result *page;

    assert_int_equal(set(h, "b", 0, &w), 0);
    assert_int_equal(set(h, "c", 0, &w), 0);
    assert_int_equal(set(h, "a", 0, &w), 0);
    page = fixture_ask(&h->f, &query);
    assert_int_equal(page->number, 2);
    assert_slice_is(fixture_item(page->value, 0), "a");
    query.key = page->next;
    page = fixture_ask(&h->f, &query);
    assert_int_equal(page->number, 1);
    assert_slice_is(fixture_item(page->value, 0), "c");
    assert_null(page->next.data);
}

static void a_restored_state_keeps_its_users(void **state)
{
    struct harness *h = *state;
    struct wanted w = {{0}, {0}, {0}, {0}};
    struct vxc_fsm_restore_options options = {.configuration = text("alone"),
                                              .reason = text("restored by a test")};
    struct vxc_fsm_restore_report report;
    struct vxc_error err = {0};

    token(&w, 7);
    assert_int_equal(set(h, "shop", 0, &w), 0);
    fixture_commit(&h->f);
    vxc_fsm_free(h->f.fsm);
    vxc_table_free(h->f.table);
    assert_int_equal(vxc_fsm_restore(h->f.store, &options, &report, &err), 0);
    assert_int_equal(vxc_table_create(h->f.store, 1u << 20, &h->f.table), 0);
    assert_int_equal(vxc_fsm_create(h->f.table, &h->f.fsm, &err), 0);
    assert_int_equal(fixture_count(user(h, "shop").lists.tokens), 1);
}

static void a_malformed_token_list_is_described_as_empty(void **state)
{
    const struct vxc_user_lists lists = {.tokens = text("\xff\xff\xff\xff")};
    struct vxc_command command = {.op = VXC_OP_USER_SET, .name = text("shop")};
    struct vxc_buffer value = {0};
    struct vxc_buffer line = {0};

    (void)state;
    assert_int_equal(vxc_user_lists_encode(&lists, &value), 0);
    command.value = vxc_buffer_slice(&value);
    assert_int_equal(vxc_command_describe(&command, &line), 0);
    assert_true(has(vxc_buffer_slice(&line), "\"tokens\":0,"));
    vxc_buffer_free(&value);
    vxc_buffer_free(&line);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, harness_setup, harness_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(grants_tokens_and_certificates_of_a_user_survive_a_restart),
        TEST(a_user_update_keeps_the_flagged_fields_and_evicts_the_oldest_excess_tokens),
        TEST(a_certificate_belongs_to_one_user),
        TEST(invalid_user_definitions_are_rejected),
        TEST(the_number_of_users_is_limited),
        TEST(a_dump_shows_a_user_without_its_hashes),
        TEST(a_malformed_token_list_is_described_as_empty),
        TEST(users_are_listed_in_pages_in_name_order),
        TEST(a_restored_state_keeps_its_users),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
