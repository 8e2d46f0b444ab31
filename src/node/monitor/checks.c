#include "node/monitor/checks.h"

#include "base/text/json_string.h"

#include <stdio.h>
#include <string.h>
#include <time.h>

const struct health_check vxc_checks[] = {
    {"primary", "a primary is known", true},
    {"caught_up", "committed entries are applied", true},
    {"disk_room", "there is enough free disk space", true},
    {"disk_flushes", "fsync latency is normal", true},
    {"certificate", "the certificate is valid for at least 30 days", true},
    {"backup", "the last backup succeeded and is recent", false},
    {"corruption", "no corruption was detected in the last 24 hours", false},
    {"one_cluster", "all endpoints and their peers belong to the same cluster", false},
    {"members", "all members are reachable, and the number of voters is as intended", false},
    {"behind", "no member lags far behind the primary", false},
    {"versions", "all members run the same release, and none holds the state format", false},
    {"sites", "all nodes are in one epoch, and no standby site lags", false},
    {"writes", "the primary accepts writes", false},
    {"bounds", "connections, sessions and the state are well below their limits", false},
    {"limits", "no tenant is near a limit", false},
    {"states", "the state digests agree", false},
    {"clocks", "the clocks agree", false},
    {"readers", "no other process pins old state", false},
    {"memory", "the working set fits in memory", false},
    {0},
};

static_assert(sizeof vxc_checks / sizeof vxc_checks[0] <= 32, "`excluded` has a bit for each");

/* ---- the /readyz response ---- */

static void put_check(struct vxc_buffer *out, enum vxc_readiness_format format, bool is_first,
                      const char *name, const char *why)
{
    if (format == VXC_READINESS_JSON) {
        vxc_buffer_format(out, "%s{\"name\":\"%s\",\"ok\":%s,\"why\":", is_first ? "" : ",", name,
                          why[0] == '\0' ? "true" : "false");
        (void)vxc_json_append_string(out, vxc_slice_of_string(why), VXC_JSON_ESCAPES_SHORT);
        vxc_buffer_format(out, "}");
    } else if (format == VXC_READINESS_VERBOSE || why[0] != '\0') {
        vxc_buffer_format(out, "[%c] %s%s%s\n", why[0] == '\0' ? '+' : '-', name,
                          why[0] == '\0' ? " ok" : ": ", why);
    }
}

/* Writes `why` only if the check fails. */
static bool readiness_check_passes(const struct vxc_status *status, const char *check,
                                   char why[CHECK_WHY_SIZE])
{
    struct vxc_finding finding;

    if (vxc_diagnose_readiness(status, (int64_t)time(NULL) * 1000, check, &finding)) {
        return true;
    }
    memcpy(why, finding.cause, CHECK_WHY_SIZE);
    return false;
}

bool vxc_checks_node_is_caught_up(const struct vxc_status *status, char why[CHECK_WHY_SIZE])
{
    if (!readiness_check_passes(status, "primary", why) ||
        !readiness_check_passes(status, "caught_up", why)) {
        return false;
    }
    if (status->catching_up) {
        (void)snprintf(why, CHECK_WHY_SIZE, "the node has not caught up with the primary yet");
    }
    return !status->catching_up;
}

bool vxc_checks_evaluate_readiness(struct vxc_slice status, enum vxc_readiness_format format,
                                   struct check_selection selection, struct vxc_buffer *out,
                                   char first[CHECK_WHY_SIZE])
{
    struct vxc_status parsed;
    bool is_ready = true;
    bool is_first = true;

    vxc_status_parse(status, &parsed);
    for (const struct health_check *c = vxc_checks; c->name != NULL; c++) {
        char why[CHECK_WHY_SIZE] = "";

        if (!c->has_readiness_rules || (selection.excluded >> (c - vxc_checks) & 1) != 0) {
            continue;
        }
        const bool is_strict = selection.needs_sync && strcmp(c->name, "caught_up") == 0;
        const bool is_ok = is_strict ? vxc_checks_node_is_caught_up(&parsed, why)
                                     : readiness_check_passes(&parsed, c->name, why);

        if (!is_ok && is_ready) {
            memcpy(first, why, sizeof why);
            is_ready = false;
        }
        put_check(out, format, is_first, c->name, why);
        is_first = false;
    }
    return is_ready;
}
