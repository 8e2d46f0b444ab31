#include "tools/vxc/doctor/doctor.h"

#include "base/error.h"
#include "base/memory.h"
#include "tools/vxc/text/text.h"

#include <stdarg.h>
#include <stdlib.h>

/* ---- reporting results ---- */

/* Returns a JSON string, escaped if necessary: paths and server messages may contain any bytes. */
static json_t *printable_string(const char *bytes)
{
    struct vxc_buffer escaped = {0};
    json_t *text = vxc_text_is_printable(vxc_slice_of_string(bytes)) ? json_string(bytes) : NULL;

    if (text == NULL && vxc_text_escape(&escaped, vxc_slice_of_string(bytes)) == VXC_OK) {
        text = json_stringn((const char *)escaped.data, escaped.size);
    }
    vxc_buffer_free(&escaped);
    return text == NULL ? json_string("") : text;
}

static json_t *format_string(const char *format, va_list args)
    __attribute__((format(printf, 1, 0)));
static json_t *format_string(const char *format, va_list args)
{
    char text[2 * PATH_MAX + 512];

    (void)vsnprintf(text, sizeof text, format, args);
    return printable_string(text);
}

/* If memory runs out, the result is omitted from the report. */
static json_t *add_result(json_t *list, const char *check, json_t *what)
{
    json_t *one = json_pack("{s:s, s:o}", "check", check, "what", what);

    return json_array_append_new(list, one) == 0 ? one : NULL;
}

void vxc_doctor_add_finding(struct vxc_doctor *d, enum vxc_severity severity, const char *check,
                            const char *format, ...)
{
    va_list args;

    va_start(args, format);
    d->last_finding = add_result(d->findings, check, format_string(format, args));
    va_end(args);
    (void)json_object_set_new(d->last_finding, "weight", json_string(vxc_severity_names[severity]));
}

void vxc_doctor_advise(struct vxc_doctor *d, const char *advice, const char *command, ...)
{
    va_list args;

    va_start(args, command);
    (void)json_object_set_new(d->last_finding, "advice", json_string(advice));
    (void)json_object_set_new(d->last_finding, "command", format_string(command, args));
    va_end(args);
}

void vxc_doctor_add_passed(struct vxc_doctor *d, const char *check, const char *format, ...)
{
    va_list args;

    va_start(args, format);
    (void)add_result(d->passed, check, format_string(format, args));
    va_end(args);
}

void vxc_doctor_add_inconclusive(struct vxc_doctor *d, const char *check, const char *format, ...)
{
    va_list args;

    va_start(args, format);
    (void)add_result(d->unknown, check, format_string(format, args));
    va_end(args);
}

struct vxc_doctor_size_text vxc_doctor_size_text(uint64_t bytes)
{
    static const char *const units[] = {"bytes", "KiB", "MiB", "GiB", "TiB", "PiB"};
    struct vxc_doctor_size_text size;
    double number = (double)bytes;
    size_t unit = 0;

    while (number >= 1024 && unit + 1 < sizeof units / sizeof units[0]) {
        number /= 1024;
        unit++;
    }
    (void)snprintf(size.text, sizeof size.text, number < 10 && unit > 0 ? "%.1f %s" : "%.0f %s",
                   number, units[unit]);
    return size;
}

/* ---- running the checks ---- */

int vxc_doctor_run_checks(struct vxc_doctor *d, struct vxc_cli *cli)
{
    enum { FLUSH_TIMEOUT_MS = 8000 }; /* a healthy disk takes a few ms, and 500 at worst */
    const bool has_shorter_timeout =
        vxc_cli_has(cli, VXC_OPTION_TIMEOUT) && cli->timeout_ms < FLUSH_TIMEOUT_MS;
    int rv;

    *d = (struct vxc_doctor){.cli = cli,
                             .flush_timeout_ms =
                                 has_shorter_timeout ? (unsigned)cli->timeout_ms : FLUSH_TIMEOUT_MS,
                             .findings = json_array(),
                             .passed = json_array(),
                             .unknown = json_array()};
    if (d->findings == NULL || d->passed == NULL || d->unknown == NULL) {
        return vxc_cli_fail_code(cli, VXC_ENOMEM, "");
    }
    rv = vxc_doctor_find_node_and_cluster(d);
    if (rv != 0) {
        return rv;
    }
    if (d->is_client) {
        vxc_doctor_add_inconclusive(
            d, "host",
            "no local node was found, so disk, limits and memory were not checked; "
            "to check them for a server, pass --data DIRECTORY");
    } else {
        vxc_doctor_check_disk(d);
        vxc_doctor_check_flushes(d);
        vxc_doctor_check_limits(d);
        vxc_doctor_check_memory(d);
    }
    vxc_doctor_check_cluster(d);
    return 0;
}

