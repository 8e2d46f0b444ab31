#include "tools/vxc/text/progress.h"

#include "base/system/clock.h"
#include "tools/vxc/text/terminal.h"

#include <signal.h>
#include <sys/signalfd.h>
#include <unistd.h>

enum { WIDTH = 30, REDRAW_MS = 100 };

static uint64_t now_ns(void)
{
    const struct vxc_clock *clock = vxc_clock_system();

    return clock->monotonic_ns(clock->data);
}

void vxc_bar_init(struct vxc_bar *bar, const struct vxc_cli *cli)
{
    *bar = (struct vxc_bar){.enabled = !cli->quiet && isatty(STDERR_FILENO) == 1};
}

void vxc_bar_draw(struct vxc_bar *bar, const char *step, double fraction, const char *text)
{
    char cells[WIDTH + 1];
    char line[160];

    if (!bar->enabled) {
        return;
    }
    fraction = fraction < 1 ? fraction : 1;
    memset(cells, '.', WIDTH);
    memset(cells, '#', (size_t)(fraction * (double)WIDTH));
    cells[WIDTH] = '\0';
    (void)snprintf(line, sizeof line, "%-11s [%s] %3.0f %%%s", step, cells, fraction * 100, text);
    vxc_terminal_draw_status(line);
    bar->drawn = true;
}

void vxc_bar_clear(struct vxc_bar *bar)
{
    if (bar->drawn) {
        vxc_terminal_erase_status();
        bar->drawn = false;
    }
}

static void draw(struct vxc_progress_bar *bar, uint64_t done, uint64_t total)
{
    static const char *const steps[] = {"starting",  "writing",  "checking",
                                        "unpacking", "scanning", "fetching"};
    const double seconds = (double)(now_ns() - bar->began_ns) / 1e9;
    const double fraction = total == 0 ? 0 : (double)done / (double)total; /* 0 = unknown */
    char left[32] = "";
    char text[64];

    if (fraction > 0 && fraction < 1) {
        (void)snprintf(left, sizeof left, "  %.0f s left", seconds / fraction - seconds);
    }
    (void)snprintf(text, sizeof text, "  %.0f MB/s%s",
                   seconds > 0 ? (double)done / seconds / 1e6 : 0, left);
    vxc_bar_draw(&bar->bar, steps[bar->step], fraction, text);
}

bool vxc_progress_is_canceled(struct vxc_progress_bar *bar)
{
    struct signalfd_siginfo info;

    if (bar->signal_seen == 0 && read(bar->signal_fd, &info, sizeof info) == (ssize_t)sizeof info) {
        bar->signal_seen = (int)info.ssi_signo;
    }
    return bar->signal_seen != 0;
}

static bool on_progress(void *data, enum vxc_snapshot_step step, uint64_t done, uint64_t total)
{
    struct vxc_progress_bar *bar = data;
    const uint64_t now = now_ns();

    if (step != bar->step || bar->began_ns == 0) {
        bar->step = step;
        bar->began_ns = now;
        bar->drawn_ns = 0;
    }
    if (bar->bar.enabled && (now - bar->drawn_ns >= REDRAW_MS * 1000000ull || done == total)) {
        bar->drawn_ns = now;
        draw(bar, done, total);
    }
    return !vxc_progress_is_canceled(bar);
}

int vxc_progress_begin(struct vxc_cli *cli, struct vxc_progress_bar *bar)
{
    *bar = (struct vxc_progress_bar){.signal_seen = 0};
    vxc_bar_init(&bar->bar, cli);
    bar->hooks = (struct vxc_snapshot_progress){.data = bar, .on_progress = on_progress};
    (void)sigprocmask(SIG_BLOCK, NULL, &bar->mask_before);
    return vxc_cli_open_signal_fd(cli, 0, &bar->signal_fd);
}

void vxc_progress_end(struct vxc_progress_bar *bar)
{
    vxc_bar_clear(&bar->bar);
    (void)close(bar->signal_fd); /* the signals stay blocked, as most commands exit soon */
}

void vxc_progress_unblock_signals(const struct vxc_progress_bar *bar)
{
    (void)sigprocmask(SIG_SETMASK, &bar->mask_before, NULL);
}
