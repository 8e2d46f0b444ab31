#include "tools/vxc/top/view.h"

#include "base/error.h"
#include "base/minmax.h"
#include "base/text/size.h"
#include "client/payload/payload.h"
#include "tools/inspect/process.h"
#include "tools/vxc/site/topology.h"
#include "tools/vxc/text/terminal.h"

#include <inttypes.h>
#include <time.h>

enum { NUMBER_SIZE = 32 };

/* ---- number formatting ---- */

static const char *rate_text(bool known, double rate, char text[NUMBER_SIZE])
{
    static const char units[] = " kMG";
    size_t unit = 0;

    while (rate >= 10000 && units[unit + 1] != '\0') {
        rate /= 1000;
        unit++;
    }
    if (!known) {
        (void)snprintf(text, NUMBER_SIZE, "–");
    } else if (unit == 0) {
        (void)snprintf(text, NUMBER_SIZE, "%.0f", rate);
    } else {
        (void)snprintf(text, NUMBER_SIZE, "%.*f%c", rate < 100 ? 1 : 0, rate, units[unit]);
    }
    return text;
}

static const char *us_text(uint64_t us, char text[NUMBER_SIZE])
{
    if (us == 0) {
        (void)snprintf(text, NUMBER_SIZE, "–");
    } else if (us < 1000) {
        (void)snprintf(text, NUMBER_SIZE, "%" PRIu64 "us", us);
    } else if (us < 1000000) {
        (void)snprintf(text, NUMBER_SIZE, "%.*fms", us < 10000 ? 1 : 0, (double)us / 1000);
    } else {
        (void)snprintf(text, NUMBER_SIZE, "%.1fs", (double)us / 1000000);
    }
    return text;
}

/* Formats an age in a single unit: "3d", "4h", "12s". */
static const char *age_text(uint64_t ms, char text[NUMBER_SIZE])
{
    const uint64_t s = ms / 1000;

    if (s < 120) {
        (void)snprintf(text, NUMBER_SIZE, "%" PRIu64 "s", s);
    } else if (s < 7200) {
        (void)snprintf(text, NUMBER_SIZE, "%" PRIu64 "m", s / 60);
    } else if (s < 172800) {
        (void)snprintf(text, NUMBER_SIZE, "%" PRIu64 "h", s / 3600);
    } else {
        (void)snprintf(text, NUMBER_SIZE, "%" PRIu64 "d", s / 86400);
    }
    return text;
}

/* ---- summary line ---- */

static void draw_summary(const struct vxc_top_view *view, struct vxc_top_frame *frame)
{
    const struct vxc_status_poll_row *primary = vxc_top_primary(view->monitor);
    char line[256], clock[16] = "", writes[NUMBER_SIZE];
    const time_t now = time(NULL);
    struct tm tm;

    if (localtime_r(&now, &tm) != NULL) {
        (void)strftime(clock, sizeof clock, "%H:%M:%S", &tm);
    }
    if (primary == NULL) {
        (void)snprintf(line, sizeof line, "%s  %s  %zu of %zu members reachable%s", clock,
                       view->monitor->diagnosis.has_primary ? "PRIMARY UNREACHABLE" : "NO PRIMARY",
                       vxc_top_responding_count(view->monitor), view->monitor->status_poll.count,
                       view->paused ? "  (paused)" : "");
        vxc_top_frame_line(frame, VXC_TOP_RED, line);
        return;
    }
    const struct vxc_top_rates rates = vxc_top_rates_of(primary);
    (void)snprintf(line, sizeof line,
                   "%s  primary %" PRIu64 "  term %" PRIu64 "  %s writes/s  %" PRIu64
                   " sessions  %" PRIu64 " locks held, %" PRIu64 " waiting%s",
                   clock, primary->id, vxc_status_number(primary->status, "term"),
                   rate_text(rates.known, rates.writes, writes),
                   vxc_status_number(primary->status, "sessions"),
                   vxc_status_number(primary->status, "locks_held"),
                   vxc_status_number(primary->status, "locks_waiting"),
                   view->paused ? "  (paused)" : "");
    vxc_top_frame_line(frame, VXC_TOP_BOLD, line);
}

/* ---- members ---- */

static void put_id_and_address(struct vxc_top_table *t, const struct vxc_status_poll_row *m)
{
    if (m->id == 0) {
        vxc_top_table_cell(t, "–");
    } else {
        vxc_top_table_cell(t, "%" PRIu64, m->id);
    }
    vxc_top_table_cell(t, "%s", m->address);
}

