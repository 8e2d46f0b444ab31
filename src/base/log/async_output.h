/* What the process says on its standard streams, without waiting for whoever reads them.
 *
 * A pager, a terminal after Ctrl-S or a service that collects logs may stand still for hours. So
 * lines are queued, and a thread writes them, which lives for as long as there is something to
 * write. What the queue has no room for is left out and counted; so is what cannot be written. Any
 * thread may call. */
#ifndef VXC_BASE_LOG_ASYNC_OUTPUT_H
#define VXC_BASE_LOG_ASYNC_OUTPUT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Writes the line that tells how many were left out, and how many of those were audit lines, with
 * its newline; returns its bytes. */
typedef size_t (*vxc_async_output_left_out_cb)(char *line, size_t size, uint64_t lines,
                                               uint64_t audit_lines);

/* Queues whole lines of at most VXC_ASYNC_OUTPUT_SIZE_MAX bytes for STDOUT_FILENO or STDERR_FILENO. When
 * some have been left out, `left_out` (may be NULL) tells of it as soon as there is room again. */
void vxc_async_output_write(int stream, const char *lines, size_t size,
                            vxc_async_output_left_out_cb left_out);

/* The same for one line of the audit log, on stderr. When the queue is full, these lines have
 * another VXC_ASYNC_OUTPUT_AUDIT_SIZE bytes, and those of operators' requests VXC_ASYNC_OUTPUT_OPERATOR_SIZE more. */
void vxc_async_output_write_audit(const char *line, size_t size, bool is_of_operator,
                                  vxc_async_output_left_out_cb left_out);

/* Waits until all is written, or until nothing more was taken for this time; false: something is
 * left. A normal end of the process does this by itself. */
bool vxc_async_output_rest(int stream, unsigned patience_ms);

/* Writes to stderr before the process ends at once: the lines are queued in any case, and waited
 * for as above. */
void vxc_async_output_last(const char *lines, size_t size);

/* Makes of each line of last words, which comes without its end, what is written in its place, with
 * an end; returns the bytes. NULL: they are written as they are. */
typedef size_t (*vxc_async_output_shape_cb)(char *out, size_t size, const char *line,
                                            size_t line_size);
void vxc_async_output_shape_last(vxc_async_output_shape_cb shape);

/* Replaces each byte that a terminal would obey, and each line end, by "?". For names and texts of
 * others that get into messages. What is cut off inside a character stays. */
void vxc_async_output_tame(char *text);

#endif
