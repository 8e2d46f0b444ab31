/* Classifies how an established connection ended. */
#ifndef VXC_BASE_SYSTEM_SOCKET_ERROR_H
#define VXC_BASE_SYSTEM_SOCKET_ERROR_H

/* `error` is the errno of a failed read or write, or 0 for end of file. The result is VXC_ECLOSED
 * only if the peer closed or reset the connection. After any other failure, the peer may be alive
 * and unaware of it. */
[[nodiscard]] int vxc_socket_error_code(int error);

#endif