static void put_member(struct vxc_top_table *t, const struct vxc_top_monitor *monitor,
                       const struct vxc_status_poll_row *m)
{
    const char *role = json_string_value(json_object_get(m->status, "role"));
    const struct vxc_top_rates rates = vxc_top_rates_of(m);
    char text[NUMBER_SIZE];
    unsigned percent;
    uint64_t lag;

    vxc_top_table_cell(t, "%s",
                       role == NULL ? "?" : vxc_role_for_display(role, vxc_is_terminal(stdout)));
    vxc_top_table_cell(t, "%" PRIu64, vxc_status_number(m->status, "term"));
    vxc_top_table_cell(t, "%" PRIu64, vxc_status_number(m->status, "commit_index"));
    vxc_top_table_cell(t, "%" PRIu64, vxc_status_number(m->status, "applied_index"));
    if (vxc_top_lag_of(monitor, m, &lag)) {
        vxc_top_table_cell(t, "%" PRIu64, lag);
    } else {
        vxc_top_table_cell(t, "–");
    }
    vxc_top_table_cell(t, "%s", us_text(vxc_status_number(m->status, "flush_us_recent"), text));
    vxc_top_table_cell(t, "%s", us_text(vxc_top_flush_p99_us(m), text));
    vxc_top_table_cell(t, "%s", rate_text(rates.known, rates.writes, text));
    vxc_top_table_cell(t, "%s", rate_text(rates.known, rates.reads, text));
    vxc_top_table_cell(t, "%" PRIu64, vxc_status_number(m->status, "connections"));
    const char *fullest = vxc_top_fullest_limit(m, &percent);
    if (fullest != NULL && percent > 0) {
        vxc_top_table_cell(t, "%u%% %s", percent, fullest);
    } else {
        vxc_top_table_cell(t, "0%%");
    }
    vxc_top_table_cell(t, "%s", age_text(vxc_status_number(m->status, "uptime_ms"), text));
}

static void draw_members(const struct vxc_top_monitor *monitor, struct vxc_top_frame *frame)
{
    const struct vxc_topology *topology = &monitor->diagnosis.topology;
    const bool has_sites = vxc_topology_has_sites(topology);
    const char *const site = has_sites ? "SITE" : "";
    const struct vxc_top_column columns[] = {
        {"ID", false, 0},    {"ADDRESS", true, 4},  {site, true, 1},        {"ROLE", true, 0},
        {"TERM", false, 5},  {"COMMIT", false, 6},  {"APPLIED", false, 9},  {"LAG", false, 1},
        {"FLUSH", false, 7}, {"P99", false, 3},     {"WRITES/S", false, 2}, {"READS/S", false, 2},
        {"CONNS", false, 8}, {"FULLEST", true, 10}, {"UP", false, 11},      {NULL, false, 0}};
    const struct vxc_status_poll_row *primary = vxc_top_primary(monitor);
    struct vxc_top_table t;

    vxc_top_table_begin(&t, columns, monitor->status_poll.count);
    for (size_t i = 0; i < monitor->status_poll.count; i++) {
        const struct vxc_status_poll_row *m = &monitor->status_poll.rows[i];
        (void)vxc_top_table_row(&t, m->status == NULL ? VXC_TOP_RED
                                    : m == primary    ? VXC_TOP_BOLD
                                                      : VXC_TOP_PLAIN);
        put_id_and_address(&t, m);
        vxc_top_table_cell(&t, "%s", has_sites ? vxc_topology_site_of(topology, m) : "");
        if (m->status != NULL) {
            put_member(&t, monitor, m);
        } else {
            vxc_top_table_cell(&t, "unreachable");
        }
    }
    vxc_top_table_end(&t, frame);
}

/* ---- findings and errors ---- */

