/* What people write behind --initial-cluster and --join, right and wrong. */
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "cluster/cluster.h"

static void expect_initial(const char *text, const char *message)
{
    struct vxc_cluster_address_list spec = {.count = 77};
    struct vxc_error err = {0};

    assert_int_equal(vxc_cluster_parse_initial(text, &spec, &err), VXC_EINVAL);
    if (strstr(err.text, message) == NULL) {
        fail_msg("\"%s\": \"%s\" does not say \"%s\"", text, err.text, message);
    }
    assert_int_equal(spec.count, 77); /* written on success only */
}

static void expect_join(const char *text, const char *message)
{
    struct vxc_cluster_address_list spec = {.count = 77};
    struct vxc_error err = {0};

    assert_int_equal(vxc_cluster_parse_join(text, &spec, &err), VXC_EINVAL);
    if (strstr(err.text, message) == NULL) {
        fail_msg("\"%s\": \"%s\" does not say \"%s\"", text, err.text, message);
    }
    assert_int_equal(spec.count, 77);
}

static struct vxc_cluster_address_list parsed(const char *text)
{
    struct vxc_cluster_address_list spec;
    struct vxc_error err = {0};

    if (vxc_cluster_parse_initial(text, &spec, &err) != 0) {
        fail_msg("%s", err.text);
    }
    return spec;
}

static void members_are_parsed_in_the_order_written(void **state)
{
    struct vxc_cluster_address_list spec =
        parsed("2=127.0.0.1:7402,1=node-a.example:65535,4294967295=[fd00::3]:1");

    (void)state;
    assert_int_equal(spec.count, 3);
    assert_int_equal(spec.members[0].id, 2);
    assert_string_equal(spec.members[0].address, "127.0.0.1:7402");
    assert_int_equal(spec.members[1].id, 1);
    assert_string_equal(spec.members[1].address, "node-a.example:65535");
    assert_int_equal(spec.members[2].id, 4294967295);
    assert_string_equal(spec.members[2].address, "[fd00::3]:1");
}

static void a_list_may_have_one_to_sixteen_members(void **state)
{
    char text[512] = "";
    size_t used = 0;

    (void)state;
    assert_int_equal(parsed("1=a:1").count, 1);
    for (int i = 1; i <= 16; i++) {
        used += (size_t)snprintf(text + used, sizeof text - used, "%s%d=h:%d", i == 1 ? "" : ",", i,
                                 7000 + i);
    }
    assert_int_equal(parsed(text).count, 16);
    (void)snprintf(text + used, sizeof text - used, ",17=h:7017");
    expect_initial(text, "at most 16");
}

static void host_names_are_accepted_up_to_the_dns_length_limits(void **state)
{
    char name[254], text[300];

    (void)state;
    memset(name, 'x', sizeof name);
    for (size_t i = 63; i < 253; i += 64) {
        name[i] = '.';
    }
    name[253] = '\0';
    (void)snprintf(text, sizeof text, "1=%s:65535", name);
    assert_int_equal(strlen(parsed(text).members[0].address), 253 + 6);
    (void)snprintf(text, sizeof text, "1=x%s:65535", name);
    expect_initial(text, "item 1");
    (void)snprintf(text, sizeof text, "1=%.64s:65535",
                   "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx"
                   "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx");
    expect_initial(text, "invalid host");
}

static void ids_must_be_unique_positive_integers(void **state)
{
    (void)state;
    expect_initial("1=a:1,2=b:1,1=c:1", "item 3, \"1=c:1\": duplicate id");
    expect_initial("0=a:1", "the id must be a number from 1");
    expect_initial("01=a:1", "the id must be a number");
    expect_initial("-1=a:1", "the id must be a number");
    expect_initial("+1=a:1", "the id must be a number");
    expect_initial("1 =a:1", "the id must be a number");
    assert_int_equal(parsed(" 1=a:1 ,\t2=b:2\n").count, 2);
    expect_initial("4294967296=a:1", "the id must be a number");
    expect_initial("99999999999999999999999999=a:1", "the id must be a number");
    expect_initial("=a:1", "the id must be a number");
    expect_initial("one=a:1", "the id must be a number");
    expect_initial("a:1", "expected ID=HOST:PORT");
    expect_initial("1", "expected ID=HOST:PORT");
    expect_initial("1=", "expected ID=HOST:PORT");
}

static void duplicate_addresses_are_rejected(void **state)
{
    (void)state;
    expect_initial("1=a:1,2=a:1", "item 2, \"2=a:1\": duplicate address");
    expect_initial("1=node:1,2=NODE:1", "duplicate address");
    expect_initial("1=[::1]:1,2=[::1]:1", "duplicate address");
    assert_int_equal(parsed("1=a:1,2=a:2").count, 2);
}

static void ports_are_from_1_to_65535(void **state)
{
    (void)state;
    expect_initial("1=a", "missing port");
    expect_initial("1=[::1]", "missing port");
    expect_initial("1=a:", "the port must be a number from 1 to 65535");
    expect_initial("1=a:0", "the port must be a number");
    expect_initial("1=a:65536", "the port must be a number");
    expect_initial("1=a:184467440737095516160", "the port must be a number");
    expect_initial("1=a:080", "the port must be a number");
    expect_initial("1=a:8 0", "the port must be a number");
    expect_initial("1=a:http", "the port must be a number");
}

