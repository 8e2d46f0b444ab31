/* vxcd: runs one durable node in the foreground. */
#include "admin/admin.h"
#include "admin/listen.h"
#include "notify.h"
#include "owner_lock.h"
#include "process_setup.h"
#include "reload.h"
#include "shutdown.h"
#include "signals.h"
#include "tools/vxcd/admin/web_ui/web_ui.h"

#include "base/error.h"
#include "base/limits.h"
#include "base/log/async_output.h"
#include "base/log/logger.h"
#include "base/system/descriptor.h"
#include "node/config/config.h"
#include "node/data/identity.h"
#include "node/diagnosis/status.h"
#include "vxc/node.h"

#include <errno.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <sys/prctl.h>
#include <unistd.h>

/* Exit statuses that operators and scripts rely on (docs/reference/events.md). */
enum { EXIT_CONFIGURATION = 2, EXIT_REFUSED = 5, EXIT_CORRUPTION = 6 };

[[nodiscard]] static int exit_status(int code)
{
    switch (code) {
    case VXC_EINVAL:
    case VXC_EADDRINUSE:
    case VXC_EADDRESS:
        return EXIT_CONFIGURATION;
    case VXC_ELOCKED:
    case VXC_EREADONLY:
    case VXC_ENOSPC:
        return EXIT_REFUSED;
    case VXC_ECORRUPT:
    case VXC_EFOREIGN:
    case VXC_EVERSION:
    case VXC_ECRC:
        return EXIT_CORRUPTION;
    default:
        return 1;
    }
}

/* Prints one line without blocking. */
static void print_line(int stream, const char *format, ...) __attribute__((format(printf, 2, 3)));
static void print_line(int stream, const char *format, ...)
{
    char line[VXC_ASYNC_OUTPUT_SIZE_MAX];
    va_list args;
    int size;

    va_start(args, format);
    size = vsnprintf(line, sizeof line - 1, format, args);
    va_end(args);
    if (size >= 0) {
        const size_t used = (size_t)size < sizeof line - 2 ? (size_t)size : sizeof line - 2;
        vxc_async_output_sanitize(line);
        line[used] = '\n';
        vxc_async_output_write(stream, line, used + 1, NULL);
    }
}

[[nodiscard]] static int fail(int code, const char *text)
{
    const int status = exit_status(code);
    struct vxc_logger logger;

    if (vxc_logger_is_json()) {
        vxc_logger_init(&logger, VXC_LOG_ERROR);
        vxc_logger_event(&logger, VXC_LOGGED_ENDED, "status=%d code=%s reason=\"%s\"", status,
                         vxc_error_name(code), text);
    } else {
        print_line(STDERR_FILENO, "%svxcd: %s", vxc_logger_journal_priority_prefix(VXC_LOG_ERROR),
                   text);
    }
    notify_failure(status == EXIT_CONFIGURATION ? EINVAL : ECANCELED, text);
    return status;
}

static const char *const start_kinds[] = {
    [VXC_NODE_NEW] = "new",
    [VXC_NODE_CLEAN] = "stopped cleanly",
    [VXC_NODE_RECOVERED] = "recovered after an unclean stop",
};

/* The startup banner as one event, for JSON logs. */
static void log_ready(struct vxc_node *node, const struct vxc_config *config)
{
    const char *host = config->host;
    struct vxc_node_stats stats;
    struct vxc_logger logger;

    (void)vxc_node_stats(node, &stats, sizeof stats); /* fails only before the node starts */
    vxc_logger_init(&logger, VXC_LOG_INFO);
    logger.node_id = stats.node_id;
    vxc_logger_event(&logger, VXC_LOGGED_READY,
                     "version=%s data=\"%s\" beginning=\"%s\" entries=%" PRIu64
                     " role=%s members=%" PRIu64 " address=%s admin=%s plaintext_on=%s "
                     "ready_ms=%" PRIu64,
                     vxc_version(), config->data, start_kinds[stats.beginning],
                     stats.recovered_index, stats.role, stats.members, vxc_node_address(node),
                     config->admin[0] != '\0' ? config->admin : "-",
                     vxc_config_is_plaintext(config) ? host : "-", stats.ready_ms);
}