static void draw_findings(const struct vxc_top_view *view, struct vxc_top_frame *frame)
{
    const struct vxc_diagnosis *d = &view->monitor->diagnosis;
    char line[VXC_ERROR_TEXT_MAX + 64];
    const char *why = vxc_top_lists_error(view->lists);

    for (const struct vxc_finding *f = d->findings; f < d->findings + d->count; f++) {
        vxc_top_frame_line(frame, f->severity == VXC_NOTICE ? VXC_TOP_DIM : VXC_TOP_RED,
                           vxc_finding_text(f).text);
    }
    for (size_t i = 0; i < view->monitor->status_poll.count; i++) {
        const struct vxc_status_poll_row *m = &view->monitor->status_poll.rows[i];
        if (m->status == NULL && m->err.text[0] != '\0') {
            (void)snprintf(line, sizeof line, "%.40s: %s", m->address, m->err.text);
            vxc_top_frame_line(frame, VXC_TOP_RED,
                               strstr(m->err.text, m->address) != NULL ? m->err.text : line);
        }
    }
    if (why[0] != '\0' && vxc_top_primary(view->monitor) != NULL) {
        (void)snprintf(line, sizeof line, "cannot list sessions and locks: %s", why);
        vxc_top_frame_line(frame, VXC_TOP_RED, line);
    }
}

/* ---- clients, locks and sessions ---- */

static void put_name(struct vxc_top_table *t, const struct vxc_top_name *name)
{
    vxc_top_table_bytes(t, vxc_slice(name->data, name->size), name->is_truncated);
}

static void put_process(struct vxc_top_table *t, struct vxc_process process,
                        struct vxc_slice fallback)
{
    struct vxc_process_text text;

    vxc_top_table_bytes(t, vxc_process_format(process, fallback, &text), false);
}

static void draw_clients(const struct vxc_top_view *view, struct vxc_top_frame *frame, size_t lines)
{
    static const struct vxc_top_column columns[] = {
        {"CLIENT", true, 0}, {"REQUESTS/S", false, 0}, {"TRAFFIC/S", false, 1},
        {"CONNS", false, 3}, {"NAMESPACE", true, 2},   {"FROM", true, 5},
        {"USER", true, 6},   {"NAME", true, 4},        {NULL, false, 0}};
    char text[VXC_SIZE_TEXT_SIZE];
    struct vxc_top_table t;

    if (!view->is_interactive || view->client_count == 0 || lines < 3) {
        return;
    }
    vxc_top_frame_line(frame, VXC_TOP_PLAIN, "");
    vxc_top_table_begin(&t, columns, vxc_min_u64(view->client_count, lines - 2));
    for (size_t i = 0; i < view->client_count && vxc_top_table_row(&t, VXC_TOP_PLAIN); i++) {
        const struct vxc_msg_connection_info *c = &view->clients[i].info;

        put_process(&t, VXC_PROCESS_OF_FIELDS(c), c->address);
        vxc_top_table_cell(&t, "%s", rate_text(true, (double)c->requests_per_second, text));
        vxc_top_table_cell(&t, "%s", vxc_size_text(c->bytes_per_second, text));
        vxc_top_table_cell(&t, "%" PRIu64, view->clients[i].connections);
        vxc_top_table_bytes(&t, c->namespace_name, false);
        vxc_top_table_bytes(&t, c->address, false);
        vxc_top_table_bytes(&t, c->user, false);
        vxc_top_table_bytes(&t, c->client_name, false);
    }
    vxc_top_table_end(&t, frame);
}

static void draw_locks(const struct vxc_top_view *view, struct vxc_top_frame *frame, size_t lines)
{
    const struct vxc_top_list_results *page = vxc_top_lists_results(view->lists);
    static const struct vxc_top_column columns[] = {
        {"LOCK", true, 0},   {"WAITING", false, 0},  {"HOLDER", true, 1}, {"SESSION", false, 2},
        {"TOKEN", false, 3}, {"NAMESPACE", true, 4}, {NULL, false, 0}};
    struct vxc_top_table t;

    if (page->locks_count == 0 || lines < 3) {
        return;
    }
    vxc_top_frame_line(frame, VXC_TOP_PLAIN, "");
    vxc_top_table_begin(&t, columns, page->locks_count < lines - 2 ? page->locks_count : lines - 2);
    for (size_t i = 0; i < page->locks_count; i++) {
        const struct vxc_top_lock *l = &page->locks[i];
        if (!vxc_top_table_row(&t, VXC_TOP_PLAIN)) {
            break;
        }
        put_name(&t, &l->name);
        vxc_top_table_cell(&t, "%" PRIu64, l->waiting);
        if (view->is_interactive) {
            put_process(&t, vxc_top_process_of(&l->process),
                        vxc_slice(l->owner.data, l->owner.size));
        } else {
            put_name(&t, &l->owner);
        }
        vxc_top_table_cell(&t, "%" PRIu64, l->session);
        vxc_top_table_cell(&t, "%" PRIu64, l->token);
        put_name(&t, &l->namespace_name);
    }
    vxc_top_table_end(&t, frame);
}