static void hosts_must_be_valid_names_or_ip_addresses(void **state)
{
    (void)state;
    expect_initial("1=:1", "invalid host");
    expect_initial("1=a b:1", "invalid host");
    expect_initial("1=a..b:1", "invalid host");
    expect_initial("1=.a:1", "invalid host");
    expect_initial("1=a/b:1", "invalid host");
    expect_initial("1=\xc3\xa4:1", "invalid host");
    expect_initial("1=1.2.3:1", "invalid host");
    expect_initial("1=1.2.3.400:1", "invalid host");
    expect_initial("1=7401:1", "invalid host");
    expect_initial("1=0.0.0.0:1", "invalid host");
    expect_initial("1=[::]:1", "invalid host");
    expect_initial("1=[]:1", "invalid host");
    expect_initial("1=[1.2.3.4]:1", "invalid host");
    expect_initial("1=[::1:1", "invalid host");
    expect_initial("1=[zz::1]:1", "invalid host");
    expect_initial("1=::1:7400", "requires brackets");
    assert_int_equal(parsed("1=node_1.a-b:1,2=[::ffff:1.2.3.4]:1,3=1.2.3.4:1,4=n1:1").count, 4);
}

static void empty_list_items_are_rejected(void **state)
{
    (void)state;
    expect_initial("", "item 1 is empty");
    expect_initial(",", "item 1 is empty");
    expect_initial("1=a:1,", "item 2 is empty");
    expect_initial("1=a:1,,2=b:1", "item 2 is empty");
    expect_join("", "item 1 is empty");
    expect_join("a:1,", "item 2 is empty");
}

static void a_long_invalid_item_is_truncated_in_the_error_message(void **state)
{
    struct vxc_cluster_address_list spec;
    struct vxc_error err = {0};
    char text[100000];

    (void)state;
    memset(text, 'x', sizeof text);
    text[sizeof text - 1] = '\0';
    assert_int_equal(vxc_cluster_parse_initial(text, &spec, &err), VXC_EINVAL);
    assert_non_null(strstr(err.text, "expected ID=HOST:PORT"));
    assert_true(strlen(err.text) < 200);
}

static void a_join_list_has_addresses_without_ids(void **state)
{
    struct vxc_cluster_address_list spec;

    (void)state;
    assert_int_equal(vxc_cluster_parse_join("a:1,[::1]:2", &spec, NULL), 0);
    assert_int_equal(spec.count, 2);
    assert_int_equal(spec.members[0].id, 0);
    assert_string_equal(spec.members[1].address, "[::1]:2");
    expect_join("1=a:1", "without an id");
    expect_join("a:1,a:1", "duplicate address");
    expect_join("a", "missing port");
}

static void expect_advertised(const char *text, const char *host, uint16_t port)
{
    char found[VXC_ADDRESS_TEXT_MAX];
    uint16_t found_port = 77;
    struct vxc_error err = {0};

    if (vxc_cluster_parse_advertised(text, found, &found_port, &err) != 0) {
        fail_msg("\"%s\": %s", text, err.text);
    }
    assert_string_equal(found, host);
    assert_int_equal(found_port, port);
}

static void refuse_advertised(const char *text, const char *message)
{
    char found[VXC_ADDRESS_TEXT_MAX];
    uint16_t port;
    struct vxc_error err = {0};

    assert_int_equal(vxc_cluster_parse_advertised(text, found, &port, &err), VXC_EINVAL);
    if (strstr(err.text, message) == NULL) {
        fail_msg("\"%s\": \"%s\" does not say \"%s\"", text, err.text, message);
    }
}

static void an_advertised_address_needs_a_valid_host_but_no_port(void **state)
{
    (void)state;
    expect_advertised("node-a.example", "node-a.example", 0);
    expect_advertised("node-a:7400", "node-a", 7400);
    expect_advertised("10.0.0.1", "10.0.0.1", 0);
    expect_advertised("10.0.0.1:1", "10.0.0.1", 1);
    expect_advertised("fd00::3", "[fd00::3]", 0);
    expect_advertised("[fd00::3]", "[fd00::3]", 0);
    expect_advertised("[fd00::3]:65535", "[fd00::3]", 65535);
    refuse_advertised("", "invalid host");
    refuse_advertised(":7400", "invalid host");
    refuse_advertised("0.0.0.0:7400", "invalid host");
    refuse_advertised("::", "port must be a number");
    refuse_advertised("[::]:7400", "invalid host");
    refuse_advertised("node-a:", "port must be a number");
    refuse_advertised("node-a:0", "port must be a number");
    refuse_advertised("node-a:70000", "port must be a number");
    refuse_advertised("node a:7400", "invalid host");
    refuse_advertised("http://node-a:7400", "invalid host");
    refuse_advertised("10.0.0.1:7400,10.0.0.2:7400", "invalid host");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(members_are_parsed_in_the_order_written),
        cmocka_unit_test(a_list_may_have_one_to_sixteen_members),
        cmocka_unit_test(host_names_are_accepted_up_to_the_dns_length_limits),
        cmocka_unit_test(ids_must_be_unique_positive_integers),
        cmocka_unit_test(duplicate_addresses_are_rejected),
        cmocka_unit_test(ports_are_from_1_to_65535),
        cmocka_unit_test(hosts_must_be_valid_names_or_ip_addresses),
        cmocka_unit_test(empty_list_items_are_rejected),
        cmocka_unit_test(a_long_invalid_item_is_truncated_in_the_error_message),
        cmocka_unit_test(a_join_list_has_addresses_without_ids),
        cmocka_unit_test(an_advertised_address_needs_a_valid_host_but_no_port),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
