#include "tools/vxc/status/findings.h"

#include "base/minmax.h"
#include "base/system/clock.h"

#include <stdlib.h>

static_assert(VXC_STATUS_POLL_MAX + VXC_MEMBERS_MAX <= VXC_DIAGNOSIS_NODES_MAX,
              "every row is a node");

void vxc_poll_once_diagnose(const struct vxc_status_poll *status_poll, struct vxc_diagnosis *d)
{
    const struct vxc_clock *clock = vxc_clock_system();
    /* A continuous poll is diagnosed as of its last sample, however old. */
    uint64_t now_ms = status_poll->is_continuous ? 0 : vxc_clock_now_ms();

    for (size_t i = 0; i < status_poll->count; i++) {
        now_ms = vxc_max_u64(now_ms, status_poll->rows[i].sampled_ms);
    }
    for (size_t i = 0; i < status_poll->count; i++) {
        const struct vxc_status_poll_row *row = &status_poll->rows[i];

        d->nodes[i] = (struct vxc_polled_node){.id = row->id,
                                               .address = row->address,
                                               .status = row->parsed,
                                               .age_ms = now_ms - row->sampled_ms,
                                               .is_indirect = row->is_indirect,
                                               .is_other_cluster = row->is_other_cluster};
    }
    d->node_count = status_poll->count;
    d->now_ms = (int64_t)(clock->wall_us(clock->data) / 1000);
    vxc_diagnose(d);
}

struct vxc_finding_text vxc_finding_text(const struct vxc_finding *f)
{
    struct vxc_finding_text line;

    if (f->members[0] == '\0') {
        (void)snprintf(line.text, sizeof line.text, "%s", f->cause);
    } else {
        (void)snprintf(line.text, sizeof line.text, "member%s %s: %s",
                       strchr(f->members, ',') != NULL ? "s" : "", f->members, f->cause);
    }
    return line;
}

const char *vxc_problem_text(const struct vxc_diagnosis *d, size_t node)
{
    return vxc_diagnosis_only_poller_lost_member(d, &d->nodes[node]) &&
                   strcmp(d->problems[node], "no answer") == 0
               ? "unreachable from this host"
               : d->problems[node];
}

json_t *vxc_findings_json(const struct vxc_diagnosis *d, enum vxc_severity min,
                          enum vxc_severity max)
{
    json_t *list = json_array();

    for (const struct vxc_finding *f = d->findings; f < d->findings + d->count; f++) {
        if (f->severity >= min && f->severity <= max) { /* omitted if out of memory */
            (void)json_array_append_new(
                list,
                json_pack("{s:s,s:s,s:s,s:s,s:s,s:s,s:s}", "check", f->rule->check, "level",
                          vxc_severity_names[f->severity], "members", f->members, "why", f->cause,
                          "name", f->rule->name, "advice", f->advice, "command", f->command));
        }
    }
    return list;
}

int vxc_findings_warn(const struct vxc_diagnosis *d, const char *checks)
{
    int status = 0;

    for (const struct vxc_finding *f = d->findings; f < d->findings + d->count; f++) {
        if (checks == NULL || strstr(checks, f->rule->check) != NULL ||
            strstr(checks, f->rule->name) != NULL) {
            vxc_cli_warn("%s\n  %s: %s", vxc_finding_text(f).text, f->advice, f->command);
        }
        status = (f->rule->flags & VXC_RULE_SPLIT) != 0 ? VXC_EXIT_INTEGRITY : status;
    }
    return status;
}

int vxc_print_json(struct vxc_cli *cli, json_t *value)
{
    char *text = json_dumps(value, JSON_COMPACT);

    json_decref(value);
    if (text == NULL) {
        return vxc_cli_fail_code(cli, VXC_ENOMEM, "");
    }
    vxc_out_plain(&cli->out, vxc_slice_of_string(text));
    vxc_out_plain(&cli->out, vxc_slice_of_string("\n"));
    free(text);
    return 0;
}
