/* Builds shell-quoted command lines that a user can copy and run. */
#ifndef VXC_TOOLS_VXC_TEXT_CMDLINE_H
#define VXC_TOOLS_VXC_TEXT_CMDLINE_H

#include "base/bytes.h"

#include <stdint.h>

/* Appends a word, quoted for a shell if necessary. Returns 0 or VXC_ENOMEM, like all functions
 * here. */
[[nodiscard]] int vxc_cmdline_put_word(struct vxc_buffer *out, const char *word);

/* Appends " --name value"; either may be NULL. */
[[nodiscard]] int vxc_cmdline_put_option(struct vxc_buffer *out, const char *name,
                                         const char *value);

struct vxc_cli;
/* Appends the running vxc command with all its options, and a NUL. Unless NULL, `input` replaces
 * the last argument, or becomes the only one. */
[[nodiscard]] int vxc_cmdline_put_current_command(struct vxc_buffer *out, const struct vxc_cli *cli,
                                                  const char *input);

/* Appends the NUL-terminated `vxcd …` command for node `id` of the initial cluster `list` (NULL = a
 * single node). If members must authenticate each other, it names the secret file
 * VERTX_CLUSTER_SECRET_FILE or "secret"; *secret_is_new is set if the latter does not exist yet. */
[[nodiscard]] int vxc_cmdline_put_vxcd_start(struct vxc_buffer *out, const char *data, uint64_t id,
                                             const char *list, bool require_auth,
                                             bool *secret_is_new);

#endif
