/* Decodes Vert.x keys and values for tables and JSON, and encodes the lines of an import.
 *
 * In JSON, a field NAME becomes
 *
 *   "NAME":17,"NAME_type":"Long"                            if that can be encoded again, else
 *   "NAME64":"…","NAME_type":"web session","NAME_display":…   with the stored bytes
 */
#ifndef VXC_TOOLS_TYPED_SHOW_H
#define VXC_TOOLS_TYPED_SHOW_H

#include "tools/vxc/typed/typed.h"

/* Appends the readable text of stored bytes. Invalid bytes are appended unchanged. */
void vxc_typed_append_text(struct vxc_buffer *out, struct vxc_slice stored);
/* Appends a key as the user must type it: escaped, or as "--key64 …" for a binary type. */
void vxc_typed_append_key(struct vxc_buffer *out, struct vxc_slice stored, const char *option);
/* The type of stored bytes; "" for bytes without a tag. Returns `name`. */
const char *vxc_typed_type_name(struct vxc_slice stored, char name[VXC_VALUE_TYPE_SIZE]);

/* Appends the JSON members for stored bytes, without a comma before or after them. */
void vxc_typed_append_json_fields(struct vxc_buffer *out, const char *name,
                                  struct vxc_slice stored);
/* Whether the bytes are a serialized object, readable only through "NAME_display". */
bool vxc_typed_is_serialized_object(struct vxc_slice stored);

/* Appends a dump row, replacing serialized objects with their type and display fields. */
void vxc_typed_append_dump_row(struct vxc_buffer *out, struct vxc_slice row);

/* Outputs the next column, decoded in any format. */
void vxc_typed_show_column(struct vxc_out *out, struct vxc_slice stored);

/* Converts a line of an import with --type to a plain one (text/entry_line.h) in *out. The types
 * come from the line, else from --type, else from typed->sample, else from the JSON syntax. Text
 * that is not a JSON object is copied. Returns false and sets typed->problem if a field does not
 * fit its type. */
bool vxc_typed_encode_import_line(struct vxc_typed *typed, bool is_map, struct vxc_slice line,
                                  struct vxc_buffer *out);

#endif
