/* The tables that vxc shows on a terminal instead of the server's rows. They name processes rather
 * than ids, and cover all readable namespaces unless one is selected. Scripts never get them.
 *
 * A view visits namespaces one at a time, each over its own connection. For an operator, the
 * session list or the usage selects the namespaces to visit.
 */
#ifndef VXC_TOOLS_VIEW_VIEW_H
#define VXC_TOOLS_VIEW_VIEW_H

#include "tools/inspect/process.h"
#include "tools/vxc/cli.h"
#include "wire/message.h"

/* What a callback returns to end a walk without an error. */
enum { VXC_VIEW_STOP = 1 };

struct vxc_view {
    struct vxc_cli *cli;
    void *data; /* for the callbacks */
    bool is_operator;
    bool spans_namespaces;
    uint64_t rows_max;
    uint64_t now_ms; /* cluster time; set by the views that show ages */

    /* The namespace that is being visited. */
    struct vxc_client *client;
    struct vxc_slice namespace_name;

    /* private */
    struct vxc_error err;
    struct vxc_buffer records;  /* the session records, length-prefixed */
    struct vxc_buffer sessions; /* decoded vxc_msg_session_info, sorted by namespace and node id */
    bool has_all_sessions;
};

/* These return 0, VXC_VIEW_STOP or a VXC_E… code. */
typedef int (*vxc_view_visit_cb)(struct vxc_view *view);
typedef int (*vxc_view_row_cb)(struct vxc_view *view, struct vxc_slice first,
                               struct vxc_slice second);

/* Connects, and sets *is_available if stdout is an interactive table and the user may read the
 * command's namespace. Returns 0, or an exit status after a message. Deinit in any case. */
[[nodiscard]] int vxc_view_init(struct vxc_view *view, struct vxc_cli *cli, bool *is_available);
void vxc_view_deinit(struct vxc_view *view);

/* Visits the command's namespace or, if the view spans namespaces, every readable one that may have
 * objects of this kind (enum vxc_op_object). */
[[nodiscard]] int vxc_view_visit_namespaces(struct vxc_view *view, int kind,
                                            vxc_view_visit_cb visit);

/* Sends a request in the visited namespace. Free the reply in any case. */
[[nodiscard]] int vxc_view_call(struct vxc_view *view, struct vxc_request request,
                                struct vxc_reply *reply);
/* Passes the rows of all pages to on_row, which may send further requests. */
[[nodiscard]] int vxc_view_for_each_row(struct vxc_view *view, struct vxc_request request,
                                        vxc_view_row_cb on_row);

/* Builds a list request limited to --prefix. The server compares only the start of a long prefix,
 * so also check each name with vxc_view_matches_prefix(). */
struct vxc_request vxc_view_list_request(const struct vxc_cli *cli, int operation);
bool vxc_view_matches_prefix(const struct vxc_cli *cli, struct vxc_slice name);

/* Reads the sessions of the visited namespace, for vxc_view_find_node(). */
[[nodiscard]] int vxc_view_load_nodes(struct vxc_view *view);
/* The session of an application node in the visited namespace, or an empty one. Valid during the
 * visit. */
const struct vxc_msg_session_info *vxc_view_find_node(const struct vxc_view *view,
                                                      struct vxc_slice node_id);

/* ---- output ---- */

/* Prints a table of what `visit` finds. The first column is the namespace, which is omitted unless
 * the view spans namespaces. Returns an exit status. */
[[nodiscard]] int vxc_view_show(struct vxc_view *view, int kind, const char *const *columns,
                                vxc_view_visit_cb visit);
/* Begin and end a row. Ending returns VXC_VIEW_STOP once --limit is reached. */
void vxc_view_begin_row(struct vxc_view *view);
[[nodiscard]] int vxc_view_end_row(struct vxc_view *view);
void vxc_view_put_namespace(struct vxc_out *out, struct vxc_slice name);
void vxc_view_put_process(struct vxc_out *out, struct vxc_process process,
                          struct vxc_slice fallback);
/* Appends a process to a comma-separated list. */
void vxc_view_add_process(struct vxc_buffer *list, struct vxc_process process,
                          struct vxc_slice fallback);
/* Turns the result of a walk into an exit status, after a message if it has failed. */
[[nodiscard]] int vxc_view_exit_status(const struct vxc_view *view, int rv);

/* Runs a command as `view` if that is available, and otherwise as `plain`. */
[[nodiscard]] int vxc_view_run(struct vxc_cli *cli, int (*view)(struct vxc_view *view),
                               int (*plain)(struct vxc_cli *cli));

/* ---- the views; each returns an exit status ---- */

[[nodiscard]] int vxc_view_nodes(struct vxc_view *view);
[[nodiscard]] int vxc_view_addresses(struct vxc_view *view);
[[nodiscard]] int vxc_view_consumers(struct vxc_view *view);
[[nodiscard]] int vxc_view_locks(struct vxc_view *view);
[[nodiscard]] int vxc_view_lock(struct vxc_view *view);
[[nodiscard]] int vxc_view_namespaces(struct vxc_view *view);

/* If the command has found nothing, names the namespace that it searched and the others that have
 * such objects. `status` is its exit status, which this never changes. */
void vxc_view_explain_empty_result(struct vxc_cli *cli, int status);
/* After a write has created an object, names the other namespaces that have one of that name. */
void vxc_view_hint_after_create(struct vxc_cli *cli);

#endif
