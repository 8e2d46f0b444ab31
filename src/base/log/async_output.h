/* Non-blocking output to stdout and stderr.
 *
 * A pager, a paused terminal or a log collector may stop reading for hours, so lines are queued for
 * a thread that runs while there is output. Lines that do not fit or cannot be written are dropped
 * and counted. Thread-safe.
 */
#ifndef VXC_BASE_LOG_ASYNC_OUTPUT_H
#define VXC_BASE_LOG_ASYNC_OUTPUT_H

#include <stddef.h>
#include <stdint.h>

/* Formats the line that reports `lines` dropped lines, `audit_lines` included, with its newline.
 * Returns its size. */
typedef size_t (*vxc_async_output_dropped_cb)(char *line, size_t size, uint64_t lines,
                                              uint64_t audit_lines);

/* Queues whole lines of at most VXC_ASYNC_OUTPUT_SIZE_MAX bytes for STDOUT_FILENO or STDERR_FILENO.
 * `on_dropped` (may be NULL) reports dropped lines once there is space again. */
void vxc_async_output_write(int stream, const char *lines, size_t size,
                            vxc_async_output_dropped_cb on_dropped);

/* Queues one audit line for stderr. Audit lines may exceed a full queue by
 * VXC_ASYNC_OUTPUT_AUDIT_SIZE bytes, and operators' ones by VXC_ASYNC_OUTPUT_OPERATOR_SIZE more. */
void vxc_async_output_write_audit(const char *line, size_t size, bool is_operator,
                                  vxc_async_output_dropped_cb on_dropped);

/* Waits until the queue is empty, or makes no progress for timeout_ms. Returns false if output
 * remains. A normal exit does this automatically. */
bool vxc_async_output_flush(int stream, unsigned timeout_ms);

/* Writes to stderr before an immediate exit. The lines use reserved queue space, and the call waits
 * like vxc_async_output_flush(). */
void vxc_async_output_write_fatal(const char *lines, size_t size);

/* Reformats one line of vxc_async_output_write_fatal(). The input has no newline; the output has
 * one. Returns its size. NULL leaves the lines unchanged. */
typedef size_t (*vxc_async_output_format_cb)(char *out, size_t size, const char *line,
                                             size_t line_size);
void vxc_async_output_set_fatal_format(vxc_async_output_format_cb formatter);

/* Replaces the bytes of control characters and line breaks with "?", for untrusted text in
 * messages. A truncated character is left as it is. */
void vxc_async_output_sanitize(char *text);

#endif
