/* What the machine gives this process. */
#ifndef VXC_BASE_MACHINE_H
#define VXC_BASE_MACHINE_H

#include <stdbool.h>
#include <stdint.h>

/* Bytes of memory that the process may use: those of the machine, or fewer where a container or a
 * service has a limit (cgroup, version 1 or 2). */
uint64_t vxc_machine_memory(void);

/* The same from other files, for tests: `proc` stands for /proc/self, `cgroups` for
 * /sys/fs/cgroup. */
uint64_t vxc_machine_memory_limit(const char *proc, const char *cgroups);

/* Bytes of anonymous memory that this process has resident; 0 = unknown. */
uint64_t vxc_machine_memory_used(void);

/* Bytes of mapped files that it has resident; 0 = unknown. */
uint64_t vxc_machine_memory_mapped(void);

/* Page faults of one of its threads that have read the disk; 0 = none, or unknown. */
uint64_t vxc_machine_major_faults(int thread_id);

/* Sets whether this process may get new transparent huge pages; it keeps those that it has. Returns
 * whether the setting changed. */
bool vxc_machine_allow_huge_pages(bool allowed);

#endif
