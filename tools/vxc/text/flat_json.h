/* A fast path for parsing import lines, where jansson's lexer would dominate the run time. It
 * handles only typical lines and reports no errors, so jansson still defines the syntax and the
 * messages.
 */
#ifndef VXC_TOOLS_TEXT_FLAT_JSON_H
#define VXC_TOOLS_TEXT_FLAT_JSON_H

#include "base/bytes.h"

#include <jansson.h>

/* Parses an object of a few strings and integers, like json_loadb() with JSON_ALLOW_NUL and
 * JSON_REJECT_DUPLICATES. Returns NULL for any other text, valid or not. */
json_t *vxc_flat_json_parse(struct vxc_slice text);

#endif
