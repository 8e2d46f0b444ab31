#include "tools/vxc/import/input.h"

#include "base/limits.h"
#include "client/payload/payload.h"
#include "storage/disk/disk.h"
#include "storage/snapshot/unnamed.h"
#include "tools/vxc/typed/show.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <poll.h>
#include <sys/mman.h>
#include <sys/signalfd.h>
#include <sys/stat.h>
#include <unistd.h>

/* The largest name, key and value fit when each of their bytes is written as \uNNNN. */
constexpr unsigned LINE_SIZE_MAX =
    6u * (VXC_NAME_SIZE_MAX + VXC_KEY_SIZE_MAX + VXC_VALUE_SIZE_MAX) + 4u * VXC_KIB;
/* Bytes of an incomplete line to examine, so that a huge array is rejected early. */
constexpr size_t PREVIEW_SIZE = (size_t)256 * VXC_KIB;

enum {
    /* Bytes of a pipe that are kept in memory if there is no writable temporary directory. */
    MEMORY_SPOOL_BYTES_MAX = 32 * VXC_MIB,
    COPY_SIZE = 64 * VXC_KIB, /* at most the size of one vxc_lines_read() */
};

bool vxc_import_is_restore(const struct vxc_import_input *in)
{
    return in->kind == VXC_ENTRY_OF_NAMESPACE || vxc_cli_has(in->cli, VXC_OPTION_REPLACE);
}

/* ---- lines ---- */

struct vxc_bytes vxc_import_name_of(const struct vxc_import_input *in,
                                    const struct vxc_entry_line *line)
{
    return line->kind == VXC_ENTRY_OF_COUNTERS  ? line->key
           : in->kind == VXC_ENTRY_OF_NAMESPACE ? line->name
                                                : in->name;
}

struct vxc_request vxc_import_request_of(const struct vxc_import_input *in,
                                         const struct vxc_entry_line *line)
{
    static const struct {
        int write, create;
    } calls[] = {
        [VXC_ENTRY_OF_MAP] = {VXC_CALL_MAP_PUT, VXC_CALL_MAP_CREATE},
        [VXC_ENTRY_OF_SET] = {VXC_CALL_SET_ADD, VXC_CALL_SET_CREATE},
        [VXC_ENTRY_OF_MULTIMAP] = {VXC_CALL_MULTIMAP_PUT, VXC_CALL_MULTIMAP_CREATE},
        [VXC_ENTRY_OF_COUNTERS] = {.write = VXC_CALL_COUNTER_COMPARE_AND_SET},
    };
    struct vxc_request request =
        vxc_request(line->is_object ? calls[line->kind].create : calls[line->kind].write);

    request.name = vxc_import_name_of(in, line);
    if (line->kind == VXC_ENTRY_OF_COUNTERS) {
        request.number = line->number;
    } else if (line->kind == VXC_ENTRY_OF_SET) {
        request.value = line->key;
    } else {
        request.key = line->key;
        request.value = line->value;
        request.ttl_ms = line->ttl_ms;
    }
    return request;
}

[[nodiscard]] static int fail_line(const struct vxc_import_input *in, int status, const char *what)
{
    return vxc_cli_fail(in->cli, status, "line %" PRIu64 ": %s", in->lines.number, what);
}

[[nodiscard]] static int fail_invalid_line(const struct vxc_import_input *in, struct vxc_slice text,
                                           const char *what)
{
    const int rv = fail_line(in, VXC_EXIT_USAGE, what);

    if (in->lines.at_end && text.data[0] == '{' && text.data[text.size - 1] != '}') {
        (void)fputs("  the input ends inside this line; did the export fail?\n", stderr);
    }
    return rv;
}

[[nodiscard]] static int parse_line(struct vxc_import_input *in, struct vxc_slice text,
                                    struct vxc_entry_line *line)
{
    const struct vxc_buffer *b = &in->lines.buffer;

    if (in->typed->encodes && !vxc_typed_encode_import_line(in->typed, in->kind == VXC_ENTRY_OF_MAP,
                                                            text, &in->encoded)) {
        return fail_invalid_line(in, text, in->typed->problem);
    }
    if (vxc_entry_line_read(in->kind, in->typed->encodes ? vxc_buffer_slice(&in->encoded) : text,
                            line) == VXC_OK) {
        in->has_begun = true;
        in->has_ended = line->kind == VXC_ENTRY_OF_NAMESPACE;
        return 0;
    }
    const struct vxc_slice rest =
        /* this line and all buffered ones */
        vxc_slice(text.data, (size_t)(b->data + b->size - text.data));
    const bool pairs = in->kind == VXC_ENTRY_OF_MAP || in->kind == VXC_ENTRY_OF_MULTIMAP;

