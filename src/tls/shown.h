/* Certificates that somebody has shown over another library than ours: vxcd's HTTP side. They are
 * judged as those of any client. */
#ifndef VXC_TLS_SHOWN_H
#define VXC_TLS_SHOWN_H

#include "base/bytes.h"
#include "tls/context.h"

#include <stddef.h>

struct vxc_tls_shown {
    char names[2048];                           /* DNS and URI, with blanks between */
    char fingerprint[VXC_TLS_FINGERPRINT_TEXT]; /* SHA-256, in hex */
    char key[VXC_TLS_FINGERPRINT_TEXT];         /* the same of its public key */
    char problem[512];                          /* why it does not count, "" = it does */
};

/* `chain`: the certificate and those between it and its authority, as DER. At least one. */
void vxc_tls_look_at(const struct vxc_tls_context *context, const struct vxc_slice *chain,
                     size_t count, struct vxc_tls_shown *shown);

#endif
