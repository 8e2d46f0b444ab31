/* Packet loss on loopback, without privileges. */
#ifndef VXC_TESTS_LIB_PACKET_LOSS_H
#define VXC_TESTS_LIB_PACKET_LOSS_H

#include <linux/filter.h>
#include <stdbool.h>
#include <sys/socket.h>

/* Makes the kernel drop every packet that arrives for this socket. */
static inline bool drop_incoming_packets(int fd)
{
    struct sock_filter drop = BPF_STMT(BPF_RET | BPF_K, 0);
    const struct sock_fprog program = {.len = 1, .filter = &drop};

    return setsockopt(fd, SOL_SOCKET, SO_ATTACH_FILTER, &program, sizeof program) == 0;
}

#endif
