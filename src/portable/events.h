/* Emulates eventfds and pipes. They only connect threads, so the host is not involved. */
#ifndef VXC_PORTABLE_EVENTS_H
#define VXC_PORTABLE_EVENTS_H

#include <sys/types.h>

bool vxc_events_owns(int fd);
bool vxc_events_is_readable(int fd);
ssize_t vxc_events_read(int fd, void *bytes, size_t size);
ssize_t vxc_events_write(int fd, const void *bytes, size_t size);
int vxc_events_close(int fd);

#endif
