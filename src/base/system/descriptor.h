/* The descriptors of the standard streams. */
#ifndef VXC_BASE_SYSTEM_DESCRIPTOR_H
#define VXC_BASE_SYSTEM_DESCRIPTOR_H

/* Opens those of 0, 1 and 2 that are closed, on /dev/null. Otherwise the next file or socket gets
 * that number, and what anybody prints is written into it. Before the program opens anything. */
void vxc_descriptors_fill(void);

#endif
