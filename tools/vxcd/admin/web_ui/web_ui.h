/* The web UI: three files that are part of the program (page/), and the JSON that they request.
 * The portable node includes this header, and has no jansson. */
#ifndef VXC_TOOLS_VXCD_ADMIN_WEB_UI_WEB_UI_H
#define VXC_TOOLS_VXCD_ADMIN_WEB_UI_WEB_UI_H

#include "base/bytes.h"
#include "vxc/client.h"
#include "vxc/node.h"

/* Content-Security-Policy: the browser may load only the web UI's files and contact only this
 * origin. */
#define WEB_UI_CONTENT_SECURITY_POLICY                                                             \
    "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; img-src data:; " \
    "base-uri 'none'; form-action 'none'; frame-ancestors 'none'"

struct web_ui_viewer {
    const char *token; /* "" = none */
    bool may_read_data;
};

/* The query arguments of /v1/view. data is NULL for an absent argument. */
struct web_ui_arguments {
    struct vxc_bytes what, namespace_name, type, name, key, prefix, cursor;
};

/* Call once per process, before and after all use of the web UI. `tls` is the directory of the
 * certificate for polling other members; "" = plaintext. */
void web_ui_init(const char *tls);
void web_ui_deinit(void);

void web_ui_write_html(struct vxc_buffer *out);
void web_ui_write_style(struct vxc_buffer *out);
void web_ui_write_script(struct vxc_buffer *out);

/* Appends the JSON that the web UI polls. `text`: the node's current status. From one thread at a
 * time. False: out of memory. */
bool web_ui_write_overview(struct vxc_node *node, struct vxc_slice text,
                           const struct web_ui_viewer *viewer, struct vxc_buffer *out);

/* Appends one page of the list that arguments->what selects, as {"rows": […], "next": CURSOR}.
 * VXC_EINVAL: invalid arguments; VXC_ENOTFOUND: no such namespace or key; any other error: the node
 * could not respond. */
[[nodiscard]] int web_ui_write_requested_list(struct vxc_node *node,
                                              const struct web_ui_arguments *arguments,
                                              struct vxc_buffer *out, struct vxc_error *err);

#endif