static void draw_sessions(const struct vxc_top_view *view, struct vxc_top_frame *frame,
                          size_t lines)
{
    const struct vxc_top_list_results *page = vxc_top_lists_results(view->lists);
    const struct vxc_top_column columns[] = {
        {"SESSION", false, 0}, {view->is_interactive ? "PROCESS" : "", true, 0},
        {"NAME", true, 4},     {"FROM", true, 3},
        {"HEARD", false, 2},   {"HOLDS", false, 1},
        {"WAITS", false, 1},   {NULL, false, 0}};
    struct vxc_top_table t;
    char text[NUMBER_SIZE];

    if (page->sessions_count == 0 || lines < 3) {
        return;
    }
    vxc_top_frame_line(frame, VXC_TOP_PLAIN, "");
    vxc_top_table_begin(&t, columns,
                        page->sessions_count < lines - 2 ? page->sessions_count : lines - 2);
    for (size_t i = 0; i < page->sessions_count; i++) {
        const struct vxc_top_session *s = &page->sessions[i];
        if (!vxc_top_table_row(&t, s->connected ? VXC_TOP_PLAIN : VXC_TOP_DIM)) {
            break;
        }
        vxc_top_table_cell(&t, "%" PRIu64, s->id);
        put_process(
            &t, view->is_interactive ? vxc_top_process_of(&s->process) : (struct vxc_process){0},
            vxc_slice(NULL, 0));
        put_name(&t, &s->name);
        if (s->connected) {
            put_name(&t, &s->address);
        } else {
            vxc_top_table_cell(&t, "not connected");
        }
        vxc_top_table_cell(&t, "%s", age_text(s->idle_ms, text));
        vxc_top_table_cell(&t, "%" PRIu64, s->locks_held);
        vxc_top_table_cell(&t, "%" PRIu64, s->locks_waiting);
    }
    vxc_top_table_end(&t, frame);
}

/* ---- the whole frame ---- */

static void draw_key_help(const struct vxc_top_view *view, struct vxc_top_frame *frame)
{
    static const char *const orders[] = {"locks", "idle time", "name"};
    static const char *const client_orders[] = {"requests", "traffic", "connections"};
    char line[128];

    while (vxc_top_frame_lines_left(frame) > 1) {
        vxc_top_frame_line(frame, VXC_TOP_PLAIN, "");
    }
    (void)snprintf(line, sizeof line, "q quit  space %s  c clients by %s  s sessions by %s",
                   view->paused ? "resume" : "pause", client_orders[view->client_order],
                   orders[view->order]);
    vxc_top_frame_line(frame, VXC_TOP_DIM, line);
}

static size_t lines_left(const struct vxc_top_frame *frame, size_t reserved)
{
    return vxc_top_frame_lines_left(frame) - vxc_min_u64(reserved, vxc_top_frame_lines_left(frame));
}

/* A table has a blank line and a heading before its rows. */
static size_t table_lines_wanted(size_t rows, size_t lines_max)
{
    return rows == 0 ? 0 : vxc_min_u64(rows + 2, lines_max);
}

void vxc_top_draw(const struct vxc_top_view *view, struct vxc_top_frame *frame)
{
    const struct vxc_top_list_results *page = vxc_top_lists_results(view->lists);
    const size_t keys = frame->screen && frame->lines >= 8 ? 1 : 0;

    vxc_top_frame_begin(frame);
    draw_summary(view, frame);
    draw_members(view->monitor, frame);
    draw_findings(view, frame);
    if (frame->lines == SIZE_MAX) {
        draw_clients(view, frame, SIZE_MAX);
        draw_locks(view, frame, SIZE_MAX);
        draw_sessions(view, frame, SIZE_MAX);
        return;
    }
    /* Each table leaves up to a third of the screen lines for each table below it. */
    const size_t third = lines_left(frame, keys) / 3;
    const size_t for_sessions = table_lines_wanted(page->sessions_count, third);

    draw_clients(
        view, frame,
        lines_left(frame, keys + for_sessions + table_lines_wanted(page->locks_count, third)));
    draw_locks(view, frame, lines_left(frame, keys + for_sessions));
    draw_sessions(view, frame, lines_left(frame, keys));
    if (keys > 0) {
        draw_key_help(view, frame);
    }
}
