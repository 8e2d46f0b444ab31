#include "tools/vxc/text/terminal.h"

#include "base/bytes.h"
#include "base/error.h"
#include "tools/vxc/text/text.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <unistd.h>

/* The wrapper of stdout or stderr. `held` is an incomplete character from the last write. */
struct filtered_stream {
    FILE *file; /* NULL = not a terminal */
    int fd;
    enum vxc_text_escapes escapes;
    uint8_t held[VXC_UTF8_SIZE_MAX];
    size_t held_size;
};

static struct filtered_stream filtered_stdout = {.fd = STDOUT_FILENO};
static struct filtered_stream filtered_stderr = {.fd = STDERR_FILENO};
static bool status_drawn; /* a status line is on the screen */

/* ---- closed standard descriptors ---- */

static void reserve_closed_descriptors(void)
{
    for (int fd = STDIN_FILENO; fd <= STDERR_FILENO; fd++) {
        if (fcntl(fd, F_GETFD) < 0 && errno == EBADF) {
            /* open() returns the lowest free descriptor, which is `fd`. "/" exists in every
             * container, O_PATH allows no I/O, and children do not inherit it. */
            (void)open("/", O_PATH | O_CLOEXEC);
        }
    }
}

/* ---- streams ---- */

static bool write_all(int fd, const uint8_t *data, size_t size)
{
    while (size > 0) {
        const ssize_t n = write(fd, data, size);
        if (n < 0 && errno == EINTR) {
            continue;
        }
        if (n <= 0) {
            return false;
        }
        data += n;
        size -= (size_t)n;
    }
    return true;
}

/* The fopencookie() callback. Returns `size`, or 0 with errno set. */
static ssize_t on_write(void *cookie, const char *data, size_t size)
{
    struct filtered_stream *s = cookie;
    struct vxc_buffer all = {0}, visible = {0};
    bool done = false;

    vxc_terminal_erase_status();
    if (vxc_buffer_append(&all, s->held, s->held_size) == VXC_OK &&
        vxc_buffer_append(&all, data, size) == VXC_OK) {
        const size_t left = vxc_text_incomplete_suffix_size(vxc_buffer_slice(&all));
        const size_t whole = all.size - left;
        if (vxc_text_escape_lines(&visible, vxc_slice(all.data, whole), s->escapes) == VXC_OK) {
            memcpy(s->held, all.data + whole, left);
            s->held_size = left;
            done = write_all(s->fd, visible.data, visible.size);
        }
    }
    const int saved_errno = errno;
    vxc_buffer_free(&all);
    vxc_buffer_free(&visible);
    errno = saved_errno;
    return done ? (ssize_t)size : 0;
}

/* Returns a filtering stream if s->fd is a terminal, else `original`. */
static FILE *wrap_stream(struct filtered_stream *s, FILE *original, int buffering)
{
    static const cookie_io_functions_t functions = {.write = on_write};

    if (isatty(s->fd) != 1) {
        return original;
    }
    s->file = fopencookie(s, "w", functions);
    if (s->file == NULL || setvbuf(s->file, NULL, buffering, BUFSIZ) != 0) {
        /* Exit rather than print unfiltered output. */
        static const char text[] = "vxc: out of memory\n";
        (void)write_all(STDERR_FILENO, (const uint8_t *)text, sizeof text - 1);
        _exit(5); /* VXC_EXIT_REFUSED */
    }
    return s->file;
}

void vxc_terminal_init(void)
{
    reserve_closed_descriptors();
    stdout = wrap_stream(&filtered_stdout, stdout, _IOLBF);
    stderr = wrap_stream(&filtered_stderr, stderr, _IONBF);
}

bool vxc_is_terminal(FILE *file)
{
    if (file == filtered_stdout.file || file == filtered_stderr.file) {
        return file != NULL;
    }
    const int fd = fileno(file);
    return fd >= 0 && isatty(fd) == 1;
}

void vxc_terminal_expect_json(void)
{
    filtered_stdout.escapes = VXC_TEXT_ESCAPES_JSON;
}

int vxc_terminal_columns(FILE *file)
{
    const int fd = file == stderr ? STDERR_FILENO : STDOUT_FILENO;
    struct winsize size;

    return ioctl(fd, TIOCGWINSZ, &size) == 0 && size.ws_col > 0 ? size.ws_col : 80;
}

/* ---- the status line ---- */

void vxc_terminal_draw_status(const char *line)
{
    struct vxc_buffer text = {0};

    if (isatty(STDERR_FILENO) != 1) {
        return;
    }
    /* A longer line would wrap, and could not be erased. */
    const size_t width_max = (size_t)vxc_terminal_columns(stderr) - 1;
    if (vxc_buffer_put_u8(&text, '\r') == VXC_OK &&
        vxc_text_escape(&text, vxc_text_fit(vxc_slice_of_string(line), width_max)) == VXC_OK &&
        vxc_buffer_append(&text, "\033[K", 3) == VXC_OK) {
        (void)write_all(STDERR_FILENO, text.data, text.size); /* best effort */
        status_drawn = true;
    }
    vxc_buffer_free(&text);
}

void vxc_terminal_erase_status(void)
{
    if (status_drawn) {
        status_drawn = false;
        (void)write_all(STDERR_FILENO, (const uint8_t *)"\r\033[K", 4);
    }
}
