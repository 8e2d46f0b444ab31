/* A file of settings, as people write and save it: one "name = value" or "name: value" a line.
 *
 *     [node]                         # sections are for the reader's eyes
 *       port = 7400                  ; lines may be indented, comments may follow a blank
 *     data = "/srv/node #1"          # in quotes every character counts
 *
 * UTF-8 and UTF-16 with or without a byte order mark, any kind of line end, lines of any length.
 */
#ifndef VXC_BASE_TEXT_SETTINGS_H
#define VXC_BASE_TEXT_SETTINGS_H

#include "base/bytes.h"
#include "base/error.h"

/* A setting in line `line`, counted from 1. Another result than 0 ends the reading with it. */
typedef int (*vxc_settings_cb)(void *data, unsigned line, const char *name, const char *value,
                               struct vxc_error *err);

/* Reads the file and calls back for each setting in it. The names and values are in `text`, which
 * the caller frees when nobody needs them any more. VXC_EINVAL: no file, no text, or a line that is
 * none of these; the text of the error names file and line. VXC_ENOMEM. */
int vxc_settings_read(const char *path, struct vxc_buffer *text, vxc_settings_cb cb, void *data,
                      struct vxc_error *err);

/* The same for who wants to hear all that is wrong: a line that is none of these is told by the
 * callback, without a name and with the reason as its value, and reading goes on. */
int vxc_settings_read_all(const char *path, struct vxc_buffer *text, vxc_settings_cb cb, void *data,
                          struct vxc_error *err);

#endif
