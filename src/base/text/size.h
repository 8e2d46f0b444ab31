/* Parses and formats sizes: "512M", "4Gi", "1.5GB", "64KiB". */
#ifndef VXC_BASE_TEXT_SIZE_H
#define VXC_BASE_TEXT_SIZE_H

#include <stdint.h>

/* A number with the unit B, K, M, G or T, in any case. K to T are powers of 1024 and may be
 * followed by "i", "B" or "iB". A whole number without a unit counts in `bare_unit` bytes. A size
 * beyond 64 bits is UINT64_MAX. 0 or VXC_EINVAL. */
[[nodiscard]] int vxc_size_read(const char *text, uint64_t bare_unit, uint64_t *bytes);

enum { VXC_SIZE_TEXT_SIZE = 32 }; /* bytes with NUL; fits any size */

/* "512 bytes" or "1.5 MB", in powers of 1000. Returns `text`. */
const char *vxc_size_text(uint64_t bytes, char text[VXC_SIZE_TEXT_SIZE]);

#endif
