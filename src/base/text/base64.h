/* Base64 with padding (RFC 4648, section 4). */
#ifndef VXC_BASE_TEXT_BASE64_H
#define VXC_BASE_TEXT_BASE64_H

#include "base/bytes.h"

/* Appends the encoded bytes. 0 or VXC_ENOMEM. */
[[nodiscard]] int vxc_base64_encode(struct vxc_buffer *out, struct vxc_slice bytes);

/* Appends the decoded bytes. 0, VXC_EINVAL or VXC_ENOMEM. */
[[nodiscard]] int vxc_base64_decode(struct vxc_slice text, struct vxc_buffer *out);

/* Replaces each random byte with a digit of the URL-safe alphabet (section 5). */
void vxc_base64_spell_random(char *bytes, size_t size);

#endif
