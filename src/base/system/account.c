#include "base/system/account.h"

#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/sock_diag.h>
#include <netinet/in.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

enum {
    STATE_LISTEN = 10,     /* the kernel's TCP_LISTEN */
    LOOPBACK_DEVICE = 1,   /* the same index in every network namespace */
    MAPPED_IPV4_WORD = 3,  /* where an IPv4 address is in its IPv6 form */
    REPLY_SIZE_MAX = 1024, /* bytes; only the beginning of a reply is needed */
};

/* One end of a connection. An IPv4 address is mapped to IPv6, as a dual-stack socket has it. */
struct end {
    uint32_t address[4]; /* in network byte order */
    uint16_t port;       /* in host byte order */
};

/* remote.port 0 = the socket that listens at `local` */
struct socket_key {
    struct end local, remote;
};

struct socket_entry {
    unsigned long state, uid, inode;
};

static struct end ipv4_end(uint32_t address, uint16_t port)
{
    return (struct end){.address = {0, 0, htonl(0xffff), address}, .port = port};
}

static bool is_ipv4(const struct end *end)
{
    return end->address[0] == 0 && end->address[1] == 0 && end->address[2] == htonl(0xffff);
}

static bool read_end(int fd, bool is_remote, struct end *end)
{
    union {
        struct sockaddr any;
        struct sockaddr_in v4;
        struct sockaddr_in6 v6;
    } name = {.v6 = {0}};
    socklen_t size = sizeof name;

    if ((is_remote ? getpeername(fd, &name.any, &size) : getsockname(fd, &name.any, &size)) != 0) {
        return false;
    }
    *end = ipv4_end(name.v4.sin_addr.s_addr, ntohs(name.v4.sin_port));
    if (name.any.sa_family == AF_INET6) {
        memcpy(end->address, &name.v6.sin6_addr, sizeof end->address);
    }
    return true;
}

/* ---- netlink ---- */

static bool query_netlink(const struct socket_key *key, struct socket_entry *entry)
{
    const size_t first_word = is_ipv4(&key->local) ? MAPPED_IPV4_WORD : 0;
    const size_t address_size = sizeof key->local.address - first_word * sizeof(uint32_t);
    struct {
        struct nlmsghdr head;
        struct inet_diag_req_v2 body;
    } request = {
        .head = {.nlmsg_len = sizeof request,
                 .nlmsg_type = SOCK_DIAG_BY_FAMILY,
                 .nlmsg_flags = NLM_F_REQUEST},
        .body = {.sdiag_family = first_word != 0 ? AF_INET : AF_INET6,
                 .sdiag_protocol = IPPROTO_TCP,
                 .idiag_states = UINT32_MAX,
                 .id = {.idiag_sport = htons(key->local.port),
                        .idiag_dport = htons(key->remote.port),
                        .idiag_if = LOOPBACK_DEVICE,
                        .idiag_cookie = {INET_DIAG_NOCOOKIE, INET_DIAG_NOCOOKIE}}},
    };
    struct {
        struct nlmsghdr head;
        struct inet_diag_msg body;
        uint8_t attributes[REPLY_SIZE_MAX];
    } reply = {};
    const int fd = socket(AF_NETLINK, SOCK_DGRAM | SOCK_CLOEXEC, NETLINK_SOCK_DIAG);

    if (fd < 0) {
        return false;
    }
    memcpy(request.body.id.idiag_src, key->local.address + first_word, address_size);
    memcpy(request.body.id.idiag_dst, key->remote.address + first_word, address_size);
    /* The kernel has replied when send() returns. */
    const bool is_found = send(fd, &request, sizeof request, 0) > 0 &&
                          recv(fd, &reply, sizeof reply, MSG_DONTWAIT) > 0 &&
                          reply.head.nlmsg_type == SOCK_DIAG_BY_FAMILY;

    (void)close(fd); /* nothing is buffered */
    *entry =
        (struct socket_entry){reply.body.idiag_state, reply.body.idiag_uid, reply.body.idiag_inode};
    return is_found;
}

/* ---- /proc/net ---- */

/* Parses ADDRESS:PORT. The address is one or four words of eight hexadecimal digits. */
static struct end parse_end(const char *text)
{
    const size_t digits = strcspn(text, ":");
    struct end end = {.port = (uint16_t)strtoul(text + digits + (text[digits] == ':'), NULL, 16)};

