/* Parses a configuration file with one "name = value" or "name: value" per line.
 *
 *     [node]                         # sections are ignored
 *       port = 7400                  ; lines may be indented, comments may follow a space
 *     data = "/srv/node #1"          # quoted text is literal
 *
 * Accepts UTF-8 and UTF-16 with or without a byte order mark, any line ending and any line length.
 */
#ifndef VXC_BASE_TEXT_SETTINGS_H
#define VXC_BASE_TEXT_SETTINGS_H

#include "base/bytes.h"
#include "base/error.h"

/* Receives one setting; `line` counts from 1. A nonzero result stops the parsing and is
 * returned. */
typedef int (*vxc_settings_cb)(void *data, unsigned line, const char *name, const char *value,
                               struct vxc_error *err);

/* Reads the file and calls `cb` for each setting. Names and values point into `text`, which the
 * caller frees. Errors: VXC_EINVAL (missing file, not text, or a malformed line; the message names
 * the file and line), VXC_ENOMEM. */
[[nodiscard]] int vxc_settings_read(const char *path, struct vxc_buffer *text, vxc_settings_cb cb,
                                    void *data, struct vxc_error *err);

/* Like vxc_settings_read(), but continues after a malformed line, which it passes to `cb` without a
 * name and with the reason as the value. */
[[nodiscard]] int vxc_settings_read_past_errors(const char *path, struct vxc_buffer *text,
                                                vxc_settings_cb cb, void *data,
                                                struct vxc_error *err);

#endif
