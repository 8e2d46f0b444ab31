/* The page for people: three files that are part of the program (page/), and what they ask for once
 * a second. */
#ifndef VXC_TOOLS_VXCD_PAGE_H
#define VXC_TOOLS_VXCD_PAGE_H

#include "base/bytes.h"
#include "vxc/node.h"

/* A browser loads the page's own files and asks this address, and does nothing else for it. */
#define PAGE_POLICY                                                                                \
    "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; img-src data:; " \
    "base-uri 'none'; form-action 'none'; frame-ancestors 'none'"

/* `tls`: the folder with the certificate of the node, by which it asks the other members; "" =
 * clear text. Once in a process, around all use of the page. */
void page_begin(const char *tls);
void page_end(void);

void page_write(struct vxc_buffer *out);
void page_write_style(struct vxc_buffer *out);
void page_write_script(struct vxc_buffer *out);

/* Appends what the page shows as JSON. `text`: the node's current status. `token`: of the
 * viewer, "" = none. From one thread at a time. False: out of memory. */
bool page_write_data(struct vxc_node *node, struct vxc_slice text, const char *token,
                     struct vxc_buffer *out);

#endif
