/* The memory that this process uses. memory_limit.h has the memory that it may use. */
#ifndef VXC_BASE_SYSTEM_MEMORY_USAGE_H
#define VXC_BASE_SYSTEM_MEMORY_USAGE_H

#include <stdint.h>

/* Bytes of anonymous memory that this process has resident; 0 = unknown. */
uint64_t vxc_process_anonymous_bytes(void);

/* Sets the bytes of anonymous memory that this process should stay within. */
void vxc_process_set_memory_budget(uint64_t bytes);
/* Bytes by which the anonymous memory is below that budget; UINT64_MAX if none is set. */
uint64_t vxc_process_memory_headroom(void);

/* Resident bytes of this process's mapped files; 0 = unknown. */
uint64_t vxc_process_mapped_file_bytes(void);

/* Major page faults of a thread of this process; 0 = none or unknown. */
uint64_t vxc_process_thread_major_faults(int thread_id);

/* Sets whether this process may get new transparent huge pages; it keeps those that it has. Returns
 * whether the setting changed. */
bool vxc_process_allow_huge_pages(bool allowed);

#endif
