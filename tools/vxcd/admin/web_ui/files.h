/* The start and end of each web UI file that is embedded in the program. */
#ifndef VXC_TOOLS_VXCD_ADMIN_WEB_UI_FILES_H
#define VXC_TOOLS_VXCD_ADMIN_WEB_UI_FILES_H

extern const char page_html_begin[], page_html_end[];
extern const char page_css_begin[], page_css_end[];
extern const char page_js_begin[], page_js_end[];

#endif
