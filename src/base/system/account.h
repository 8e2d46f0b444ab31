/* Which account owns the other end of a TCP connection within this machine.
 *
 * The kernel lists its sockets with their owners. A socket that its process has closed, or has not
 * accepted yet, has no inode and may be listed as root's, so such an entry proves nothing. Any
 * thread may call.
 */
#ifndef VXC_BASE_SYSTEM_ACCOUNT_H
#define VXC_BASE_SYSTEM_ACCOUNT_H

enum vxc_account_check {
    VXC_ACCOUNT_CHECK_OFF,        /* every account is trusted */
    VXC_ACCOUNT_CHECK_NETLINK,    /* one query per connection */
    VXC_ACCOUNT_CHECK_PROC,       /* a scan of /proc/net, which is all that gVisor has */
    VXC_ACCOUNT_CHECK_IMPOSSIBLE, /* no account is trusted */
};

enum vxc_account {
    VXC_ACCOUNT_TRUSTED, /* this process's, or root */
    VXC_ACCOUNT_OTHER,
    VXC_ACCOUNT_GONE,    /* the other end is closed, or the query has failed */
    VXC_ACCOUNT_UNKNOWN, /* VXC_ACCOUNT_CHECK_IMPOSSIBLE */
};

/* The fastest check that finds this listening socket; never VXC_ACCOUNT_CHECK_OFF. */
enum vxc_account_check vxc_account_choose_check(int listening_fd);

/* `is_dialed`: this process opened the connection, which the other may not have accepted yet. */
enum vxc_account vxc_account_of_peer(enum vxc_account_check check, int fd, bool is_dialed);

#endif
