/* Each member: does it answer, what does it complain of, who holds up its state, and how long are
 * its certificates good? */
#include "tools/vxc/doctor/doctor.h"

#include "base/limits.h"
#include "tls/authority.h"
#include "tools/vxc/status/trouble.h"
#include "tools/vxc/text/start_line.h"

#include <inttypes.h>
#include <stdlib.h>
#include <time.h>

enum {
    DAY_S = 24 * 3600,
    CERTIFICATE_DAYS = 30, /* as the node warns in its log */
    CERTIFICATE_DAYS_CRITICAL = 3,
};

/* A node that has its lock and says nothing hangs, or does not let us in. */
static void check_process(struct vxc_doctor *d)
{
    if (d->pid == 0 || d->status != NULL || !d->was_asked || d->answer.code == VXC_EDENIED ||
        d->cause != VXC_FAILURE_OTHER) {
        return;
    }
    vxc_doctor_find(d, VXC_DOCTOR_CRITICAL, "node",
                    "process %d is running on %s but is not responding; it may still be starting",
                    d->pid, d->data);
    vxc_doctor_do(d, "collect diagnostics before you restart it", "vxc debug --data %s", d->word);
}

static void check_trouble(struct vxc_doctor *d, const struct vxc_census_row *row)
{
    char trouble[VXC_TROUBLE_SIZE];

    vxc_trouble_text(&d->census, row, trouble);
    if (trouble[0] == '\0') {
        return;
    }
    if (row->status == NULL) {
        const struct vxc_member *member = vxc_members_find(&d->members, row->id);

        vxc_doctor_find(d, VXC_DOCTOR_WARNING, "members", "member %" PRIu64 " at %s: %s; %s",
                        row->id, row->address, trouble,
                        member != NULL && member->rank == VXC_RANK_STANDBY
                            ? "it is a standby, so the quorum is not affected"
                            : "fault tolerance is reduced");
        vxc_doctor_do(d,
                      "restart it with the same options, or replace it if it is permanently lost",
                      "%s member list", d->vxc);
    } else {
        vxc_doctor_find(d, VXC_DOCTOR_WARNING, "members", "member %" PRIu64 " at %s reports: %s",
                        row->id, row->address, trouble);
        vxc_doctor_do(d, "run this on the member's host", "vxc doctor");
    }
}

/* Whoever reads an old state keeps its pages from being used again. */
static void check_reader(struct vxc_doctor *d, const struct vxc_census_row *row)
{
    const json_t *store = json_object_get(row->status, "store");
    const uint64_t pinned = vxc_census_number(store, "pinned_bytes");

    if (pinned >= VXC_HEALTH_PINNED_BYTES) {
        const uint64_t pid = vxc_census_number(store, "pinned_by_pid");

        vxc_doctor_find(
            d, VXC_DOCTOR_WARNING, "readers",
            "process %" PRIu64 " on the host of member %" PRIu64
            " holds an old read transaction that prevents the reuse of %s, so the state file grows",
            pid, row->id, vxc_doctor_size(pinned).text);
        vxc_doctor_do(d, "identify the process on that host and stop it", "ps -fp %" PRIu64, pid);
    }
}

/* ---- certificates ---- */

/* True when it is good for long enough. An authority is replaced in steps, for all at once. */
static bool judge_certificate(struct vxc_doctor *d, const char *whose, const char *name,
                              int64_t until_s)
{
    const int64_t left_s = until_s - (int64_t)time(NULL);

    if (left_s >= CERTIFICATE_DAYS * DAY_S) {
        return true;
    }
    vxc_doctor_find(
        d, left_s < CERTIFICATE_DAYS_CRITICAL * DAY_S ? VXC_DOCTOR_CRITICAL : VXC_DOCTOR_WARNING,
        "certificates", left_s < 0 ? "%s expired %lld days ago" : "%s expires in %lld days", whose,
        (long long)(left_s < 0 ? -left_s : left_s) / DAY_S);
    if (name == NULL) {
        vxc_doctor_do(d, "follow docs/security.md, Rotate the CA, starting with",
                      "vxc cert init new");
    } else {
        vxc_doctor_do(d,
                      "renew it on the host that has ca.key, and deploy the new files; no "
                      "restart is needed",
                      "vxc cert issue certs %s", name);
    }
    return false;
}

/* Until when the certificate of this member is good, if that is long. */
static const char *check_certificate(struct vxc_doctor *d, const struct vxc_census_row *row)
{
    const char *until = json_string_value(json_object_get(row->status, "certificate_until"));
    struct tm utc = {0};
    const char *name = json_string_value(json_object_get(row->status, "certificate_name"));
    char whose[256];

    if (until == NULL || strptime(until, "%Y-%m-%dT%H:%M:%SZ", &utc) == NULL) {
        return NULL;
    }
    if (name != NULL && json_is_true(json_object_get(row->status, "certificate_is_authority"))) {
        (void)snprintf(whose, sizeof whose, "the CA certificate %s of member %" PRIu64, name,
                       row->id);
        return judge_certificate(d, whose, NULL, timegm(&utc)) ? until : NULL;
    }
    (void)snprintf(whose, sizeof whose, "the certificate of member %" PRIu64, row->id);
    return judge_certificate(d, whose, "node", timegm(&utc)) ? until : NULL;
}

static void on_certificate(void *data, const struct vxc_tls_certificate *one)
{
    const bool authority = one->is_authority || strcmp(one->file, "ca.crt") == 0;
    struct vxc_buffer name = {0};
    char whose[700];

    (void)snprintf(whose, sizeof whose, "%s%s (%s)",
                   authority ? "the CA certificate in " : "the client certificate",
                   authority ? one->file : "", one->names);
    if (vxc_start_put_word(&name, one->names) == 0 && vxc_buffer_put_u8(&name, 0) == 0) {
        (void)judge_certificate(data, whose, authority ? NULL : (const char *)name.data,
                                one->until_s);
    }
    vxc_buffer_free(&name);
}

/* Those that vxc itself shows, and the authority that it believes. */
static void check_own_certificates(struct vxc_doctor *d)
{
    const char *folder = getenv("VERTX_CLUSTER_CLIENT_TLS"); /* --tls is put there too */
    struct vxc_error err;

    if (folder != NULL && folder[0] != '\0' &&
        vxc_tls_describe(folder, d, on_certificate, &err) != 0) {
        vxc_doctor_unknown(d, "certificates", "%s", err.text);
    }
}

void vxc_doctor_check_members(struct vxc_doctor *d)
{
    const char *until = NULL;

    check_process(d);
    for (size_t i = 0; i < d->census.count; i++) {
        const struct vxc_census_row *row = &d->census.rows[i];

        if (row->id != 0) { /* an endpoint where nobody answers, and that is in no list, is none */
            const char *good = check_certificate(d, row);

            check_trouble(d, row);
            check_reader(d, row);
            until = good != NULL ? good : until;
        }
    }
    check_own_certificates(d);
    if (until != NULL) {
        vxc_doctor_well(d, "certificates", "valid until %s", until);
    }
}
