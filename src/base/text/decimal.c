#include "base/text/decimal.h"

#include "base/minmax.h"

#include <stdckdint.h>

enum { MILLION = 1000000 };

static bool is_digit(char c)
{
    return c >= '0' && c <= '9';
}

bool vxc_decimal_read(const char **text, struct vxc_decimal *number)
{
    const char *at = *text;

    *number = (struct vxc_decimal){0};
    if (!is_digit(*at)) {
        return false;
    }
    for (; is_digit(*at); at++) {
        if (ckd_mul(&number->whole, number->whole, 10) ||
            ckd_add(&number->whole, number->whole, *at - '0')) {
            return false;
        }
    }
    if (at[0] == '.' && is_digit(at[1])) {
        for (uint32_t weight = MILLION / 10; is_digit(*++at); weight /= 10) {
            number->millionths += (uint32_t)(*at - '0') * weight;
        }
    }
    *text = at;
    return true;
}

uint64_t vxc_decimal_scale(struct vxc_decimal number, uint64_t unit)
{
    const uint64_t fraction = number.millionths * unit / MILLION;
    uint64_t scaled;

    return ckd_mul(&scaled, number.whole, unit) ? UINT64_MAX : vxc_add_saturating(scaled, fraction);
}
