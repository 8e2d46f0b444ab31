/* vxc debug: what a bug report needs, in one archive, and nothing that its sender has to hide.
 *
 * Keys, values, names of maps, locks and users, and secrets are left out by what is let in, not by
 * what is taken out: options, fields of the log and names of files are shown where they are known
 * to be harmless, and "(left out)" stands for the rest.
 */
#ifndef VXC_TOOLS_DEBUG_DEBUG_H
#define VXC_TOOLS_DEBUG_DEBUG_H

#include "tools/vxc/debug/redact.h"
#include "tools/vxc/doctor/doctor.h"

/* ---- the archive (archive.c): a tar of small files, compressed ---- */

struct vxc_archive;

/* For the open descriptor, which is taken; NULL = no memory. All files lie in `folder`. */
struct vxc_archive *vxc_archive_begin(int fd, const char *folder);
void vxc_archive_add(struct vxc_archive *archive, const char *name, struct vxc_slice bytes);
/* Ends and frees it: 0, or the errno of the first write that failed. */
int vxc_archive_end(struct vxc_archive *archive);

/* ---- what is in it; each is called in a process of its own, with a struct vxc_doctor ---- */

void vxc_debug_write_options(void *data, FILE *out); /* options.c */
void vxc_debug_write_log(void *data, FILE *out);     /* log.c */
void vxc_debug_write_files(void *data, FILE *out);   /* files.c */
void vxc_debug_write_state(void *data, FILE *out);
void vxc_debug_write_process(void *data, FILE *out); /* machine.c */
void vxc_debug_write_machine(void *data, FILE *out);

#endif
