#include "tools/vxc/top/screen.h"

#include "base/check.h"
#include "base/error.h"

#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <sys/signalfd.h>
#include <termios.h>
#include <unistd.h>

/* Switch to the alternate screen and hide the cursor, and the reverse. */
static const char enter[] = "\033[?1049h\033[?25l\033[H\033[J";
static const char leave[] = "\033[0m\033[?25h\033[?1049l";

/* Global, because a process has only one terminal. */
static struct {
    volatile sig_atomic_t open;
    bool has_keys;
    struct termios saved_termios;
    int signals;
    sigset_t mask;
} screen = {.signals = -1};

static void write_all(const void *data, size_t size)
{
    const char *at = data;

    while (size > 0) {
        const ssize_t n = write(STDOUT_FILENO, at, size);
        if (n < 0 && errno == EINTR) {
            continue;
        }
        if (n <= 0) {
            return; /* the terminal is gone; SIGHUP follows */
        }
        at += n;
        size -= (size_t)n;
    }
}

bool vxc_top_screen_is_supported(void)
{
    const char *term = getenv("TERM");
    return isatty(STDOUT_FILENO) == 1 && term != NULL && *term != '\0' && strcmp(term, "dumb") != 0;
}

/* Async-signal-safe. */
static void restore_terminal(void)
{
    if (screen.open) {
        screen.open = 0;
        write_all(leave, sizeof leave - 1);
        if (screen.has_keys) {
            (void)tcsetattr(STDIN_FILENO, TCSADRAIN, &screen.saved_termios);
        }
    }
}

static void enter_full_screen(void)
{
    struct termios raw;

    screen.has_keys = tcgetattr(STDIN_FILENO, &screen.saved_termios) == 0;
    if (screen.has_keys) {
        raw = screen.saved_termios;
        raw.c_lflag &= ~(tcflag_t)(ICANON | ECHO); /* ISIG stays: Ctrl-C and Ctrl-Z are signals */
        raw.c_cc[VMIN] = 1;
        raw.c_cc[VTIME] = 0;
        (void)tcsetattr(STDIN_FILENO, TCSADRAIN, &raw);
    }
    screen.open = 1;
    write_all(enter, sizeof enter - 1);
}

/* ---- crashes ---- */

static void on_crash(int number)
{
    restore_terminal();
    (void)raise(number); /* SA_RESETHAND has restored the default action */
}

static void on_fatal(void *data)
{
    (void)data;
    restore_terminal();
}

static struct vxc_fatal_hook fatal_cleanup = {.run = on_fatal};

static void install_crash_handlers(void)
{
    static const int fatal_signals[] = {SIGSEGV, SIGBUS, SIGFPE, SIGILL, SIGABRT};
    struct sigaction action = {.sa_handler = on_crash, .sa_flags = (int)SA_RESETHAND | SA_NODEFER};

    for (size_t i = 0; i < sizeof fatal_signals / sizeof fatal_signals[0]; i++) {
        (void)sigaction(fatal_signals[i], &action, NULL);
    }
    vxc_fatal_hook_add(&fatal_cleanup);
}

/* ---- public interface ---- */

int vxc_top_screen_open(void)
{
    static const int numbers[] = {SIGINT, SIGTERM, SIGHUP, SIGQUIT, SIGTSTP, SIGWINCH};
    sigset_t set;

    (void)sigemptyset(&set);
    for (size_t i = 0; i < sizeof numbers / sizeof numbers[0]; i++) {
        (void)sigaddset(&set, numbers[i]);
    }
    if (sigprocmask(SIG_BLOCK, &set, &screen.mask) != 0) {
        return errno;
    }
    screen.signals = signalfd(-1, &set, SFD_CLOEXEC | SFD_NONBLOCK);
    if (screen.signals < 0) {
        return errno;
    }
    install_crash_handlers();
    enter_full_screen();
    return 0;
}

void vxc_top_screen_close(void)
{
    restore_terminal();
    vxc_fatal_hook_remove(&fatal_cleanup);
    (void)close(screen.signals);
    screen.signals = -1;
    (void)sigprocmask(SIG_SETMASK, &screen.mask, NULL);
}

void vxc_top_screen_size(size_t *columns, size_t *lines)
{
    struct winsize size;
    const bool known =
        ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) == 0 && size.ws_col > 0 && size.ws_row > 0;

    *columns = known ? size.ws_col : 80;
    *lines = known ? size.ws_row : 24;
}

void vxc_top_screen_show(struct vxc_slice text)
{
    struct vxc_buffer all = {0};

    /* One write, to avoid showing a partial frame. */
    if (vxc_buffer_append(&all, "\033[H", 3) == VXC_OK &&
        vxc_buffer_append(&all, text.data, text.size) == VXC_OK) {
        write_all(all.data, all.size);
    }
    vxc_buffer_free(&all);
}

int vxc_top_screen_signal_fd(void)
{
    return screen.signals;
}

int vxc_top_screen_key_fd(void)
{
    return screen.has_keys ? STDIN_FILENO : -1;
}

int vxc_top_screen_handle_signals(void)
{
    struct signalfd_siginfo info;

    while (read(screen.signals, &info, sizeof info) == (ssize_t)sizeof info) {
        if (info.ssi_signo == SIGTSTP) {
            restore_terminal();
            (void)raise(SIGSTOP); /* until fg or bg */
            enter_full_screen();
        } else if (info.ssi_signo != SIGWINCH) {
            return (int)info.ssi_signo;
        } else {
            write_all("\033[J", 3); /* erase leftovers from the old window size */
        }
    }
    return 0;
}