void vxc_doctor_free(struct vxc_doctor *d)
{
    vxc_status_poll_free(&d->status_poll);
    vxc_free(d->quoted_data_dir);
    vxc_free(d->command_prefix);
    json_decref(d->findings);
    json_decref(d->passed);
    json_decref(d->unknown);
}

/* Most severe first; equal severities keep the order of the checks. */
static json_t *sort_by_severity(json_t *findings)
{
    json_t *sorted = json_array();

    for (int severity = VXC_CRITICAL; severity >= VXC_NOTICE; severity--) {
        json_t *one;
        size_t at;

        json_array_foreach(findings, at, one)
        {
            const char *own = json_string_value(json_object_get(one, "weight"));
            if (own != NULL && strcmp(own, vxc_severity_names[severity]) == 0) {
                (void)json_array_append(sorted, one);
            }
        }
    }
    return sorted;
}

json_t *vxc_doctor_json(const struct vxc_doctor *d)
{
    return json_pack("{s:o, s:O, s:O}", "findings", sort_by_severity(d->findings), "unknown",
                     d->unknown, "well", d->passed);
}

/* ---- output ---- */

static const char *string_field(const json_t *one, const char *name)
{
    const char *text = json_string_value(json_object_get(one, name));
    return text == NULL ? "" : text;
}

static void print_text(struct vxc_cli *cli, const json_t *report)
{
    static const char *const rest[] = {"unknown", "well"};
    const json_t *findings = json_object_get(report, "findings");
    struct vxc_buffer out = {0};
    const json_t *one;
    size_t at;

    json_array_foreach(findings, at, one)
    {
        vxc_buffer_format(&out, "%-8s  %s: %s\n", string_field(one, "weight"),
                          string_field(one, "check"), string_field(one, "what"));
        if (string_field(one, "advice")[0] != '\0') {
            vxc_buffer_format(&out, "          %s:\n              %s\n",
                              string_field(one, "advice"), string_field(one, "command"));
        }
    }
    for (size_t i = 0; i < sizeof rest / sizeof rest[0]; i++) {
        json_array_foreach(json_object_get(report, rest[i]), at, one)
        {
            vxc_buffer_format(&out, "%-8s  %s: %s\n", rest[i], string_field(one, "check"),
                              string_field(one, "what"));
        }
    }
    if (out.size > 0) {
        vxc_out_plain(&cli->out, vxc_buffer_slice(&out));
    }
    vxc_buffer_free(&out);
}

/* Prints one JSON line per result. */
static void print_json_lines(struct vxc_cli *cli, json_t *report)
{
    const char *kind;
    json_t *list, *one;
    size_t at;

    json_object_foreach(report, kind, list)
    {
        json_array_foreach(list, at, one)
        {
            if (json_object_get(one, "weight") == NULL) {
                (void)json_object_set_new(one, "weight", json_string(kind));
            }
            (void)vxc_print_json(cli, json_incref(one));
        }
    }
}

static int run(struct vxc_cli *cli)
{
    struct vxc_doctor *d = vxc_calloc(1, sizeof *d);
    json_t *report;
    int rv;

    if (d == NULL) {
        return vxc_cli_fail_code(cli, VXC_ENOMEM, "");
    }
    rv = vxc_doctor_run_checks(d, cli);
    if (rv == 0) {
        report = vxc_doctor_json(d);
        if (cli->out.mode == VXC_OUT_JSON) {
            (void)vxc_print_json(cli, json_incref(report));
        } else if (cli->out.mode == VXC_OUT_JSONL) {
            print_json_lines(cli, report);
        } else {
            print_text(cli, report);
        }
        json_decref(report);
        rv = vxc_doctor_exit_status(d, json_array_size(d->findings) > 0 ? VXC_EXIT_FALSE
                                                                        : VXC_EXIT_DONE);
    }
    vxc_doctor_free(d);
    vxc_free(d);
    return rv;
}

const struct vxc_cli_command vxc_doctor_commands[] = {
    {.name = "",
     .arguments = "",
     .help = "diagnose problems of this host and of the cluster",
     .details =
         "Checks the file system, disk space, fsync latency, resource limits, memory, "
         "quorum, sites, clocks and certificates. Findings are listed by severity, each with a "
         "suggested command. Disk, limits and memory are not checked on a client: a host with "
         "endpoints, but without a data directory or --data.\n"
         "To measure fsync, it writes about 1 MiB to a temporary file. Exits with 1 if "
         "there is a finding.",
     .example = "vxc doctor\n"
                "vxc doctor --data /var/lib/vertx-cluster",
     .option_help =
         VXC_OPTION_HELP({VXC_OPTION_DATA, "data directory to check, or any directory on a "
                                           "candidate disk; default: that of the local node"}),
     .options = VXC_OPTION_BIT(DATA),
     .connects_with_data = true,
     .run = run},
    {0},
};
