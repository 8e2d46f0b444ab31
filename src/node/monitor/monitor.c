/* The public functions for readiness and metrics. */
#include "node/monitor/monitor.h"

#include "base/memory.h"
#include "base/text/json_string.h"
#include "node/monitor/checks.h"
#include "node/monitor/metrics.h"
#include "node/node_internal.h"

#include <string.h>

/* More bytes than the usual output, reserved in advance because the writers drop output if memory
 * runs out. */
enum { REPORT_RESERVE = 4 * 1024, METRICS_RESERVE = 64 * 1024 };

[[nodiscard]] static int reserve(struct vxc_buffer *out, size_t size, struct vxc_error *err)
{
    return vxc_buffer_reserve(out, size) == 0 ? 0 : vxc_error_set(err, VXC_ENOMEM, "out of memory");
}

/* Transfers the buffer to the caller as a string. */
[[nodiscard]] static int detach_string(struct vxc_buffer *out, char **text, struct vxc_error *err)
{
    if (vxc_buffer_put_u8(out, '\0') != 0) {
        return vxc_error_set(err, VXC_ENOMEM, "out of memory");
    }
    *text = (char *)out->data;
    vxc_buffer_init(out);
    return 0;
}

void vxc_node_free_text(char *text)
{
    vxc_free(text);
}

/* ---- readiness ---- */

/* Turns a list of names into one bit per row of vxc_checks. */
[[nodiscard]] static int parse_excluded(const char *list, uint32_t *excluded, struct vxc_error *err)
{
    for (const char *at = list; at != NULL && *at != '\0'; at += *at == ',') {
        const size_t size = strcspn(at, ",");
        const struct health_check *c = vxc_checks;

        while (c->name != NULL && (!c->has_readiness_rules || strlen(c->name) != size ||
                                   memcmp(c->name, at, size) != 0)) {
            c++;
        }
        if (c->name == NULL) {
            return vxc_error_set(err, VXC_EINVAL,
                                 "cannot exclude \"%.*s\": it is not a readiness check; the "
                                 "verbose report lists them",
                                 (int)(size < 100 ? size : 100), at);
        }
        *excluded |= UINT32_C(1) << (c - vxc_checks);
        at += size;
    }
    return 0;
}

/* Runs the checks, or sets *why to the reason why the node has no status. */
[[nodiscard]] static int run_checks(struct vxc_node *n, enum vxc_readiness_format format,
                                    struct check_selection selection, struct vxc_buffer *checks,
                                    struct vxc_error *why)
{
    struct vxc_buffer status = {0};
    char first[CHECK_WHY_SIZE];
    double delay_s;
    int rv = atomic_load(&n->stops_requested) > 0
                 ? vxc_error_set(why, VXC_ECLOSED, "the node was asked to stop")
                 : vxc_node_probe_status(n, &status, &delay_s, why);

    rv = rv != 0 ? rv : reserve(checks, REPORT_RESERVE, why);
    if (rv == 0 && !vxc_checks_evaluate_readiness(vxc_buffer_slice(&status), format, selection,
                                                  checks, first)) {
        rv = vxc_error_set(why, VXC_EBUSY, "not ready: %s", first);
    }
    vxc_buffer_free(&status);
    return rv;
}

int vxc_node_report_readiness(struct vxc_node *n, enum vxc_readiness_format format,
                              const char *exclude, bool needs_sync, struct vxc_buffer *out,
                              struct vxc_error *err)
{
    struct vxc_buffer checks = {0};
    struct vxc_error why = {0};
    struct check_selection selection = {.needs_sync = needs_sync};
    int rv = parse_excluded(exclude, &selection.excluded, err);

    rv = rv != 0 ? rv : reserve(out, 2 * (size_t)REPORT_RESERVE, err);
    if (rv != 0) {
        return rv;
    }
    rv = run_checks(n, format, selection, &checks, &why);
    if (format == VXC_READINESS_JSON) {
        vxc_buffer_format(out, "{\"state\":\"%s\",\"checks\":[",
                          vxc_lifecycle_state_name(n->state));
    } else if (format == VXC_READINESS_VERBOSE || rv != 0 || n->state != VXC_STATE_SERVING) {
        vxc_buffer_format(out, "state: %s\n", vxc_lifecycle_state_name(n->state));
    }
    (void)vxc_buffer_append(out, checks.data, checks.size); /* the memory is reserved */
    vxc_buffer_free(&checks);
    if (format == VXC_READINESS_JSON) {
        vxc_buffer_format(out, "],\"ok\":%s,\"why\":", rv == 0 ? "true" : "false");
        (void)vxc_json_append_string(out, vxc_slice_of_string(why.text), VXC_JSON_ESCAPES_NUMERIC);
        vxc_buffer_format(out, "}\n");
    } else if (rv == 0 || rv == VXC_EBUSY) {
        vxc_buffer_format(out, "%sready\n", rv == 0 ? "" : "not ");
    } else {
        vxc_buffer_format(out, "%s\nnot ready\n", why.text);
    }
    return rv == 0 ? 0 : vxc_error_set(err, rv, "%s", why.text);
}

int vxc_node_readiness(struct vxc_node *n, int format, const char *exclude, char **report,
                       struct vxc_error *err)
{
    struct vxc_buffer out = {0};
    int rv;

    *report = NULL;
    if (format < VXC_READINESS_BRIEF || format > VXC_READINESS_JSON) {
        return vxc_error_set(err, VXC_EINVAL,
                             "invalid readiness format %d; expected an enum vxc_readiness_format",
                             format);
    }
    rv = vxc_node_report_readiness(n, (enum vxc_readiness_format)format, exclude, false, &out, err);
    if ((rv == 0 || rv == VXC_EBUSY) && detach_string(&out, report, err) != 0) {
        rv = VXC_ENOMEM;
    }
    vxc_buffer_free(&out);
    return rv;
}

int vxc_node_ready(struct vxc_node *n, struct vxc_error *err)
{
    char *report;
    const int rv = vxc_node_readiness(n, VXC_READINESS_BRIEF, NULL, &report, err);

    vxc_free(report);
    return rv;
}

/* ---- metrics ---- */

int vxc_node_metrics(struct vxc_node *n, char **text, struct vxc_error *err)
{
    struct vxc_buffer status = {0};
    struct vxc_buffer out = {0};
    double delay_s;
    int rv = reserve(&out, METRICS_RESERVE, err);

    *text = NULL;
    if (rv == 0) {
        (void)vxc_node_probe_status(n, &status, &delay_s, NULL); /* without a status vxc_up is 0 */
        vxc_metrics_write(vxc_buffer_slice(&status), delay_s, &out);
        rv = detach_string(&out, text, err);
    }
    vxc_buffer_free(&out);
    vxc_buffer_free(&status);
    return rv;
}
