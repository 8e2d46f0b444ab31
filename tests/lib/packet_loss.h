/* Packet loss on loopback, without privileges. */
#ifndef VXC_TESTS_LIB_PACKET_LOSS_H
#define VXC_TESTS_LIB_PACKET_LOSS_H

#include <netinet/in.h>
#include <stdbool.h>
#include <sys/socket.h>

/* Makes the kernel drop every packet that arrives for this IPv4 socket, by requiring a TTL above
 * the default. A filter on a TCP socket needs privileges on newer kernels. */
static inline bool drop_incoming_packets(int fd)
{
    const int ttl = 255;

    return setsockopt(fd, IPPROTO_IP, IP_MINTTL, &ttl, sizeof ttl) == 0;
}

#endif
