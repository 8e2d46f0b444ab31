/* Ends a process whose shutdown hangs. That is as safe as a power failure.
 *
 * A shutdown has two parts. The event loop finishes the requests in flight and hands over, within 5
 * s unless it hangs. Then the node writes its state and frees its memory, which may take any time
 * as long as the process shows activity (storage/disk/activity.h). Activity does not count in the
 * first part, where it could come from a loop that spins or from health probes.
 *
 * No function here waits for the node, a disk or the reader of the server log.
 */
#ifndef VXC_VXCD_SHUTDOWN_H
#define VXC_VXCD_SHUTDOWN_H

#include "base/log/logger.h"

/* Starts the watchdog. Call it once. Copies the logger and the path of the data directory. */
void shutdown_start_watchdog(const struct vxc_logger *logger, const char *data);
/* Begins the second part. */
void shutdown_count_activity_as_progress(void);

/* Exits without any cleanup, after giving the server log a second to take its last lines. */
[[noreturn]] void shutdown_exit_now(int status);

#endif
