/* The input of an import. It is validated before the first write and then read again, so a pipe is
 * copied to an unnamed temporary file. The exception is a stream: a pipe with --acked and without
 * --replace, whose writer may wait for each acknowledgment. It is read once and may be endless.
 *
 * The functions return 0, or an exit status after a message.
 */
#ifndef VXC_TOOLS_IMPORT_INPUT_H
#define VXC_TOOLS_IMPORT_INPUT_H

#include "storage/disk/disk.h"
#include "tools/vxc/cli.h"
#include "tools/vxc/text/entry_line.h"
#include "tools/vxc/text/input_remedy.h"
#include "tools/vxc/text/lines.h"
#include "tools/vxc/typed/typed.h"

struct vxc_import_input {
    /* set by the caller */
    struct vxc_cli *cli;
    enum vxc_entry_kind kind;
    struct vxc_bytes name;   /* of the map, set or multimap */
    const char *path;        /* of the file, or "-" */
    struct vxc_typed *typed; /* borrowed */
    int signal_fd;           /* borrowed */

    /* read-only */
    struct vxc_lines lines;
    bool is_file;   /* the input can be reopened by its path */
    bool is_stream; /* not validated in advance */
    uint64_t size;  /* bytes; 0 if unknown */

    /* private */
    int fd;
    int spool_fd; /* -1 for a regular file */
    off_t start;  /* offset of the input in a regular file */
    struct vxc_disk_writeback_progress spool_trickle;
    bool has_begun, has_ended;
    /* the current line, with its key and value encoded as --type requires */
    struct vxc_buffer encoded;
    bool has_remedy;
    struct vxc_input_remedy remedy;
};

/* Called for each line except the end marker. Returns 0 or an exit status. */
typedef int (*vxc_import_line_cb)(void *data, const struct vxc_entry_line *line);

/* Whether the import replaces an object or fills a namespace. */
bool vxc_import_is_restore(const struct vxc_import_input *input);

/* The caller must close the input even if opening fails. */
[[nodiscard]] int vxc_import_input_open(struct vxc_import_input *input);
void vxc_import_input_close(struct vxc_import_input *input);

/* Runs the first pass, unless the input is a stream. Fails on an invalid line, truncation or a
 * signal. Needs no connection. */
[[nodiscard]] int vxc_import_input_validate(struct vxc_import_input *input, void *data,
                                            vxc_import_line_cb on_line);
/* Reads the input again. Not for streams. */
[[nodiscard]] int vxc_import_input_replay(struct vxc_import_input *input, void *data,
                                          vxc_import_line_cb on_line);

/* Starts the final pass, which writes the data. Then call vxc_import_input_next() for each line,
 * and vxc_import_input_read() whenever no line is buffered and lines.fd is readable. */
[[nodiscard]] int vxc_import_input_rewind(struct vxc_import_input *input);
[[nodiscard]] int vxc_import_input_read(struct vxc_import_input *input);
/* line->object stays NULL if no complete line is buffered. Free the line in any case. */
[[nodiscard]] int vxc_import_input_next(struct vxc_import_input *input,
                                        struct vxc_entry_line *line);
/* After the last line: fails if the input was truncated, or is empty and must not be. */
[[nodiscard]] int vxc_import_input_check_end(const struct vxc_import_input *input);

/* After an invalid line: prints a command that converts the input, if one is known. */
void vxc_import_input_print_remedy(const struct vxc_import_input *input);

/* Fails if a signal has arrived. */
[[nodiscard]] int vxc_import_check_signal(const struct vxc_import_input *input);

/* The name of the map, set, multimap or counter that a line writes to. */
struct vxc_bytes vxc_import_name_of(const struct vxc_import_input *input,
                                    const struct vxc_entry_line *line);
/* Builds a line's write request, which borrows from the line. A counter's request expects the value
 * 0. */
struct vxc_request vxc_import_request_of(const struct vxc_import_input *input,
                                         const struct vxc_entry_line *line);

#endif
