/* The audit log: operator requests, clears and destroys (audit.c), and refused requests
 * (denial.c). Its lines are written at every log level.
 *
 *     audit node=1 user=ops address=10.0.0.7:51234 what=user_remove name=shop result=ok ...
 *
 * Parsers rely on the order of the fields, so new ones go at the end. No field holds a token, its
 * hash, a session's secret, a key or a value.
 *
 * A write is logged when its outcome is known. By then the message is gone and the connection may
 * be closed, so the request keeps the other fields in a record. Loop thread only.
 */
#ifndef VXC_GATEWAY_AUDIT_AUDIT_H
#define VXC_GATEWAY_AUDIT_AUDIT_H

#include "base/bytes.h"

#include <stdint.h>

struct vxc_caller;
struct vxc_command;
struct vxc_gateway;
struct vxc_message;
struct vxc_pending_request;
struct vxc_result;

enum {
    /* bytes logged of a name, so that two escaped names and a user fit in a line */
    VXC_AUDIT_NAME_SIZE_MAX = 160,
    VXC_AUDIT_TEXT_SIZE = 4 * VXC_AUDIT_NAME_SIZE_MAX + sizeof "...",
    /* Maximum number of clients whose denials have their own rate limit; authenticated and
     * unauthenticated clients are counted separately. This bounds the lines per second; further
     * clients share one limit. */
    VXC_AUDIT_CLIENTS_MAX = 256,
    /* Separately rate-limited hosts per authenticated user, or claimed names per host. */
    VXC_AUDIT_VARIANTS_MAX = 8,
};

/* ---- writes ---- */

/* Starts an audit record if the message needs admin or operator permission. 0 or VXC_ENOMEM. */
[[nodiscard]] int vxc_audit_request(struct vxc_pending_request *request,
                                    const struct vxc_message *message);
/* Starts an audit record if the command clears or destroys objects. 0 or VXC_ENOMEM. */
[[nodiscard]] int vxc_audit_command(struct vxc_pending_request *request,
                                    const struct vxc_command *command);
/* Logs this member id, which the node has chosen, as the request's object. */
void vxc_audit_set_member(struct vxc_pending_request *request, uint64_t id);
/* Logs and frees the record, if the request has one. */
void vxc_audit_result(struct vxc_pending_request *request, const struct vxc_result *result);
/* Logs and frees the record of a refused or abandoned request. */
void vxc_audit_abandoned_request(struct vxc_pending_request *request);

/* ---- reads ---- */

/* Logs dumps, user lists and snapshots. `snapshot` is an id, or 0. */
void vxc_audit_read(struct vxc_caller *caller, const struct vxc_message *message, uint64_t snapshot,
                    int code);

/* ---- denials: rate-limited to one line per second and client ---- */

/* Logs a denied request or failed hello. `object` is the denied name within a transaction; size 0 =
 * take it from the message. */
void vxc_audit_denied(struct vxc_caller *caller, const struct vxc_message *message,
                      struct vxc_slice object);
/* Audits a hello if its authentication failed. An anonymous one is audited only by the primary,
 * when the connection closes without another hello. */
void vxc_audit_hello(struct vxc_caller *caller, const struct vxc_message *message);
void vxc_audit_disconnect(struct vxc_caller *caller);
/* Logs a refused resume or an exceeded user limit. `session` may be 0. */
void vxc_audit_resume_or_limit_refusal(struct vxc_caller *caller, uint16_t kind, uint64_t session,
                                       int code, const char *cause);
/* Logs the suppressed denials of clients whose last line is a second old. Called in each turn. */
void vxc_audit_turn(struct vxc_gateway *gateway, uint64_t now_ms);
/* Logs all suppressed denials and frees the counters. */
void vxc_audit_flush(struct vxc_gateway *gateway);

/* ---- fields ---- */

/* Writes at most `size_max` bytes of the name as one word that cannot be mistaken for another
 * field. `size_max` is at most VXC_AUDIT_NAME_SIZE_MAX. */
void vxc_audit_escape(struct vxc_slice name, size_t size_max, char text[VXC_AUDIT_TEXT_SIZE]);
/* Writes the request's object, user, member or session, escaped; "-" = none. */
void vxc_audit_format_object(const struct vxc_message *message, char text[VXC_AUDIT_TEXT_SIZE]);
void vxc_audit_format_namespace(const struct vxc_gateway *gateway, uint64_t id,
                                char text[VXC_AUDIT_TEXT_SIZE]);

#endif
