/* Stubs for the parts of vxcd that the portable node lacks. process_setup.c rejects the options
 * that need them, so only the functions that every node calls are reachable.
 */
#include "base/check.h"
#include "base/system/account.h"
#include "base/system/lookup.h"
#include "net/conn_internal.h"
#include "net/dial.h"
#include "node/backup/backup.h"
#include "storage/log/log_io.h"
#include "storage/snapshot/chown.h"
#include "storage/snapshot/destination.h"
#include "storage/snapshot/unnamed.h"
#include "storage/state/verify.h"
#include "tls/stream.h"
#include "tools/vxcd/admin/admin.h"
#include "tools/vxcd/admin/listen.h"
#include "tools/vxcd/admin/web_ui/web_ui.h"
#include "tools/vxcd/notify.h"

#define UNREACHABLE(...)                                                                           \
    __VA_ARGS__                                                                                    \
    {                                                                                              \
        vxc_fatal("the portable node lacks %s()", __func__);                                       \
    }
#define NO_EFFECT(...)                                                                             \
    __VA_ARGS__                                                                                    \
    {                                                                                              \
    }

/* ---- fork and io_uring ---- */

/* Verifies in this process: WebAssembly checks every memory access, so a corrupt file can at worst
 * stop the node. */
int vxc_verify_file_in_child(int fd, const char *path, const struct vxc_verify_cancel *cancel,
                             struct vxc_verify_report *report, struct vxc_error *err)
{
    return vxc_verify_file(fd, path, report, err);
}

int vxc_log_io_uring_create(struct vxc_log_device **device)
{
    return VXC_EUNSUPPORTED;
}

/* ---- accounts ---- */

enum vxc_account_check vxc_account_choose_check(int listening_fd)
{
    return VXC_ACCOUNT_CHECK_IMPOSSIBLE;
}

enum vxc_account vxc_account_of_peer(enum vxc_account_check check, int fd, bool is_dialed)
{
    return check == VXC_ACCOUNT_CHECK_OFF ? VXC_ACCOUNT_TRUSTED : VXC_ACCOUNT_UNKNOWN;
}

/* ---- peers ---- */

int vxc_listener_dial(struct vxc_listener *listener, const char *address, uint32_t ack_timeout_ms,
                      const struct vxc_conn_hooks *hooks, struct vxc_conn **conn,
                      struct vxc_error *err)
{
    return vxc_error_set(err, VXC_EUNSUPPORTED, "the portable node does not support peers");
}

NO_EFFECT(void vxc_dial_free(struct vxc_conn *conn))
UNREACHABLE(void vxc_dial_report_established(struct vxc_conn *conn))
UNREACHABLE(bool vxc_dial_stop(struct vxc_conn *conn))
UNREACHABLE(void vxc_conn_set_ack_timeout(const struct vxc_conn *conn, uint32_t ms))
UNREACHABLE(int vxc_lookup_begin(struct vxc_lookup *l, const char *host, struct vxc_error *err))
UNREACHABLE(bool vxc_lookup_is_done(const struct vxc_lookup *l))
UNREACHABLE(int vxc_lookup_end(struct vxc_lookup *l, struct vxc_addresses *found,
                               struct vxc_error *err))
UNREACHABLE(socklen_t vxc_address_set_port(union vxc_address *address, const char *port))
UNREACHABLE(void vxc_conn_dialed_address(const struct vxc_conn *c, char text[VXC_DIALED_TEXT_MAX]))
UNREACHABLE(uint8_t *SHA256(const uint8_t *bytes, size_t size, uint8_t *out))
UNREACHABLE(uint8_t *HMAC(const void *type, const void *key, int key_size, const uint8_t *bytes,
                          size_t size, uint8_t *out, unsigned *out_size))
UNREACHABLE(uid_t geteuid(void))

/* ---- TLS ---- */

NO_EFFECT(void vxc_tls_context_free(struct vxc_tls_context *c))
NO_EFFECT(void vxc_tls_stream_free(struct vxc_tls_stream *s))
UNREACHABLE(int vxc_tls_context_create(const char *directory, enum vxc_tls_side side,
                                       struct vxc_tls_context **c, struct vxc_error *err))
UNREACHABLE(int vxc_tls_context_create_dialer(const struct vxc_tls_context *server,
                                              struct vxc_tls_context **c, struct vxc_error *err))
UNREACHABLE(int vxc_tls_context_reload(struct vxc_tls_context *c, struct vxc_tls_context **next,
                                       struct vxc_error *err))
