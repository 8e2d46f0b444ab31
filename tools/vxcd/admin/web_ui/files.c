/* The static files of the web UI, from page/. Out of memory leaves a response empty. */
#include "web_ui.h"

void web_ui_write_html(struct vxc_buffer *out)
{
    static const unsigned char bytes[] = {
#embed "../page/index.html"
    };

    (void)vxc_buffer_append(out, bytes, sizeof bytes);
}

void web_ui_write_style(struct vxc_buffer *out)
{
    static const unsigned char bytes[] = {
#embed "../page/page.css" suffix(, )
#embed "../page/lists.css" suffix(, )
#embed "../page/phone.css"
    };

    (void)vxc_buffer_append(out, bytes, sizeof bytes);
}

void web_ui_write_script(struct vxc_buffer *out)
{
    static const unsigned char bytes[] = {
#embed "../page/text.js" suffix(, )
#embed "../page/figures.js" suffix(, )
#embed "../page/members.js" suffix(, )
#embed "../page/sites.js" suffix(, )
#embed "../page/verdict.js" suffix(, )
#embed "../page/views.js" suffix(, )
#embed "../page/applications.js" suffix(, )
#embed "../page/locks.js" suffix(, )
#embed "../page/clients.js" suffix(, )
#embed "../page/data.js" suffix(, )
#embed "../page/page.js"
    };

    (void)vxc_buffer_append(out, bytes, sizeof bytes);
}