/* Prints the startup banner, whose last line reports readiness. */
static void print_banner(struct vxc_node *node, const struct vxc_config *config)
{
    enum {
        FLUSH_TIMEOUT_MS = 100
    }; /* how long to wait for a flush, to keep stdout and stderr in order */
    struct vxc_node_stats stats;

    if (vxc_logger_is_json()) {
        log_ready(node, config);
        return;
    }
    (void)vxc_node_stats(node, &stats, sizeof stats); /* fails only before the node starts */
    (void)vxc_async_output_flush(STDERR_FILENO, FLUSH_TIMEOUT_MS);
    print_line(STDOUT_FILENO, "vxcd %s  node %" PRIu64 "  data %s (%s)", vxc_version(),
               stats.node_id, config->data, start_kinds[stats.beginning]);
    const char *role = vxc_role_for_display(stats.role, isatty(STDOUT_FILENO) == 1);
    if (stats.beginning == VXC_NODE_NEW) {
        print_line(STDOUT_FILENO, "state: empty, role %s", role);
    } else {
        print_line(STDOUT_FILENO, "state: %" PRIu64 " entries recovered%s, role %s",
                   stats.recovered_index, stats.verified_rows > 0 ? ", every row verified" : "",
                   role);
    }
    if (stats.members != 1) {
        print_line(STDOUT_FILENO, "cluster: %s%" PRIu64 " members",
                   stats.members == 0 ? "joining, " : "", stats.members);
    }
    if (vxc_config_is_plaintext(config)) {
        print_line(STDOUT_FILENO,
                   "warning: plaintext on %s: anyone on that network can read and change all data",
                   config->host);
    }
    if (config->admin[0] != '\0') {
        print_line(STDOUT_FILENO, "web UI: http%s://%s/", listen_is_local(config->admin) ? "" : "s",
                   config->admin);
    }
    print_line(STDOUT_FILENO, "listening on %s, ready in %" PRIu64 " ms", vxc_node_address(node),
               stats.ready_ms);
    (void)vxc_async_output_flush(STDOUT_FILENO, FLUSH_TIMEOUT_MS);
}

/* Called when the admin port is in use. If another process also locks the data directory, reports
 * that error instead. */
[[nodiscard]] static int explain_port_in_use(const struct vxc_config *config, struct vxc_error *err)
{
    struct vxc_identity identity;
    struct vxc_error why;

    if (access(config->data, F_OK) != 0) {
        return err->code;
    }
    if (vxc_identity_lock(config->data, &identity, &why) == VXC_ELOCKED) {
        *err = why;
    }
    vxc_identity_close(&identity, false);
    return err->code;
}

/* The admin port opens first, so that probes are answered during the start. If its address cannot
 * be bound yet, it opens afterwards. */
[[nodiscard]] static int start(struct vxc_node *node, const struct vxc_config *config,
                               struct admin **admin, struct vxc_error *err)
{
    const int admin_rv = config->admin[0] != '\0' ? admin_start(node, config, admin, err) : 0;
    int rv;

    if (admin_rv != 0 && admin_rv != VXC_EADDRESS) {
        return admin_rv == VXC_EADDRINUSE ? explain_port_in_use(config, err) : admin_rv;
    }
    rv = vxc_node_start(node, err);
    return rv == 0 && admin_rv != 0 ? admin_start(node, config, admin, err) : rv;
}

[[nodiscard]] static int run(const struct vxc_config *config, struct vxc_error *err)
{
    struct vxc_node *node = NULL;
    struct notify *notify = NULL;
    struct admin *admin = NULL;
    int rv = vxc_node_create_from_config(config, &node, err);

    web_ui_init(config->tls);
    if (rv == 0) {
        signals_set_reload_target(node);
        notify = notify_start(node);
        rv = start(node, config, &admin, err);
    }
    if (rv == 0) {
        signals_set_stop_target(node);
        print_banner(node, config);
        notify_started(notify);
        (void)vxc_node_run(node); /* cannot fail: started, and not run elsewhere */
        rv = vxc_node_ended(node, err);
    }
    signals_set_stop_target(NULL);
    notify_stop(notify);
    admin_stop(admin);
    shutdown_count_activity_as_progress();
    vxc_node_free(node);
    web_ui_deinit();
    return rv;
}

/* Process setup that must precede everything else. */
[[nodiscard]] static int early_setup(char **argv)
{
    const bool reexecuted = was_reexecuted();

    vxc_descriptors_reserve_standard();
    signals_block();
    if (!reexecuted) {
        enable_huge_pages(argv);
    }
    (void)prctl(PR_SET_NAME, "vxcd"); /* a re-exec takes the name from its path */
    return signals_start_thread();
}

int main(int argc, char **argv)
{
    static struct vxc_config config;
    struct vxc_error err = {0};
    int rv = early_setup(argv);

    vxc_logger_set_format(VXC_LOGGER_FORMAT_TEXT); /* until the options are loaded */
    if (rv != 0) {
        return fail(rv, "cannot start the signal handling thread");
    }
    rv = load_options(argc, argv, &config, &err);
    if (rv != 0) {
        return fail(rv, err.text);
    }
    if (config.help) {
        vxc_config_help(stdout);
        return 0;
    }
    if (config.version) {
        printf("vxcd %s\n", vxc_version());
        return 0;
    }
    reload_init(argc, argv, &config);
    signals_configure(&config);
    rv = prepare_process(&config, &err);
    rv = rv != 0 ? rv : owner_lock_start_monitor(&config, &err);
    rv = rv != 0 ? rv : run(&config, &err);
    return rv == 0 ? 0 : fail(rv, err.text);
}