UNREACHABLE(int vxc_tls_context_check_own_certificate(const struct vxc_tls_context *c,
                                                      struct vxc_error *err))
UNREACHABLE(const struct vxc_tls_expiry *vxc_tls_context_expiry(const struct vxc_tls_context *c))
UNREACHABLE(int64_t vxc_tls_context_expiry_unix_s(const struct vxc_tls_context *c))
UNREACHABLE(bool vxc_tls_context_reload_is_due(const struct vxc_tls_context *c))
UNREACHABLE(int vxc_tls_stream_create(const struct vxc_tls_context *c, const char *name,
                                      struct vxc_tls_stream **s, struct vxc_error *err))
UNREACHABLE(int vxc_tls_handshake(struct vxc_tls_stream *s, struct vxc_slice *in,
                                  struct vxc_buffer *out, struct vxc_error *err))
UNREACHABLE(int vxc_tls_decrypt(struct vxc_tls_stream *s, struct vxc_slice *in, void *out,
                                size_t capacity, size_t *size, struct vxc_error *err))
UNREACHABLE(int vxc_tls_encrypt(struct vxc_tls_stream *s, struct vxc_slice in,
                                struct vxc_buffer *out, struct vxc_error *err))
UNREACHABLE(bool vxc_tls_stream_release_buffers(struct vxc_tls_stream *s))
UNREACHABLE(bool vxc_tls_stream_has_peer_certificate(const struct vxc_tls_stream *s))
UNREACHABLE(const char *vxc_tls_stream_certificate_error(const struct vxc_tls_stream *s))
UNREACHABLE(const char *vxc_tls_stream_node_certificate_error(const struct vxc_tls_stream *s))
UNREACHABLE(void vxc_tls_stream_peer_names(const struct vxc_tls_stream *s, char *text, size_t size))
UNREACHABLE(bool vxc_tls_stream_fingerprint(const struct vxc_tls_stream *s,
                                            char text[VXC_TLS_FINGERPRINT_TEXT_SIZE]))
UNREACHABLE(bool vxc_tls_stream_key_fingerprint(const struct vxc_tls_stream *s,
                                                char text[VXC_TLS_FINGERPRINT_TEXT_SIZE]))
UNREACHABLE(bool vxc_tls_stream_channel_binding(const struct vxc_tls_stream *s,
                                                uint8_t binding[VXC_TLS_BINDING_SIZE]))

/* ---- snapshot files outside the data directory, and snapshots from peers ---- */

UNREACHABLE(int vxc_destination_resolve(const char *path, struct vxc_destination *destination,
                                        struct vxc_error *err))
UNREACHABLE(int vxc_chown_files_to_directory_owner(const char *path, struct vxc_error *err))
UNREACHABLE(const char *vxc_temporary_directory(void))
UNREACHABLE(int vxc_unnamed_file_open(const char *directory))
UNREACHABLE(int vxc_unnamed_file_open_in_tmpdir(void))
UNREACHABLE(int vxc_unnamed_file_link(int fd, int directory, const char *path))

/* ---- scheduled backups ---- */

int vxc_backups_start(struct vxc_node *node, struct vxc_error *err)
{
    return 0;
}

void vxc_node_backup_status(const struct vxc_node *node, struct vxc_backup_status *status)
{
    *status = (struct vxc_backup_status){0};
}

NO_EFFECT(void vxc_backups_on_turn(struct vxc_backups *backups))
NO_EFFECT(void vxc_backups_cancel(struct vxc_backups *backups))
NO_EFFECT(void vxc_backups_free(struct vxc_backups *backups))

/* ---- the admin port and systemd ---- */

UNREACHABLE(int admin_start(struct vxc_node *node, const struct vxc_config *config,
                            struct admin **admin, struct vxc_error *err))
UNREACHABLE(bool listen_is_local(const char *address))
NO_EFFECT(void admin_stop(struct admin *admin))
NO_EFFECT(void web_ui_init(const char *tls))
NO_EFFECT(void web_ui_deinit(void))
NO_EFFECT(void notify_stop(struct notify *notify))
NO_EFFECT(void notify_reload(void))
NO_EFFECT(void notify_extend_timeout(unsigned ms))
NO_EFFECT(void notify_started(struct notify *notify))
NO_EFFECT(void notify_failure(int errnum, const char *text))

struct notify *notify_start(struct vxc_node *node)
{
    return NULL;
}
