/* Decimal numbers with an optional fraction, as used in sizes and durations: "4", "1.5". */
#ifndef VXC_BASE_TEXT_DECIMAL_H
#define VXC_BASE_TEXT_DECIMAL_H

#include <stdint.h>

struct vxc_decimal {
    uint64_t whole;
    uint32_t millionths; /* further digits are dropped */
};

/* Reads a number and advances *text past it. A point needs a digit on both sides. False if there
 * is no number or it exceeds 64 bits. */
bool vxc_decimal_read(const char **text, struct vxc_decimal *number);

/* number * unit, rounded down; UINT64_MAX on overflow. The unit is from 1 to 2^44. */
uint64_t vxc_decimal_scale(struct vxc_decimal number, uint64_t unit);

#endif
