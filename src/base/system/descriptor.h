/* Reserves the descriptors of the standard streams. */
#ifndef VXC_BASE_SYSTEM_DESCRIPTOR_H
#define VXC_BASE_SYSTEM_DESCRIPTOR_H

/* Opens /dev/null on any of descriptors 0, 1 and 2 that is closed. Otherwise a later file or socket
 * would get that number and receive printed output. Call it before opening anything. */
void vxc_descriptors_reserve_standard(void);

#endif
