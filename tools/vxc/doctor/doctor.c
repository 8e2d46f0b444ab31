#include "tools/vxc/doctor/doctor.h"

#include "base/error.h"
#include "base/memory.h"
#include "tools/vxc/text/text.h"

#include <stdarg.h>
#include <stdlib.h>

/* ---- reporting results ---- */

/* Returns a JSON string, escaped if necessary: paths and server messages may contain any bytes. */
static json_t *text_of(const char *bytes)
{
    struct vxc_buffer escaped = {0};
    json_t *text = vxc_text_is_printable(vxc_slice_of_string(bytes)) ? json_string(bytes) : NULL;

    if (text == NULL && vxc_text_escape(&escaped, vxc_slice_of_string(bytes)) == VXC_OK) {
        text = json_stringn((const char *)escaped.data, escaped.size);
    }
    vxc_buffer_free(&escaped);
    return text == NULL ? json_string("") : text;
}

static json_t *formatted(const char *format, va_list args) __attribute__((format(printf, 1, 0)));
static json_t *formatted(const char *format, va_list args)
{
    char text[2 * PATH_MAX + 512];

    (void)vsnprintf(text, sizeof text, format, args);
    return text_of(text);
}

/* If memory runs out, the result is omitted from the report. */
static json_t *add(json_t *list, const char *check, json_t *what)
{
    json_t *one = json_pack("{s:s, s:o}", "check", check, "what", what);

    return json_array_append_new(list, one) == 0 ? one : NULL;
}

void vxc_doctor_find(struct vxc_doctor *d, enum vxc_severity weight, const char *check,
                     const char *format, ...)
{
    va_list args;

    va_start(args, format);
    d->last = add(d->findings, check, formatted(format, args));
    va_end(args);
    (void)json_object_set_new(d->last, "weight", json_string(vxc_severity_names[weight]));
}

void vxc_doctor_do(struct vxc_doctor *d, const char *advice, const char *command, ...)
{
    va_list args;

    va_start(args, command);
    (void)json_object_set_new(d->last, "advice", json_string(advice));
    (void)json_object_set_new(d->last, "command", formatted(command, args));
    va_end(args);
}

void vxc_doctor_well(struct vxc_doctor *d, const char *check, const char *format, ...)
{
    va_list args;

    va_start(args, format);
    (void)add(d->well, check, formatted(format, args));
    va_end(args);
}

void vxc_doctor_unknown(struct vxc_doctor *d, const char *check, const char *format, ...)
{
    va_list args;

    va_start(args, format);
    (void)add(d->unknown, check, formatted(format, args));
    va_end(args);
}

struct vxc_doctor_size vxc_doctor_size(uint64_t bytes)
{
    static const char *const units[] = {"bytes", "KiB", "MiB", "GiB", "TiB", "PiB"};
    struct vxc_doctor_size size;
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

int vxc_doctor_examine(struct vxc_doctor *d, struct vxc_cli *cli)
{
    enum { PATIENCE_MS = 8000 }; /* a healthy disk takes a few ms, and 500 at worst */
    const bool told = vxc_cli_has(cli, VXC_OPTION_TIMEOUT) && cli->timeout_ms < PATIENCE_MS;
    int rv;

    *d = (struct vxc_doctor){.cli = cli,
                             .patience_ms = told ? (unsigned)cli->timeout_ms : PATIENCE_MS,
                             .findings = json_array(),
                             .well = json_array(),
                             .unknown = json_array()};
    if (d->findings == NULL || d->well == NULL || d->unknown == NULL) {
        return vxc_cli_fail_code(cli, VXC_ENOMEM, "");
    }
    rv = vxc_doctor_find_place(d);
    if (rv != 0) {
        return rv;
    }
    if (d->is_client) {
        vxc_doctor_unknown(d, "host",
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
    vxc_status_poll_free(&d->census);
    vxc_free(d->word);
    vxc_free(d->vxc);
    json_decref(d->findings);
    json_decref(d->well);
    json_decref(d->unknown);
}

/* Most severe first; equal severities keep the order of the checks. */
static json_t *in_order(json_t *findings)
{
    json_t *sorted = json_array();

    for (int weight = VXC_CRITICAL; weight >= VXC_NOTICE; weight--) {
        json_t *one;
        size_t at;

        json_array_foreach(findings, at, one)
        {
            const char *own = json_string_value(json_object_get(one, "weight"));
            if (own != NULL && strcmp(own, vxc_severity_names[weight]) == 0) {
                (void)json_array_append(sorted, one);
            }
        }
    }
    return sorted;
}

json_t *vxc_doctor_json(const struct vxc_doctor *d)
{
    return json_pack("{s:o, s:O, s:O}", "findings", in_order(d->findings), "unknown", d->unknown,
                     "well", d->well);
}

/* ---- output ---- */

static const char *member(const json_t *one, const char *name)
{
    const char *text = json_string_value(json_object_get(one, name));
    return text == NULL ? "" : text;
}

static void show_lists(struct vxc_cli *cli, const json_t *report)
{
    static const char *const rest[] = {"unknown", "well"};
    const json_t *findings = json_object_get(report, "findings");
    struct vxc_buffer out = {0};
    const json_t *one;
    size_t at;

    json_array_foreach(findings, at, one)
    {
        vxc_buffer_format(&out, "%-8s  %s: %s\n", member(one, "weight"), member(one, "check"),
                          member(one, "what"));
        if (member(one, "advice")[0] != '\0') {
            vxc_buffer_format(&out, "          %s:\n              %s\n", member(one, "advice"),
                              member(one, "command"));
        }
    }
    for (size_t i = 0; i < sizeof rest / sizeof rest[0]; i++) {
        json_array_foreach(json_object_get(report, rest[i]), at, one)
        {
            vxc_buffer_format(&out, "%-8s  %s: %s\n", rest[i], member(one, "check"),
                              member(one, "what"));
        }
    }
    if (out.size > 0) {
        vxc_out_plain(&cli->out, vxc_buffer_slice(&out));
    }
    vxc_buffer_free(&out);
}

/* Prints one JSON line per result. */
static void show_lines(struct vxc_cli *cli, json_t *report)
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
    rv = vxc_doctor_examine(d, cli);
    if (rv == 0) {
        report = vxc_doctor_json(d);
        if (cli->out.mode == VXC_OUT_JSON) {
            (void)vxc_print_json(cli, json_incref(report));
        } else if (cli->out.mode == VXC_OUT_JSONL) {
            show_lines(cli, report);
        } else {
            show_lists(cli, report);
        }
        json_decref(report);
        rv = vxc_doctor_exit(d, json_array_size(d->findings) > 0 ? VXC_EXIT_FALSE : VXC_EXIT_DONE);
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
     .run = run},
    {0},
};
