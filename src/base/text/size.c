#include "base/text/size.h"

#include "base/error.h"
#include "base/text/decimal.h"

#include <stdio.h>
#include <string.h>

/* Bytes of the unit; 0 = unknown. */
static uint64_t read_unit(const char *text)
{
    static const char prefixes[] = "kKmMgGtT";
    const char *prefix = strchr(prefixes, *text);
    uint64_t unit = 1;

    if (*text != '\0' && prefix != NULL) {
        unit <<= 10 * ((prefix - prefixes) / 2 + 1);
        text++;
        text += *text == 'i' || *text == 'I';
    }
    text += *text == 'b' || *text == 'B';
    return *text == '\0' ? unit : 0;
}

int vxc_size_read(const char *text, uint64_t bare_unit, uint64_t *bytes)
{
    struct vxc_decimal number;
    uint64_t unit;

    if (!vxc_decimal_read(&text, &number) || (*text == '\0' && number.millionths != 0)) {
        return VXC_EINVAL;
    }
    unit = *text == '\0' ? bare_unit : read_unit(text + (text[0] == ' ' && text[1] != '\0'));
    if (unit == 0) {
        return VXC_EINVAL;
    }
    *bytes = vxc_decimal_scale(number, unit);
    return 0;
}

const char *vxc_size_text(uint64_t bytes, char text[VXC_SIZE_TEXT_SIZE])
{
    static const char *const units[] = {"bytes", "kB", "MB", "GB", "TB"};
    double size = (double)bytes;
    size_t unit = 0;

    while (size >= 1000 && unit + 1 < sizeof units / sizeof units[0]) {
        size /= 1000;
        unit++;
    }
    (void)snprintf(text, VXC_SIZE_TEXT_SIZE, unit == 0 ? "%.0f %s" : "%.1f %s", size, units[unit]);
    return text;
}
