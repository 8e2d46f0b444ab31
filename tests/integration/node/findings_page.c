/* For findings.py: the consumers of the health rules that run inside vxcd, and the table itself.
 *
 *   findings_page             prints the rules, the checks and the thresholds as JSON
 *   findings_page STATUS…     prints the web UI's data and the readiness report of each node; a
 *                             STATUS is JSON, or "-" for no response; the nth belongs to member n
 */
#include "node/monitor/checks.h"
#include "tools/vxcd/admin/web_ui/stats.h"

#include <stdio.h>
#include <string.h>
#include <time.h>

static json_t *describe_table(void)
{
    json_t *rules = json_array(), *checks = json_object(), *thresholds = json_object();
    const struct vxc_rule *r;

    for (size_t i = 0; (r = vxc_rule_at(i)) != NULL; i++) {
        (void)json_array_append_new(
            rules, json_pack("{s:s,s:s,s:s,s:s,s:b,s:b,s:b}", "name", r->name, "check", r->check,
                             "doctor", r->doctor_check, "level", vxc_severity_names[r->severity],
                             "readiness", (r->flags & VXC_RULE_READINESS) != 0, "on_primary",
                             (r->flags & VXC_RULE_ON_PRIMARY) != 0, "split",
                             (r->flags & VXC_RULE_SPLIT) != 0));
    }
    for (const struct health_check *c = vxc_checks; c->name != NULL; c++) {
        (void)json_object_set_new(checks, c->name, json_boolean(c->has_readiness_rules));
    }
#define ADD(name) (void)json_object_set_new(thresholds, #name, json_integer(VXC_HEALTH_##name))
    ADD(BEHIND_ENTRIES);
    ADD(DISK_FREE_PERCENT);
    ADD(BOUND_PERCENT);
    ADD(TENANT_PERCENT);
    ADD(WRITE_BYTES);
    ADD(WRITE_DELAY_MS);
    ADD(IMPAIRED_MS);
    ADD(PAGING_MS);
    ADD(CERTIFICATE_DAYS);
    ADD(CERTIFICATE_CRITICAL_DAYS);
    ADD(CORRUPTION_S);
    ADD(BACKUP_INTERVALS);
    ADD(BACKUP_SPACE_PERCENT);
    ADD(TRANSFER_PERCENT);
    ADD(SKEW_NOTICE_MS);
    ADD(SKEW_MS);
    ADD(SITE_LAG_MS);
    ADD(PINNED_BYTES);
    return json_pack("{s:o,s:o,s:o}", "rules", rules, "checks", checks, "thresholds", thresholds);
}

static json_t *render(char **texts, size_t count)
{
    static struct vxc_status statuses[VXC_MEMBERS_MAX];
    static struct vxc_diagnosis d;
    json_t *data = json_object(), *readiness = json_array();

    for (size_t i = 0; i < count && i < VXC_MEMBERS_MAX; i++) {
        const struct vxc_slice text = vxc_slice_of_string(texts[i]);
        struct vxc_buffer report = {0};
        char why[CHECK_WHY_SIZE];

        d.nodes[d.node_count++] = (struct vxc_polled_node){.id = i + 1, .address = "host:7400"};
        if (strcmp(texts[i], "-") != 0) {
            vxc_status_parse(text, &statuses[i]);
            d.nodes[i].status = &statuses[i];
            vxc_buffer_format(&report, "{\"checks\":[");
            (void)vxc_checks_evaluate_readiness(text, VXC_READINESS_JSON,
                                                (struct check_selection){0}, &report, why);
            vxc_buffer_format(&report, "]}");
            (void)json_array_append_new(
                readiness, json_loadb((const char *)report.data, report.size, 0, NULL));
            vxc_buffer_free(&report);
        }
    }
    d.now_ms = (int64_t)time(NULL) * 1000;
    vxc_diagnose(&d);
    web_ui_add_diagnosis(data, &d);
    (void)json_object_set_new(data, "readiness", readiness);
    return data;
}

int main(int argc, char **argv)
{
    json_t *result = argc > 1 ? render(argv + 1, (size_t)argc - 1) : describe_table();
    const int rc = json_dumpf(result, stdout, 0);

    json_decref(result);
    return rc != 0;
}
