#include "socket_error.h"

#include "base/error.h"
#include "base/planted.h"

#include <errno.h>

int vxc_socket_error_code(int error)
{
    switch (VXC_PLANTED(lease_timeout_counts_as_close) ? 0 : error) {
    case 0:
    case ECONNRESET:
    case EPIPE:
        return VXC_ECLOSED;
    case ETIMEDOUT:
    case EHOSTUNREACH: /* a timeout reports the last ICMP error, if there was one */
    case ENETUNREACH:
        return VXC_ETIMEOUT;
    case ENOBUFS:
    case ENOMEM:
        return VXC_ENOMEM;
    default:
        return VXC_EIO;
    }
}
