/* A shortcut for the lines of an import, on which jansson's lexer would spend most of the time. It
 * handles only what such lines usually are, and reports no errors, so jansson still defines the
 * syntax and the messages. */
#ifndef VXC_TOOLS_TEXT_FLAT_JSON_H
#define VXC_TOOLS_TEXT_FLAT_JSON_H

#include "base/bytes.h"

#include <jansson.h>

/* Parses an object of a few strings and integers, with the result of json_loadb() under
 * JSON_ALLOW_NUL and JSON_REJECT_DUPLICATES. NULL for any other text, valid or not. */
json_t *vxc_flat_json_parse(struct vxc_slice text);

#endif
