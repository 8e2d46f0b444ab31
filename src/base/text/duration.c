#include "base/text/duration.h"

#include "base/error.h"
#include "base/minmax.h"
#include "base/text/decimal.h"

#include <inttypes.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

/* Reads a unit and advances *text past it. Returns its milliseconds; 0 = unknown. */
static uint64_t read_unit(const char **text)
{
    enum { NAMES_MAX = 4 };
    static const struct {
        uint64_t ms;
        const char *names[NAMES_MAX];
    } units[] = {
        {604800000, {"w", "week", "weeks"}},       {86400000, {"d", "day", "days"}},
        {3600000, {"h", "hr", "hour", "hours"}},   {60000, {"m", "min", "minute", "minutes"}},
        {1000, {"s", "sec", "second", "seconds"}}, {1, {"ms", "msec"}},
    };
    const char *word = *text + strspn(*text, " ");
    const size_t size = strcspn(word, "0123456789 ");

    for (size_t i = 0; i < sizeof units / sizeof units[0]; i++) {
        for (size_t j = 0; j < NAMES_MAX && units[i].names[j] != NULL; j++) {
            if (strlen(units[i].names[j]) == size && memcmp(word, units[i].names[j], size) == 0) {
                *text = word + size + strspn(word + size, " ");
                return units[i].ms;
            }
        }
    }
    return 0;
}

int vxc_duration_read(const char *text, uint64_t *ms)
{
    uint64_t total = 0;
    uint64_t previous_unit = UINT64_MAX;

    do {
        struct vxc_decimal number;
        const uint64_t unit = vxc_decimal_read(&text, &number) ? read_unit(&text) : 0;

        if (unit == 0 || unit >= previous_unit) {
            return VXC_EINVAL;
        }
        previous_unit = unit;
        total += vxc_min_u64(vxc_decimal_scale(number, unit), VXC_DURATION_MS_MAX);
    } while (*text != '\0');
    if (total == 0) {
        return VXC_EINVAL;
    }
    *ms = vxc_min_u64(total, VXC_DURATION_MS_MAX);
    return 0;
}

const char *vxc_duration_text(uint64_t ms, char text[VXC_DURATION_TEXT_SIZE])
{
    static const uint64_t units_s[] = {86400, 3600, 60, 1};
    const uint64_t seconds = ms / 1000;
    size_t i = 0;

    while (i < 3 && seconds < units_s[i]) {
        i++;
    }
    if (i == 3) {
        (void)snprintf(text, VXC_DURATION_TEXT_SIZE, "%" PRIu64 "%s", seconds > 0 ? seconds : ms,
                       seconds > 0 ? "s" : "ms");
    } else {
        (void)snprintf(text, VXC_DURATION_TEXT_SIZE, "%" PRIu64 "%c%" PRIu64 "%c",
                       seconds / units_s[i], "dhms"[i], seconds % units_s[i] / units_s[i + 1],
                       "dhms"[i + 1]);
    }
    return text;
}
