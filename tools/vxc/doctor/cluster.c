/* vxc doctor's cluster checks: the findings of the health rules, and the checks that need this
 * host's process, clock or files.
 */
#include "tools/vxc/doctor/doctor.h"

#include "node/site.h"
#include "tls/authority.h"
#include "tools/vxc/text/cmdline.h"

#include <inttypes.h>
#include <stdlib.h>
#include <sys/timex.h>
#include <time.h>

enum { DAY_S = 24 * 3600 };

/* ---- the health rules ---- */

/* A check can pass on this host and still have a finding in the cluster. */
static void remove_passed_check(struct vxc_doctor *d, const char *check)
{
    for (size_t i = json_array_size(d->passed); i-- > 0;) {
        const json_t *passed = json_object_get(json_array_get(d->passed, i), "check");

        if (strcmp(json_string_value(passed), check) == 0) {
            (void)json_array_remove(d->passed, i); /* the index is valid */
        }
    }
}

static void add_finding(struct vxc_doctor *d, const struct vxc_finding *f)
{
    const bool is_remote = (f->rule->flags & VXC_RULE_ON_HOST) == 0;

    remove_passed_check(d, f->rule->doctor_check);
    if (f->address != NULL) {
        vxc_doctor_add_finding(d, f->severity, f->rule->doctor_check, "member %s at %s: %s",
                               f->members, f->address, f->cause);
    } else {
        vxc_doctor_add_finding(d, f->severity, f->rule->doctor_check, "%s",
                               vxc_finding_text(f).text);
    }
    vxc_doctor_advise(d, f->advice, "%s%s", is_remote ? d->command_prefix : "",
                      f->command + (is_remote ? strlen("vxc") : 0));
    (void)json_object_set_new(d->last_finding, "name", json_string(f->rule->name));
}

static bool check_has_passed(const struct vxc_diagnosis *diagnosis, const char *check)
{
    for (size_t i = 0; i < diagnosis->count; i++) {
        if (strcmp(diagnosis->findings[i].rule->doctor_check, check) == 0) {
            return false;
        }
    }
    return true;
}

static void add_passed_cluster_checks(struct vxc_doctor *d, const struct vxc_diagnosis *diagnosis)
{
    const struct vxc_topology *t = &diagnosis->topology;
    const bool is_complete =
        diagnosis->lost == 0 && vxc_diagnosis_find(diagnosis, "member_not_polled") == NULL;

    if (t->voters > 1 && diagnosis->has_primary && check_has_passed(diagnosis, "voters")) {
        vxc_doctor_add_passed(d, "voters", "%zu, of which %zu may fail", t->voters,
                              (t->voters - 1) / 2);
    }
    if (check_has_passed(diagnosis, "versions")) {
        vxc_doctor_add_passed(d, "versions", "%s%s", t->source->version,
                              t->members <= 1 ? ""
                              : is_complete   ? " on all members"
                                              : " on the responding members");
    }
    if (t->source->certificate.until_s != VXC_UNKNOWN &&
        check_has_passed(diagnosis, "certificates")) {
        vxc_doctor_add_passed(d, "certificates", "valid until %s", t->source->certificate.until);
    }
    if (t->count > 1 && t->primary_id != 0 && check_has_passed(diagnosis, "sites")) {
        vxc_doctor_add_passed(d, "sites", "%zu, in epoch %" PRIu64, t->count, t->epoch);
    }
}

/* ---- this host ---- */

static void check_clock(struct vxc_doctor *d)
{
    struct timex kernel = {0};
    size_t clocks = 0;

    for (const struct vxc_status_poll_row *r = d->status_poll.rows;
         r < d->status_poll.rows + d->status_poll.count; r++) {
        clocks += r->parsed != NULL && r->parsed->clock_ms != VXC_UNKNOWN;
    }
    if (clocks > 1) {
        if (check_has_passed(&d->diagnosis, "clocks")) {
            vxc_doctor_add_passed(d, "clocks", "no difference above %d s",
                                  VXC_HEALTH_SKEW_NOTICE_MS / 1000);
        }
    } else if (d->is_client) {
        return;
    } else if (adjtimex(&kernel) >= 0 && (kernel.status & STA_UNSYNC) == 0) {
        vxc_doctor_add_passed(d, "clock", "synchronized");
    } else {
        vxc_doctor_add_inconclusive(d, "clock",
                                    "the kernel does not report it as synchronized (NTP)");
    }
}

/* A node that holds its directory lock but does not respond is hung or starting. Otherwise, a
 * missing response is a finding only if the user set the endpoints, because a directory may be
 * checked before its node starts. */
