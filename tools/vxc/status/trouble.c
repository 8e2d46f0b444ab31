#include "tools/vxc/status/trouble.h"

#include <stdio.h>
#include <string.h>

/* Nodes of older releases do not say themselves what they call silent. */
#define SILENT_MS 3000u

static const char *role_of(const struct vxc_census_row *row)
{
    const char *role = json_string_value(json_object_get(row->status, "role"));
    return role == NULL ? "" : role;
}

static void add(char text[VXC_TROUBLE_SIZE], const char *more)
{
    const size_t size = strlen(text);

    if (more != NULL && more[0] != '\0') {
        (void)snprintf(text + size, VXC_TROUBLE_SIZE - size, "%s%s", size == 0 ? "" : "; ", more);
    }
}

uint64_t vxc_trouble_silence_ms(const struct vxc_census *census, uint64_t id)
{
    for (size_t i = 0; id != 0 && i < census->count; i++) {
        const json_t *members = json_object_get(census->rows[i].status, "members");
        const json_t *member;
        size_t at;
        if (strcmp(role_of(&census->rows[i]), "primary") != 0) {
            continue;
        }
        json_array_foreach(members, at, member)
        {
            const json_t *silent = json_object_get(member, "silent");
            const uint64_t ms = vxc_census_number(member, "silent_ms");
            if (vxc_census_number(member, "id") == id &&
                (silent == NULL ? ms >= SILENT_MS : json_is_true(silent))) {
                return ms;
            }
        }
    }
    return 0;
}

void vxc_trouble_text(const struct vxc_census *census, const struct vxc_census_row *row,
                      char text[VXC_TROUBLE_SIZE])
{
    const json_t *own = json_object_get(row->status, "trouble");
    const char *of_backups =
        json_string_value(json_object_get(json_object_get(row->status, "backup"), "trouble"));
    const uint64_t silent_ms = vxc_trouble_silence_ms(census, row->id);
    const uint64_t held_format = vxc_census_number(row->status, "state_format_held");
    char silent[64];

    text[0] = '\0';
    if (silent_ms > 0) {
        (void)snprintf(silent, sizeof silent, "silent for %llu s",
                       (unsigned long long)(silent_ms / 1000));
        add(text, silent);
    } else if (row->status == NULL) {
        add(text, "no answer");
    }
    if (vxc_census_number(row->status, "cluster_conflicts") > 0) {
        add(text, "cluster conflict");
    }
    if (own != NULL) {
        add(text, json_string_value(own));
    } else if (json_is_true(json_object_get(row->status, "no_space"))) {
        add(text, "no space");
    }
    if (of_backups != NULL && of_backups[0] != '\0') {
        add(text, "no backups");
    }
    if (held_format != 0) {
        char held[48];

        (void)snprintf(held, sizeof held, "%s state format %llu",
                       vxc_census_number(row->status, "state_format") > held_format ? "cannot hold"
                                                                                    : "holds",
                       (unsigned long long)held_format);
        add(text, held);
    }
}

void vxc_trouble_detail(const struct vxc_census *census, const struct vxc_census_row *row,
                        char text[VXC_TROUBLE_DETAIL_SIZE])
{
    vxc_trouble_text(census, row, text);
    if (row->status == NULL && row->err.text[0] != '\0') {
        /* The error replaces the generic text, but follows what the primary reports. */
        const size_t kept = vxc_trouble_silence_ms(census, row->id) > 0 ? strlen(text) : 0;

        (void)snprintf(text + kept, VXC_TROUBLE_DETAIL_SIZE - kept, "%s%s", kept > 0 ? "; " : "",
                       row->err.text);
    }
}

bool vxc_trouble_has_primary(const struct vxc_census *census, const struct vxc_members *members)
{
    size_t voters = 0, know_one = 0;

    for (size_t i = 0; i < members->count; i++) {
        voters += members->list[i].rank != VXC_RANK_STANDBY;
    }
    for (size_t i = 0; i < census->count; i++) {
        if (strcmp(role_of(&census->rows[i]), "primary") == 0) {
            return true;
        }
        know_one += vxc_census_number(census->rows[i].status, "primary_id") > 0;
    }
    return 2 * know_one > voters;
}
