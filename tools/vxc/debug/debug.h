/* vxc debug: collects the diagnostics for a bug report into one archive, without private data.
 *
 * Keys, values, secrets and the names of maps, locks and users are excluded by allowlists: options,
 * log fields and file names appear only if they are known to be harmless, and "(left out)" replaces
 * the rest.
 */
#ifndef VXC_TOOLS_DEBUG_DEBUG_H
#define VXC_TOOLS_DEBUG_DEBUG_H

#include "tools/vxc/debug/redact.h"
#include "tools/vxc/doctor/doctor.h"

/* ---- the compressed tar archive (archive.c) ---- */

struct vxc_archive;

/* Takes ownership of `fd`. All files are stored under `directory`. Returns NULL if out of
 * memory. */
struct vxc_archive *vxc_archive_begin(int fd, const char *directory);
void vxc_archive_add(struct vxc_archive *archive, const char *name, struct vxc_slice bytes);
/* Finishes and frees the archive. Returns 0, or the errno of the first failed write. */
[[nodiscard]] int vxc_archive_end(struct vxc_archive *archive);

/* ---- collectors; each runs in a subprocess, and `data` is a struct vxc_doctor ---- */

void vxc_debug_write_options(void *data, FILE *out); /* options.c */
void vxc_debug_write_log(void *data, FILE *out);     /* log.c */
void vxc_debug_write_files(void *data, FILE *out);   /* files.c */
void vxc_debug_write_state(void *data, FILE *out);
void vxc_debug_write_process(void *data, FILE *out); /* machine.c */
void vxc_debug_write_machine(void *data, FILE *out);

#endif
