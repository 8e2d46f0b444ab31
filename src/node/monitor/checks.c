#include "node/monitor/checks.h"

#include "base/json_view.h"

#include <assert.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

enum {
    DAY_S = 24 * 3600,
    CERTIFICATE_WARN_S = 30 * DAY_S, /* time enough for a person who is away */
    CORRUPTION_WARN_S = DAY_S,       /* a repair at night is still reported the next day */
    DISK_WARN_PERCENT = 10,          /* of the volume that is free; below that it fills up soon */
    ROUNDS_LATE = 2                  /* so many backups may be missing: one fails now and then */
};

static enum check_level say(char why[CHECK_WHY_SIZE], enum check_level level, const char *format,
                            ...) __attribute__((format(printf, 3, 4)));
static enum check_level say(char why[CHECK_WHY_SIZE], enum check_level level, const char *format,
                            ...)
{
    va_list args;

    va_start(args, format);
    (void)vsnprintf(why, CHECK_WHY_SIZE, format, args);
    va_end(args);
    return level;
}

/* ---- the questions ---- */

static enum check_level judge_primary(struct vxc_slice status, char why[CHECK_WHY_SIZE])
{
    return vxc_json_get_integer(status, "primary_id") != 0
               ? CHECK_OK
               : say(why, CHECK_CRITICAL, "no known primary: writes are rejected");
}

static enum check_level judge_caught_up(struct vxc_slice status, char why[CHECK_WHY_SIZE])
{
    const int64_t behind = vxc_json_get_integer(status, "commit_index") -
                           vxc_json_get_integer(status, "applied_index");

    if (vxc_json_member_is(status, "role", "\"repairing\"")) {
        return say(why, CHECK_CRITICAL, "the node is fetching its state from another member");
    }
    return behind <= CHECK_BEHIND_MAX
               ? CHECK_OK
               : say(why, CHECK_CRITICAL, "%" PRId64 " committed entries are not applied yet",
                     behind);
}

static enum check_level judge_disk_room(struct vxc_slice status, char why[CHECK_WHY_SIZE])
{
    const int64_t free_mib = vxc_json_get_integer(status, "disk_free_bytes") >> 20;
    const int64_t total_mib = vxc_json_get_integer(status, "disk_total_bytes") >> 20;

    if (vxc_json_member_is(status, "no_space", "true")) {
        return say(why, CHECK_CRITICAL,
                   "the disk is full: writes that need disk space are rejected");
    }
    return total_mib == 0 || free_mib * 100 >= total_mib * DISK_WARN_PERCENT
               ? CHECK_OK
               : say(why, CHECK_WARNING, "low disk space: %" PRId64 " MiB free of %" PRId64,
                     free_mib, total_mib);
}

static enum check_level judge_disk_flushes(struct vxc_slice status, char why[CHECK_WHY_SIZE])
{
    const int64_t slow_ms = vxc_json_get_integer(status, "flush_slow_ms");

    return slow_ms == 0 ? CHECK_OK
                        : say(why, CHECK_CRITICAL,
                              "the disk has been slow or unresponsive for %" PRId64
                              " s, which delays writes",
                              slow_ms / 1000);
}

static enum check_level judge_certificate(struct vxc_slice status, char why[CHECK_WHY_SIZE])
{
    char until[32];
    char name[128];
    char which[sizeof name + 40];
    struct tm parts = {0};
    int64_t left_s;

    if (strptime(vxc_json_get_string(status, "certificate_until", until, sizeof until),
                 "%Y-%m-%dT%H:%M:%SZ", &parts) == NULL) {
        return CHECK_OK; /* it has none */
    }
    left_s = (int64_t)timegm(&parts) - (int64_t)time(NULL);
    (void)vxc_json_get_string(status, "certificate_name", name, sizeof name);
    for (char *at = name; (at = strpbrk(at, "\"\\")) != NULL;) {
        *at = '\''; /* put_check() does not escape */
    }
    (void)snprintf(which, sizeof which, "the certificate%s%s%s",
                   vxc_json_member_is(status, "certificate_is_authority", "true") ? " of the CA"
                                                                                  : "",
                   name[0] != '\0' ? " " : "", name);
    if (left_s <= 0) {
        return say(why, CHECK_CRITICAL, "%s expired at %s: new client connections fail", which,
                   until);
    }
    return left_s >= CERTIFICATE_WARN_S
               ? CHECK_OK
               : say(why, CHECK_WARNING, "%s expires in %" PRId64 " days", which, left_s / DAY_S);
}

bool vxc_checks_has_recent_backup(struct vxc_slice status)
{
    const struct vxc_slice backup = vxc_json_member(status, "backup");
    const int64_t last_ms = vxc_json_get_integer(backup, "last_unix_ms");
    const int64_t every_ms = vxc_json_get_integer(backup, "every_ms");

    return last_ms != 0 && (int64_t)time(NULL) * 1000 - last_ms <= (1 + ROUNDS_LATE) * every_ms;
}

