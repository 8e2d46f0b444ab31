/* The web UI's data browser: namespaces, their objects, keys and values. `type` is "map", "set",
 * "multimap" or "counter". Only web_ui_read_value() returns values. */
#ifndef VXC_TOOLS_VXCD_ADMIN_WEB_UI_DATA_H
#define VXC_TOOLS_VXCD_ADMIN_WEB_UI_DATA_H

#include "query.h"

/* Sizes of namespaces. A namespace can have several rows, which add up. */
[[nodiscard]] int web_ui_list_namespaces(struct web_ui_query *query,
                                         const struct web_ui_arguments *arguments);
/* Objects of all types with their sizes. Arguments: namespace, prefix. */
[[nodiscard]] int web_ui_list_objects(struct web_ui_query *query,
                                      const struct web_ui_arguments *arguments);
/* The keys that start with the prefix, with or without a type tag, and for a map their expiry time
 * and the size of their value. Arguments: namespace, type, name, prefix. */
[[nodiscard]] int web_ui_list_keys(struct web_ui_query *query,
                                   const struct web_ui_arguments *arguments);
/* The value of a map entry or counter, or the first values of a multimap's key, as text. Arguments:
 * namespace, type, name, key. */
[[nodiscard]] int web_ui_read_value(struct web_ui_query *query,
                                    const struct web_ui_arguments *arguments);

#endif