    for (size_t i = 0; i < digits / 8 && i < 4; i++) {
        char word[9] = "";

        memcpy(word, text + 8 * i, 8);
        end.address[i] = (uint32_t)strtoul(word, NULL, 16);
    }
    return digits == 8 ? ipv4_end(end.address[0], end.port) : end;
}

static bool are_equal(const struct end *a, const struct end *b)
{
    return a->port == b->port && memcmp(a->address, b->address, sizeof a->address) == 0;
}

static bool matches(const struct socket_key *key, const struct socket_key *listed, bool listens)
{
    const struct end any_ipv4 = ipv4_end(INADDR_ANY, key->local.port);
    const struct end any = {.port = key->local.port};

    if (key->remote.port != 0) {
        return are_equal(&listed->local, &key->local) && are_equal(&listed->remote, &key->remote);
    }
    return listens && (are_equal(&listed->local, &key->local) || are_equal(&listed->local, &any) ||
                       (is_ipv4(&key->local) && are_equal(&listed->local, &any_ipv4)));
}

static bool scan_table(const char *path, const struct socket_key *key, struct socket_entry *entry)
{
    FILE *file = fopen(path, "re");
    char line[256], local[40], remote[40], state[3], uid[12], inode[24];
    bool is_found = false;

    while (file != NULL && !is_found && fgets(line, sizeof line, file) != NULL) {
        if (sscanf(line, "%*s %39s %39s %2s %*s %*s %*s %11s %*s %23s", local, remote, state, uid,
                   inode) == 5) {
            const struct socket_key listed = {parse_end(local), parse_end(remote)};

            *entry = (struct socket_entry){strtoul(state, NULL, 16), strtoul(uid, NULL, 10),
                                           strtoul(inode, NULL, 10)};
            is_found = entry->inode != 0 && matches(key, &listed, entry->state == STATE_LISTEN);
        }
    }
    if (file != NULL) {
        (void)fclose(file); /* opened read-only */
    }
    return is_found;
}

/* ---- the owner ---- */

static bool find_owner(enum vxc_account_check check, const struct socket_key *key, uid_t *uid)
{
    struct socket_entry entry = {};
    const bool is_found = check == VXC_ACCOUNT_CHECK_NETLINK
                              ? query_netlink(key, &entry)
                              : scan_table("/proc/self/net/tcp", key, &entry) ||
                                    scan_table("/proc/self/net/tcp6", key, &entry);

    *uid = (uid_t)entry.uid;
    /* Without such a connection, netlink returns the socket that listens at its local end. */
    return is_found && entry.inode != 0 && (entry.state == STATE_LISTEN) == (key->remote.port == 0);
}

enum vxc_account_check vxc_account_choose_check(int listening_fd)
{
    struct socket_key key = {};
    uid_t uid;

    if (!read_end(listening_fd, false, &key.local)) {
        return VXC_ACCOUNT_CHECK_IMPOSSIBLE;
    }
    return find_owner(VXC_ACCOUNT_CHECK_NETLINK, &key, &uid) ? VXC_ACCOUNT_CHECK_NETLINK
           : find_owner(VXC_ACCOUNT_CHECK_PROC, &key, &uid)  ? VXC_ACCOUNT_CHECK_PROC
                                                             : VXC_ACCOUNT_CHECK_IMPOSSIBLE;
}

enum vxc_account vxc_account_of_peer(enum vxc_account_check check, int fd, bool is_dialed)
{
    struct socket_key key; /* of the other end's socket */
    uid_t uid;

    if (check == VXC_ACCOUNT_CHECK_OFF || check == VXC_ACCOUNT_CHECK_IMPOSSIBLE) {
        return check == VXC_ACCOUNT_CHECK_OFF ? VXC_ACCOUNT_TRUSTED : VXC_ACCOUNT_UNKNOWN;
    }
    if (!read_end(fd, true, &key.local) || !read_end(fd, false, &key.remote)) {
        return VXC_ACCOUNT_GONE;
    }
    if (!find_owner(check, &key, &uid) &&
        !(is_dialed && find_owner(check, &(struct socket_key){.local = key.local}, &uid))) {
        return VXC_ACCOUNT_GONE;
    }
    return uid == 0 || uid == geteuid() ? VXC_ACCOUNT_TRUSTED : VXC_ACCOUNT_OTHER;
}