    in->has_remedy =
        in->has_begun ? vxc_input_remedy_for_encoding(text, &in->remedy)
                      : vxc_input_remedy_for_format(rest, in->lines.encoding, pairs, &in->remedy);
    return fail_invalid_line(in, text, line->error_text);
}

void vxc_import_input_print_remedy(const struct vxc_import_input *in)
{
    if (in->has_remedy && !in->cli->quiet) {
        vxc_input_remedy_print(&in->remedy, in->lines.encoding, in->path, in->cli);
    }
}

int vxc_import_input_next(struct vxc_import_input *in, struct vxc_entry_line *line)
{
    struct vxc_slice text;

    if (vxc_lines_next(&in->lines, &text)) {
        return parse_line(in, text, line);
    }
    text = vxc_lines_partial(&in->lines);
    if (text.size < PREVIEW_SIZE || in->typed->encodes || /* with --type, a value may be any JSON */
        !vxc_entry_line_is_too_complex(vxc_slice(text.data, PREVIEW_SIZE))) {
        return 0;
    }
    in->lines.number++;
    return parse_line(in, text, line);
}

[[nodiscard]] static int process_buffered_lines(struct vxc_import_input *in, void *data,
                                                vxc_import_line_cb on_line)
{
    bool has_line = true;
    int rv = 0;

    while (rv == 0 && has_line) {
        struct vxc_entry_line line = {0};

        rv = vxc_import_input_next(in, &line);
        has_line = line.object != NULL;
        if (rv == 0 && has_line && !in->has_ended) {
            rv = on_line(data, &line);
        }
        vxc_entry_line_free(&line);
    }
    return rv != 0 ? rv : vxc_import_check_signal(in);
}

int vxc_import_input_check_end(const struct vxc_import_input *in)
{
    if (!in->has_begun && vxc_import_is_restore(in)) {
        return vxc_cli_fail(in->cli, VXC_EXIT_USAGE, "the input is empty; did the export fail?");
    }
    if (in->kind == VXC_ENTRY_OF_NAMESPACE && !in->has_ended) {
        return vxc_cli_fail(in->cli, VXC_EXIT_INTEGRITY,
                            "the input is truncated: its last line is not " VXC_ENTRY_LINE_END);
    }
    return 0;
}

int vxc_import_check_signal(const struct vxc_import_input *in)
{
    struct signalfd_siginfo info;

    return read(in->signal_fd, &info, sizeof info) == sizeof info
               ? vxc_cli_fail(in->cli, VXC_EXIT_SIGNAL + (int)info.ssi_signo, "interrupted")
               : 0;
}

/* ---- reading ---- */

[[nodiscard]] static int fail_io(const struct vxc_import_input *in)
{
    return vxc_cli_fail(in->cli, VXC_EXIT_USAGE, "%s: %s",
                        strcmp(in->path, "-") == 0 ? "standard input" : in->path,
                        errno == EBADF ? "the file descriptor is closed" : strerror(errno));
}

int vxc_import_input_read(struct vxc_import_input *in)
{
    const int code = vxc_lines_read(&in->lines);

    if (code == VXC_OK) {
        return 0;
    }
    if (code == VXC_EIO) {
        return fail_io(in);
    }
    if (code == VXC_ENOMEM) {
        return vxc_cli_fail_code(in->cli, code, "");
    }
    in->lines.number++; /* the error is in the next line */
    return fail_line(in, VXC_EXIT_USAGE,
                     code == VXC_EINVAL ? "invalid UTF-16"
                                        : "the line exceeds the size limit for a key and value");
}

static void free_lines(struct vxc_import_input *in)
{
    in->lines.fd = -1; /* keep the descriptor open */
    vxc_lines_free(&in->lines);
}

int vxc_import_input_rewind(struct vxc_import_input *in)
{
    const int fd = in->spool_fd >= 0 ? in->spool_fd : in->fd;

    free_lines(in);
    vxc_lines_init(&in->lines, fd, LINE_SIZE_MAX);
    in->has_begun = in->has_ended = false;
    return !in->is_stream && lseek(fd, in->start, SEEK_SET) < 0 ? fail_io(in) : 0;
}

int vxc_import_input_replay(struct vxc_import_input *in, void *data, vxc_import_line_cb on_line)
{
    int rv = vxc_import_input_rewind(in);

    while (rv == 0 && !in->lines.at_end) {
        rv = vxc_import_input_read(in);
        rv = rv != 0 ? rv : process_buffered_lines(in, data, on_line);
    }
    return rv;
}

/* ---- a pipe ---- */

[[nodiscard]] static int fail_spool(const struct vxc_import_input *in, int error)
{
    return vxc_cli_fail(in->cli, VXC_EXIT_REFUSED,
                        "cannot copy the input to a temporary file in %s: %s; set TMPDIR to a "
                        "directory with enough free space, or import from a file",
                        vxc_temporary_directory(), strerror(error));
}

