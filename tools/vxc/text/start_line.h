/* Commands that can be copied into a shell as they are. */
#ifndef VXC_TOOLS_TEXT_START_LINE_H
#define VXC_TOOLS_TEXT_START_LINE_H

#include "base/bytes.h"

#include <stdbool.h>
#include <stdint.h>

/* Appends a word as a shell reads it: in quotes where it needs them. VXC_ENOMEM. */
int vxc_start_put_word(struct vxc_buffer *out, const char *word);

/* Appends " --name value"; either may be NULL. VXC_ENOMEM. */
int vxc_start_put_option(struct vxc_buffer *out, const char *name, const char *value);

struct vxc_cli;
/* Appends the running command with all of its options, and a NUL. `input` replaces its last
 * argument, or is its only one; NULL = neither. VXC_ENOMEM. */
int vxc_start_put_own_command(struct vxc_buffer *out, const struct vxc_cli *cli, const char *input);

/* Appends `vxcd …` for the node `id` of an initial cluster (NULL: alone), with a NUL behind it. If
 * members must authenticate each other, it names a secret file: VERTX_CLUSTER_SECRET_FILE, or
 * "secret"; *secret_is_new when there is no such file yet. VXC_ENOMEM. */
int vxc_start_line(struct vxc_buffer *out, const char *data, uint64_t id, const char *list,
                   bool require_auth, bool *secret_is_new);

#endif
