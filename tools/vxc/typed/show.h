/* Decoded keys and values as table cells and as JSON, and the reverse for the lines of an import.
 *
 * In JSON, a field NAME becomes
 *
 *   "NAME":17,"NAME_type":"Long"                            if that can be encoded again, else
 *   "NAME64":"…","NAME_type":"web session","NAME_display":…   with the stored bytes */
#ifndef VXC_TOOLS_TYPED_SHOW_H
#define VXC_TOOLS_TYPED_SHOW_H

#include "tools/vxc/typed/typed.h"

/* Appends the readable text of stored bytes. Bytes that are not valid are appended as they are. */
void vxc_show_text(struct vxc_buffer *out, struct vxc_slice stored);
/* Appends a key as the user must type it: escaped, or as "--key64 …" for a binary type. */
void vxc_show_key(struct vxc_buffer *out, struct vxc_slice stored, const char *option);
/* The type of stored bytes; "" for bytes without a tag. Returns `name`. */
const char *vxc_show_type(struct vxc_slice stored, char name[VXC_VALUE_TYPE_SIZE]);

/* Appends the JSON members for stored bytes, without a comma before or after them. */
void vxc_show_members(struct vxc_buffer *out, const char *name, struct vxc_slice stored);
/* Whether the bytes are an object that only "NAME_display" makes readable. */
bool vxc_show_is_object(struct vxc_slice stored);

/* Appends a row of a dump, in which each such key or value is replaced by its type and display. */
void vxc_show_dump_row(struct vxc_buffer *out, struct vxc_slice row);

/* Outputs the next column, decoded in any format. */
void vxc_show_column(struct vxc_out *out, struct vxc_slice stored);

/* Converts a line of an import with --type to a plain one (text/entry_line.h) in *out. The types
 * come from the line, else from --type, else from typed->sample, else from the JSON syntax. Text
 * that is not a JSON object is copied. False, with typed->problem, if a field has no such type. */
bool vxc_show_encode_line(struct vxc_typed *typed, bool is_map, struct vxc_slice line,
                          struct vxc_buffer *out);

#endif