static void check_node_responds(struct vxc_doctor *d)
{
    const bool has_responded = d->cause != VXC_FAILURE_OTHER && d->cause != VXC_FAILURE_DISCOVERING;

    /* A denial shows that a node is running. So does a failed handshake, except on a client host,
     * where a load balancer without a backend fails the handshake too. */
    if (d->first_result.code == VXC_EDENIED || (has_responded && !d->is_client)) {
        return;
    }
    if (d->pid != 0 && d->status == NULL && d->was_polled) {
        vxc_doctor_add_finding(
            d, VXC_CRITICAL, "node",
            "process %d is running on %s but is not responding; it may still be starting", d->pid,
            d->data_dir);
        vxc_doctor_advise(d, "collect diagnostics before you restart it", "vxc debug --data %s",
                          d->quoted_data_dir);
    } else if (d->first_result.code != 0 && d->endpoints[0] == '\0' &&
               d->diagnosis.topology.source == NULL) {
        vxc_doctor_add_finding(d, VXC_CRITICAL, "node", "no node is serving clients: %s",
                               d->first_result.text);
        vxc_doctor_advise(d, "check the endpoints and the server log, and whether vxcd is running",
                          "pgrep -a vxcd");
    }
}

static void on_certificate(void *data, const struct vxc_tls_certificate *certificate)
{
    const bool is_authority = certificate->is_authority || strcmp(certificate->file, "ca.crt") == 0;
    const int64_t left_s = certificate->until_s - (int64_t)time(NULL);
    struct vxc_buffer name = {0};

    if (left_s >= VXC_HEALTH_CERTIFICATE_DAYS * DAY_S) {
        return;
    }
    vxc_doctor_add_finding(
        data, left_s < VXC_HEALTH_CERTIFICATE_CRITICAL_DAYS * DAY_S ? VXC_CRITICAL : VXC_WARNING,
        "certificates",
        left_s < 0 ? "%s%s (%s) expired %lld days ago" : "%s%s (%s) expires in %lld days",
        is_authority ? "the CA certificate in " : "the client certificate",
        is_authority ? certificate->file : "", certificate->names, llabs(left_s) / DAY_S);
    if (is_authority) {
        vxc_doctor_advise(data, VXC_ADVICE_ROTATE_CA, "vxc cert init new");
    } else if (vxc_cmdline_put_word(&name, certificate->names) == 0 &&
               vxc_buffer_put_u8(&name, 0) == 0) {
        vxc_doctor_advise(data, VXC_ADVICE_RENEW, "vxc cert issue certs %s",
                          (const char *)name.data);
    }
    vxc_buffer_free(&name);
}

/* Checks the expiry of vxc's client certificate and of the CAs that it trusts. */
static void check_client_certificates(struct vxc_doctor *d)
{
    const char *directory = getenv("VERTX_CLUSTER_CLIENT_TLS"); /* --tls also sets this variable */
    struct vxc_error err;

    if (directory != NULL && directory[0] != '\0' &&
        vxc_tls_describe_certificates(directory, d, on_certificate, &err) != 0) {
        vxc_doctor_add_inconclusive(d, "certificates", "%s", err.text);
    }
}

static void check_removed_by_failover(struct vxc_doctor *d)
{
    struct vxc_failover_removal fence;
    struct vxc_error err;
    const int rv = vxc_fence_read(d->data_dir, &fence, &err);

    if (rv == VXC_OK) {
        vxc_doctor_add_finding(
            d, VXC_CRITICAL, "fenced",
            "the node of %s was removed by the failover to site %s (epoch %" PRIu64
            ") and cannot start again",
            d->data_dir, fence.site, fence.epoch);
        vxc_doctor_advise(
            d,
            "before you replace the directory (see docs/operators/sites.md, Failback), list the "
            "writes that only it has",
            "vxc site lost-writes --data %s", d->quoted_data_dir);
    } else if (rv == VXC_ECORRUPT) {
        vxc_doctor_add_inconclusive(d, "fenced", "%s", err.text);
    }
}

void vxc_doctor_check_cluster(struct vxc_doctor *d)
{
    if (d->diagnosis.topology.source != NULL) { /* else only this host is checked */
        for (size_t i = 0; i < d->diagnosis.count; i++) {
            add_finding(d, &d->diagnosis.findings[i]);
        }
        add_passed_cluster_checks(d, &d->diagnosis);
    }
    check_clock(d);
    check_node_responds(d);
    check_client_certificates(d);
    check_removed_by_failover(d);
}
