#include "tools/vxc/config/defaults.h"

#include "tools/vxc/cli.h"

#include "base/text/wrap.h"
#include "node/config/inspect.h"

#include <stdarg.h>
#include <string.h>

enum { WIDTH = 80, LINE_MAX_SIZE = 1024 };

static void put(struct vxc_cli *cli, const char *format, ...) __attribute__((format(printf, 2, 3)));

static void put(struct vxc_cli *cli, const char *format, ...)
{
    char text[LINE_MAX_SIZE];
    va_list args;

    va_start(args, format);
    (void)vsnprintf(text, sizeof text, format, args);
    va_end(args);
    vxc_out_plain(&cli->out, vxc_slice_of_string(text));
}

/* Prints `text` as wrapped comment lines. */
static void put_comment(struct vxc_cli *cli, const char *text)
{
    while (*text != '\0') {
        const char *line = text;
        const size_t size = vxc_wrap_next_line(&text, WIDTH - 2);

        put(cli, "# %.*s\n", (int)size, line);
    }
}

static void put_option(struct vxc_cli *cli, const struct vxc_config_description *d)
{
    char about[LINE_MAX_SIZE];

    put_comment(cli, d->help);
    if (d->range[0] != '\0') {
        (void)snprintf(about, sizeof about, "%s", d->range);
        put_comment(cli, about);
    }
    if (d->default_value[0] != '\0') {
        put(cli, "#%s = %s\n\n", d->name, d->default_value);
    } else {
        put(cli, "#%s =    # %s\n\n", d->name, d->value);
    }
}

static void put_template_file(struct vxc_cli *cli)
{
    struct vxc_config_description d;
    const char *section = "";

    put(cli, "# Node configuration: vxcd --config FILE\n#\n# Every option is listed with its "
             "default; remove the leading # to set it. Flags\n# (--port 7400) and environment "
             "variables (VERTX_CLUSTER_PORT=7400) override this file.\n# Durations and sizes "
             "accept units: 500ms, 20s, 1h30m; 512M, 4G. Validate: vxc config check\n\n");
    for (size_t i = 0; vxc_config_describe(i, &d); i++) {
        if (strcmp(section, d.section) != 0) {
            section = d.section;
            put(cli, "[%s]\n\n", section);
        }
        put_option(cli, &d);
    }
}

static void put_option_rows(struct vxc_cli *cli)
{
    static const char *const columns[] = {"section", "option", "variable", "argument",
                                          "default", "bounds", "help",     NULL};
    struct vxc_config_description d;

    vxc_out_begin(&cli->out, columns);
    for (size_t i = 0; vxc_config_describe(i, &d); i++) {
        vxc_out_text(&cli->out, d.section);
        vxc_out_text(&cli->out, d.name);
        vxc_out_text(&cli->out, d.variable);
        vxc_out_text(&cli->out, d.value);
        vxc_out_text(&cli->out, d.default_value);
        vxc_out_text(&cli->out, d.range);
        vxc_out_text(&cli->out, d.help);
        vxc_out_end_row(&cli->out);
    }
    vxc_out_end(&cli->out);
}

int vxc_config_run_default(struct vxc_cli *cli)
{
    if (cli->out.mode == VXC_OUT_JSON || cli->out.mode == VXC_OUT_JSONL) {
        put_option_rows(cli);
    } else {
        put_template_file(cli);
    }
    return VXC_EXIT_DONE;
}
