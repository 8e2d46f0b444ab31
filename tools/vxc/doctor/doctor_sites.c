/* Sites: replication lag, unfinished switchovers and failovers, and a fenced data directory. */
#include "tools/vxc/doctor/doctor.h"

#include "node/site.h"
#include "tools/vxc/site/diagnosis.h"

#include <inttypes.h>

static void check_fence(struct vxc_doctor *d)
{
    struct vxc_fence fence;
    struct vxc_error err;
    const int rv = vxc_fence_read(d->data, &fence, &err);

    if (rv == VXC_OK) {
        vxc_doctor_find(d, VXC_DOCTOR_CRITICAL, "fenced",
                        "the node of %s was removed by the failover to site %s (epoch %" PRIu64
                        ") and cannot start again",
                        d->data, fence.site, fence.epoch);
        vxc_doctor_do(d,
                      "before you replace the directory (see docs/sites.md, Failback), list the "
                      "writes that only it has",
                      "vxc site lost-writes --data %s", d->word);
    } else if (rv == VXC_ECORRUPT) {
        vxc_doctor_unknown(d, "fenced", "%s", err.text);
    }
}

static void on_problem(void *data, const struct vxc_site_problem *problem)
{
    struct vxc_doctor *d = data;

    vxc_doctor_find(
        d, problem->severity == VXC_SITE_WARNING ? VXC_DOCTOR_WARNING : VXC_DOCTOR_CRITICAL,
        "sites", "%s", problem->what);
    vxc_doctor_do(d, problem->advice, "%s %s", d->vxc, problem->command);
}

void vxc_doctor_check_sites(struct vxc_doctor *d)
{
    check_fence(d);
    const size_t findings = json_array_size(d->findings);

    vxc_site_diagnose(&d->census, &d->topology, d, on_problem);
    if (d->topology.count > 1 && d->topology.primary_id != 0 &&
        json_array_size(d->findings) == findings) {
        vxc_doctor_well(d, "sites", "%zu, in epoch %" PRIu64, d->topology.count, d->topology.epoch);
    }
}