static enum check_level judge_backup(struct vxc_slice status, char why[CHECK_WHY_SIZE])
{
    const struct vxc_slice backup = vxc_json_member(status, "backup");
    const int64_t last_ms = vxc_json_get_integer(backup, "last_unix_ms");
    const int64_t every_ms = vxc_json_get_integer(backup, "every_ms");
    const int64_t up_ms = vxc_json_get_integer(status, "uptime_ms");
    const int64_t age_ms = last_ms == 0 ? up_ms : (int64_t)time(NULL) * 1000 - last_ms;
    char trouble[CHECK_WHY_SIZE];

    if (backup.size == 0) {
        return CHECK_OK; /* it makes none */
    }
    if (vxc_json_get_string(backup, "trouble", trouble, sizeof trouble)[0] != '\0') {
        return say(why, CHECK_WARNING, "the last backup failed: %s", trouble);
    }
    return every_ms == 0 || age_ms <= (1 + ROUNDS_LATE) * every_ms || up_ms < every_ms
               ? CHECK_OK
               : say(why, CHECK_WARNING, "%s %" PRId64 " min",
                     last_ms == 0 ? "no backup was made for" : "the newest backup is older than",
                     age_ms / 60000);
}

static enum check_level judge_corruption(struct vxc_slice status, char why[CHECK_WHY_SIZE])
{
    const struct vxc_slice corruption = vxc_json_member(status, "corruption");
    const int64_t last_ms = vxc_json_get_integer(corruption, "last_unix_ms");
    const int64_t age_s = (vxc_json_get_integer(status, "clock_ms") - last_ms) / 1000;

    return last_ms == 0 || age_s >= CORRUPTION_WARN_S || age_s <= -CORRUPTION_WARN_S
               ? CHECK_OK
               : say(why, CHECK_WARNING,
                     "corruption was detected %" PRId64 " min ago (counts: state %" PRId64
                     ", log %" PRId64 ", snapshot %" PRId64
                     "); check the disk, even if the node has repaired itself",
                     age_s < 0 ? 0 : age_s / 60, vxc_json_get_integer(corruption, "state_total"),
                     vxc_json_get_integer(corruption, "log_total"),
                     vxc_json_get_integer(corruption, "snapshot_total"));
}

const struct check vxc_checks[] = {
    {"primary", "a primary is known", true, judge_primary},
    {"caught_up", "committed entries are applied", true, judge_caught_up},
    {"disk_room", "there is enough free disk space", true, judge_disk_room},
    {"disk_flushes", "fsync latency is normal", true, judge_disk_flushes},
    {"certificate", "the certificate is valid for at least 30 days", true, judge_certificate},
    {"backup", "the last backup succeeded and is recent", false, judge_backup},
    {"corruption", "no corruption was detected in the last 24 hours", false, judge_corruption},
    {0},
};

static_assert(sizeof vxc_checks / sizeof vxc_checks[0] <= 32, "`excluded` has a bit for each");

/* ---- the answer of /readyz ---- */

static void put(struct vxc_buffer *out, const char *text)
{
    (void)vxc_buffer_append(out, text, strlen(text)); /* without memory the answer is shorter */
}

static void put_check(struct vxc_buffer *out, enum vxc_readiness_format format, bool is_first,
                      const char *name, const char *why)
{
    char line[64 + CHECK_WHY_SIZE];

    if (format == VXC_READINESS_JSON) { /* our own names and reasons need no escaping */
        (void)snprintf(line, sizeof line, "%s{\"name\":\"%s\",\"ok\":%s,\"why\":\"%s\"}",
                       is_first ? "" : ",", name, why[0] == '\0' ? "true" : "false", why);
        put(out, line);
    } else if (format == VXC_READINESS_VERBOSE || why[0] != '\0') {
        (void)snprintf(line, sizeof line, "[%c] %s%s%s\n", why[0] == '\0' ? '+' : '-', name,
                       why[0] == '\0' ? " ok" : ": ", why);
        put(out, line);
    }
}

bool vxc_checks_started(struct vxc_slice status, char why[CHECK_WHY_SIZE])
{
    return judge_primary(status, why) == CHECK_OK && judge_caught_up(status, why) == CHECK_OK;
}

bool vxc_checks_ready(struct vxc_slice status, enum vxc_readiness_format format, uint32_t excluded,
                      struct vxc_buffer *out, char first[CHECK_WHY_SIZE])
{
    bool is_ready = true;
    bool is_first = true;

    for (const struct check *c = vxc_checks; c->name != NULL; c++) {
        char why[CHECK_WHY_SIZE] = "";

        if (!c->is_of_readiness || (excluded >> (c - vxc_checks) & 1) != 0) {
            continue;
        }
        if (c->judge(status, why) == CHECK_CRITICAL) {
            if (is_ready) {
                memcpy(first, why, sizeof why);
            }
            is_ready = false;
        } else {
            why[0] = '\0'; /* a warning sends nobody elsewhere */
        }
        put_check(out, format, is_first, c->name, why);
        is_first = false;
    }
    return is_ready;
}