struct spool {
    uint64_t size_max;
    int error; /* errno to report when size_max is exceeded */
};

[[nodiscard]] static int open_spool(struct vxc_import_input *in, struct spool *spool)
{
    *spool = (struct spool){.size_max = UINT64_MAX, .error = ENOSPC};
    in->spool_fd = vxc_unnamed_file_open_in_tmpdir();
    if (in->spool_fd < 0) {
        *spool = (struct spool){.size_max = MEMORY_SPOOL_BYTES_MAX, .error = errno};
        in->spool_fd = memfd_create("vxc-import", MFD_CLOEXEC);
    }
    return in->spool_fd < 0 ? fail_spool(in, spool->error) : vxc_import_input_rewind(in);
}

/* Appends available pipe data to the spool file, and reads it back. */
[[nodiscard]] static int spool_chunk(struct vxc_import_input *in)
{
    uint8_t piece[COPY_SIZE];
    const ssize_t size = read(in->fd, piece, sizeof piece);

    if (size < 0) {
        return errno == EINTR || errno == EAGAIN ? 0 : fail_io(in);
    }
    if (size > 0 && (vxc_disk_write(in->spool_fd, in->size, piece, (size_t)size) != 0 ||
                     vxc_disk_trickle_writeback(&in->spool_trickle, in->spool_fd,
                                                in->size + (uint64_t)size) != 0)) {
        return fail_spool(in, errno);
    }
    in->size += (uint64_t)size;
    return vxc_import_input_read(in);
}

[[nodiscard]] static int validate_pipe(struct vxc_import_input *in, void *data,
                                       vxc_import_line_cb on_line)
{
    struct spool spool;
    int rv = open_spool(in, &spool);

    while (rv == 0 && !in->lines.at_end) {
        struct pollfd ready[] = {{.fd = in->fd, .events = POLLIN},
                                 {.fd = in->signal_fd, .events = POLLIN}};

        if (in->size + COPY_SIZE > spool.size_max) {
            return fail_spool(in, spool.error);
        }
        /* if poll() is interrupted, no descriptor is ready and the loop repeats */
        (void)poll(ready, 2, -1);
        rv = ready[0].revents != 0 ? spool_chunk(in) : 0;
        rv = rv != 0 ? rv : process_buffered_lines(in, data, on_line);
    }
    return rv;
}

/* ---- the first pass ---- */

struct validation_pass {
    struct vxc_import_input *input;
    struct vxc_buffer payload;
    void *data;
    vxc_import_line_cb on_line;
};

/* Encoding the request applies the size limits of names, keys and values. */
static int validate_line(void *data, const struct vxc_entry_line *line)
{
    struct validation_pass *v = data;
    const struct vxc_request request = vxc_import_request_of(v->input, line);
    struct vxc_error err = {0};
    int code;

    vxc_buffer_clear(&v->payload);
    code = vxc_payload_write(&request, &v->payload, &err);
    return code != VXC_OK ? fail_line(v->input, vxc_cli_exit_status(v->input->cli, code),
                                      err.text[0] != '\0' ? err.text : vxc_strerror(code))
                          : v->on_line(v->data, line);
}

int vxc_import_input_validate(struct vxc_import_input *in, void *data, vxc_import_line_cb on_line)
{
    struct validation_pass v = {.input = in, .data = data, .on_line = on_line};
    struct stat status;
    int rv;

    if (fstat(in->fd, &status) != 0) {
        return fail_io(in);
    }
    if (S_ISREG(status.st_mode)) {
        in->is_file = strcmp(in->path, "-") != 0;
        in->start = lseek(in->fd, 0, SEEK_CUR);
        in->size = (uint64_t)(status.st_size - in->start);
    }
    in->is_stream = !S_ISREG(status.st_mode) && vxc_cli_has(in->cli, VXC_OPTION_ACKED) &&
                    !vxc_import_is_restore(in);
    if (in->is_stream) {
        return 0;
    }
    rv = S_ISREG(status.st_mode) ? vxc_import_input_replay(in, &v, validate_line)
                                 : validate_pipe(in, &v, validate_line);
    vxc_buffer_free(&v.payload);
    return rv != 0 ? rv : vxc_import_input_check_end(in);
}

int vxc_import_input_open(struct vxc_import_input *in)
{
    in->spool_fd = -1;
    in->fd = strcmp(in->path, "-") == 0 ? STDIN_FILENO : open(in->path, O_RDONLY | O_CLOEXEC);
    return in->fd < 0 ? fail_io(in) : 0;
}

void vxc_import_input_close(struct vxc_import_input *in)
{
    free_lines(in);
    vxc_buffer_free(&in->encoded);
    if (in->spool_fd >= 0) {
        (void)close(in->spool_fd); /* its contents are no longer needed */
    }
    if (in->fd > STDERR_FILENO) {
        (void)close(in->fd); /* read-only */
    }
}
