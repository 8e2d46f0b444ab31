#include "base/text/decimal.h"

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
        const unsigned digit = (unsigned)(*at - '0');

        if (number->whole > (UINT64_MAX - digit) / 10) {
            return false;
        }
        number->whole = number->whole * 10 + digit;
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

    return number.whole > (UINT64_MAX - fraction) / unit ? UINT64_MAX
                                                         : number.whole * unit + fraction;
}
