#include "checks.h"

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

int64_t checks_number(const json_t *status, const char *name)
{
    return json_integer_value(json_object_get(status, name));
}

static const char *word(const json_t *status, const char *name)
{
    const char *text = json_string_value(json_object_get(status, name));

    return text == NULL ? "" : text;
}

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

static enum check_level judge_primary(const json_t *status, char why[CHECK_WHY_SIZE])
{
    return checks_number(status, "primary_id") != 0
               ? CHECK_OK
               : say(why, CHECK_CRITICAL, "no primary is known, so no write is taken");
}

static enum check_level judge_caught_up(const json_t *status, char why[CHECK_WHY_SIZE])
{
    const int64_t behind =
        checks_number(status, "commit_index") - checks_number(status, "applied_index");

    if (strcmp(word(status, "role"), "repairing") == 0) {
        return say(why, CHECK_CRITICAL, "the state is being fetched from another member");
    }
    return behind <= CHECK_BEHIND_MAX
               ? CHECK_OK
               : say(why, CHECK_CRITICAL, "%" PRId64 " decided entries are not applied yet",
                     behind);
}

static enum check_level judge_disk_room(const json_t *status, char why[CHECK_WHY_SIZE])
{
    const int64_t free_mib = checks_number(status, "disk_free_bytes") >> 20;
    const int64_t total_mib = checks_number(status, "disk_total_bytes") >> 20;

    if (json_is_true(json_object_get(status, "no_space"))) {
        return say(why, CHECK_CRITICAL, "the disk is full: writes that need room are refused");
    }
    return total_mib == 0 || free_mib * 100 >= total_mib * DISK_WARN_PERCENT
               ? CHECK_OK
               : say(why, CHECK_WARNING, "the disk has %" PRId64 " MiB left, of %" PRId64, free_mib,
                     total_mib);
}

static enum check_level judge_disk_flushes(const json_t *status, char why[CHECK_WHY_SIZE])
{
    const int64_t slow_ms = checks_number(status, "flush_slow_ms");

    return slow_ms == 0 ? CHECK_OK
                        : say(why, CHECK_CRITICAL,
                              "the disk has flushed slowly or not at all for %" PRId64
                              " s: writes wait for it",
                              slow_ms / 1000);
}

static enum check_level judge_certificate(const json_t *status, char why[CHECK_WHY_SIZE])
{
    const char *until = word(status, "certificate_until");
    struct tm parts = {0};
    int64_t left_s;

    if (strptime(until, "%Y-%m-%dT%H:%M:%SZ", &parts) == NULL) {
        return CHECK_OK; /* it has none */
    }
    left_s = (int64_t)timegm(&parts) - (int64_t)time(NULL);
    if (left_s <= 0) {
        return say(why, CHECK_CRITICAL, "the certificate ended at %s: clients refuse it", until);
    }
    return left_s >= CERTIFICATE_WARN_S
               ? CHECK_OK
               : say(why, CHECK_WARNING, "the certificate ends in %" PRId64 " days",
                     left_s / DAY_S);
}

static enum check_level judge_backup(const json_t *status, char why[CHECK_WHY_SIZE])
{
    const json_t *backup = json_object_get(status, "backup");
    const int64_t last_ms = checks_number(backup, "last_unix_ms");
    const int64_t every_ms = checks_number(backup, "every_ms");
    const int64_t up_ms = checks_number(status, "uptime_ms");
    const int64_t age_ms = last_ms == 0 ? up_ms : (int64_t)time(NULL) * 1000 - last_ms;

    if (backup == NULL) {
        return CHECK_OK; /* it makes none */
    }
    if (word(backup, "trouble")[0] != '\0') {
        return say(why, CHECK_WARNING, "the last backup failed: %s", word(backup, "trouble"));
    }
    return every_ms == 0 || age_ms <= (1 + ROUNDS_LATE) * every_ms || up_ms < every_ms
               ? CHECK_OK
               : say(why, CHECK_WARNING, "%s %" PRId64 " min",
                     last_ms == 0 ? "no backup was made for" : "the newest backup is older than",
                     age_ms / 60000);
}

static enum check_level judge_corruption(const json_t *status, char why[CHECK_WHY_SIZE])
{
    const json_t *corruption = json_object_get(status, "corruption");
    const int64_t last_ms = checks_number(corruption, "last_unix_ms");
    const int64_t age_s = (checks_number(status, "clock_ms") - last_ms) / 1000;

    return last_ms == 0 || age_s >= CORRUPTION_WARN_S || age_s <= -CORRUPTION_WARN_S
               ? CHECK_OK
               : say(why, CHECK_WARNING,
                     "damaged data was detected %" PRId64 " min ago (state %" PRId64
                     ", log %" PRId64 ", snapshot %" PRId64 " times): check the disk",
                     age_s < 0 ? 0 : age_s / 60, checks_number(corruption, "state_total"),
                     checks_number(corruption, "log_total"),
                     checks_number(corruption, "snapshot_total"));
}

const struct check checks[] = {
    {"primary", "a primary is known", true, judge_primary},
    {"caught_up", "what is decided is applied", true, judge_caught_up},
    {"disk_room", "the disk has room", true, judge_disk_room},
    {"disk_flushes", "flushes of the log end soon", true, judge_disk_flushes},
    {"certificate", "the certificate is good for 30 days", false, judge_certificate},
    {"backup", "backups succeed, and the newest is not old", false, judge_backup},
    {"corruption", "no corruption was detected for a day", false, judge_corruption},
    {0},
};

/* ---- the answer of /readyz ---- */

static void put(struct vxc_buffer *out, const char *text)
{
    (void)vxc_buffer_append(out, text, strlen(text)); /* without memory the answer is shorter */
}

static void put_check(struct vxc_buffer *out, const struct checks_wish *wish, bool is_first,
                      const char *name, const char *why)
{
    char line[64 + CHECK_WHY_SIZE];

    if (wish->is_json) { /* names and reasons of readiness are ours: nothing in them to escape */
        (void)snprintf(line, sizeof line, "%s{\"name\":\"%s\",\"ok\":%s,\"why\":\"%s\"}",
                       is_first ? "" : ",", name, why[0] == '\0' ? "true" : "false", why);
        put(out, line);
    } else if (wish->is_verbose || why[0] != '\0') {
        (void)snprintf(line, sizeof line, "[%c] %s%s%s\n", why[0] == '\0' ? '+' : '-', name,
                       why[0] == '\0' ? " ok" : ": ", why);
        put(out, line);
    }
}

bool checks_started(const json_t *status, char why[CHECK_WHY_SIZE])
{
    return judge_primary(status, why) == CHECK_OK && judge_caught_up(status, why) == CHECK_OK;
}

bool checks_ready(const json_t *status, const struct checks_wish *wish, struct vxc_buffer *out)
{
    bool is_ready = true;
    bool is_first = true;

    put(out, wish->is_json ? "{\"checks\":[" : "");
    for (const struct check *c = checks; c->name != NULL; c++) {
        char why[CHECK_WHY_SIZE] = "";

        if (!c->is_of_readiness || wish->excludes(wish->data, c->name)) {
            continue;
        }
        if (c->judge(status, why) == CHECK_CRITICAL) {
            is_ready = false;
        } else {
            why[0] = '\0'; /* a warning sends nobody elsewhere */
        }
        put_check(out, wish, is_first, c->name, why);
        is_first = false;
    }
    if (wish->is_json) {
        put(out, is_ready ? "],\"ok\":true}\n" : "],\"ok\":false}\n");
    } else {
        put(out, is_ready ? "ready\n" : "not ready\n");
    }
    return is_ready;
}
