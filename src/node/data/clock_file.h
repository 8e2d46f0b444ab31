/* DIR/clock: the replica's time record (consensus/policy/stamp.h), from which a restarted node
 * learns how long the node was stopped. docs/reference/format.md has the layout.
 *
 * The file is overwritten in place and never flushed: the page cache outlives the process. No
 * failure is reported, because without a record TTLs only expire later. Periodic writes run on a
 * thread, so that an unresponsive disk does not block the loop. Call from the loop thread only.
 */
#ifndef VXC_NODE_DATA_CLOCK_FILE_H
#define VXC_NODE_DATA_CLOCK_FILE_H

#include "consensus/replica/replica.h"
#include "node/data/identity.h"

struct vxc_clock_file;
struct vxc_loop;

/* Call after vxc_identity_register_start(). Only the record of the directory's previous start is
 * accepted, because a release that does not maintain the file may have run in between. `loop` is
 * borrowed, and is woken when the thread completes a write. VXC_ENOMEM. */
[[nodiscard]] int vxc_clock_file_open(const struct vxc_identity *identity, struct vxc_loop *loop,
                                      struct vxc_clock_file **file, struct vxc_error *err);
/* Completes a pending write. Accepts NULL. */
void vxc_clock_file_close(struct vxc_clock_file *file);

/* Returns the time options for a starting replica, with the latest record. The options borrow
 * `file`. */
struct vxc_time_options vxc_clock_file_options(struct vxc_clock_file *file, bool trust_wall_clock);

/* For tools, on any thread: reads the record written by start number `life`. False if there is
 * none. */
bool vxc_clock_file_read(int directory, uint64_t incarnation, uint64_t life,
                         struct vxc_time_record *record);

#endif
