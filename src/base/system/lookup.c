#define _GNU_SOURCE /* pthread_setname_np */
#include "base/system/lookup.h"

#include "base/check.h"
#include "base/limits.h"
#include "base/system/clock.h"
#include "base/system/thread.h"
#include "base/text/endpoint.h"

#include <errno.h>
#include <netdb.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

enum slot_state {
    SLOT_FREE,
    SLOT_RUNNING, /* its thread is running and reads `host` */
    SLOT_CACHED,  /* holds a result that had no waiter */
};

/* One name being resolved, shared by its waiters. */
struct lookup_slot {
    enum slot_state state;
    char host[VXC_ENDPOINT_HOST_MAX];
    uint64_t since_ms; /* start time or, if cached, completion time */
    LIST_HEAD(, vxc_lookup) waiters;
    struct vxc_addresses found;
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER; /* guards the slots and their waiters */
static struct lookup_slot slots[VXC_CLIENT_LOOKUPS_MAX];

/* ---- addresses ---- */

/* Copies the addresses from getaddrinfo(), without ports. */
static void read_addresses(struct vxc_addresses *addresses, const struct addrinfo *found)
{
    addresses->count = 0;
    for (; found != NULL && addresses->count < VXC_ADDRESSES_MAX; found = found->ai_next) {
        union vxc_address *address = &addresses->list[addresses->count];
        if ((found->ai_family == AF_INET || found->ai_family == AF_INET6) &&
            found->ai_addrlen <= sizeof *address) {
            memset(address, 0, sizeof *address);
            memcpy(address, found->ai_addr, found->ai_addrlen);
            addresses->count++;
        }
    }
}

socklen_t vxc_address_set_port(union vxc_address *address, const char *port)
{
    const in_port_t number = htons((in_port_t)strtoul(port, NULL, 10)); /* already validated */

    if (address->any.sa_family == AF_INET6) {
        address->ipv6.sin6_port = number;
        return sizeof address->ipv6;
    }
    address->ipv4.sin_port = number;
    return sizeof address->ipv4;
}

[[nodiscard]] static int resolve(const char *host, int flags, struct vxc_addresses *addresses,
                                 int *saved_errno)
{
    const struct addrinfo hints = {.ai_socktype = SOCK_STREAM, .ai_flags = flags};
    struct addrinfo *found = NULL;
    const int code = getaddrinfo(host, NULL, &hints, &found);

    *saved_errno = errno;
    addresses->count = 0;
    if (code != 0) {
        return code;
    }
    read_addresses(addresses, found);
    freeaddrinfo(found);
    return addresses->count == 0 ? EAI_NONAME : 0;
}

/* ---- called with the lock ---- */

static void notify_waiter(struct vxc_lookup *waiter, int code, int saved_errno,
                          const struct vxc_addresses *found)
{
    const uint64_t one = 1;

    LIST_REMOVE(waiter, link);
    waiter->is_waiting = false;
    waiter->code = code;
    waiter->saved_errno = saved_errno;
    waiter->found = *found;
    (void)!write(waiter->fd, &one, sizeof one); /* a single eventfd write cannot block */
}

static void notify_waiters(struct lookup_slot *slot, int code, int saved_errno,
                           const struct vxc_addresses *found)
{
    struct vxc_lookup *waiter;

    while ((waiter = LIST_FIRST(&slot->waiters)) != NULL) {
        notify_waiter(waiter, code, saved_errno, found);
    }
}

/* Returns the newest slot with this name and state, or NULL. */
static struct lookup_slot *find_slot(const char *host, enum slot_state state)
{
    struct lookup_slot *newest = NULL;

    for (size_t i = 0; i < VXC_CLIENT_LOOKUPS_MAX; i++) {
        struct lookup_slot *slot = &slots[i];
        if (slot->state == state && strcmp(slot->host, host) == 0 &&
            (newest == NULL || slot->since_ms > newest->since_ms)) {
            newest = slot;
        }
    }
    return newest;
}

/* Returns a free slot, else a cached one, else NULL. Also counts the running ones. */
static struct lookup_slot *find_available_slot(size_t *running)
{
    struct lookup_slot *available = NULL;

    *running = 0;
    for (size_t i = 0; i < VXC_CLIENT_LOOKUPS_MAX; i++) {
        *running += slots[i].state == SLOT_RUNNING;
        if (slots[i].state != SLOT_RUNNING && (available == NULL || slots[i].state == SLOT_FREE)) {
            available = &slots[i];
        }
    }
    return available;
}

/* ---- the thread ---- */

static void *run_resolver(void *data)
{
    struct lookup_slot *slot = data;
    struct vxc_addresses found;
    int saved_errno;
    int code;

    (void)pthread_setname_np(pthread_self(), "vxc-lookup");
    code = resolve(slot->host, 0, &found, &saved_errno);
    (void)pthread_mutex_lock(&lock);
    if (LIST_EMPTY(&slot->waiters) && code == 0) {
        slot->found = found;
        slot->since_ms = vxc_clock_ms(vxc_clock_system());
        slot->state = SLOT_CACHED;
    } else {
        notify_waiters(slot, code, saved_errno, &found);
        slot->state = SLOT_FREE;
    }
    (void)pthread_mutex_unlock(&lock);
    return NULL;
}

[[nodiscard]] static int start_resolver(struct lookup_slot *slot, const char *host, uint64_t now_ms,
                                        struct vxc_error *err)
{
    pthread_t thread;
    int rv;

    memcpy(slot->host, host, strlen(host) + 1); /* the caller has checked the length */
    slot->since_ms = now_ms;
    LIST_INIT(&slot->waiters);
    rv = vxc_thread_create(&thread, run_resolver, slot);
    if (rv != 0) {
        slot->state = SLOT_FREE;
        return vxc_error_set(err, VXC_ENOMEM, "%s: cannot start a thread for the DNS lookup: %s",
                             host, strerror(rv));
    }
    slot->state = SLOT_RUNNING;
    (void)pthread_detach(thread); /* cannot fail */
    return 0;
}

/* ---- forks ---- */

static void before_fork(void)
{
    (void)pthread_mutex_lock(&lock);
}

static void after_fork_in_parent(void)
{
    (void)pthread_mutex_unlock(&lock);
}

static void after_fork_in_child(void)
{
    const struct vxc_addresses none = {0};

    for (size_t i = 0; i < VXC_CLIENT_LOOKUPS_MAX; i++) {
        if (slots[i].state == SLOT_RUNNING) {
            struct vxc_lookup *waiter;
            /* The parent shares these descriptors, so do not write to them. */
            while ((waiter = LIST_FIRST(&slots[i].waiters)) != NULL) {
                LIST_REMOVE(waiter, link);
                waiter->is_waiting = false;
                waiter->code = EAI_AGAIN;
                waiter->found = none;
            }
            slots[i].state = SLOT_FREE;
        }
    }
    (void)pthread_mutex_unlock(&lock);
}

static void register_fork_handlers(void)
{
    /* Fails only without memory; a child's lookups may then hang. */
    (void)pthread_atfork(before_fork, after_fork_in_parent, after_fork_in_child);
}

/* ---- starting and ending lookups ---- */

/* Called with the lock. */
[[nodiscard]] static int join_or_start_lookup(struct vxc_lookup *lookup, const char *host,
                                              struct vxc_error *err)
{
    const uint64_t now_ms = vxc_clock_ms(vxc_clock_system());
    struct lookup_slot *slot = find_slot(host, SLOT_CACHED);
    struct lookup_slot *available;
    size_t running;
    int rv;

    if (slot != NULL) {
        slot->state = SLOT_FREE; /* a cached result is used only once */
        if (now_ms - slot->since_ms < VXC_CLIENT_LOOKUP_CACHE_MS) {
            lookup->found = slot->found;
            return 0;
        }
    }
    lookup->fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    if (lookup->fd < 0) {
        return vxc_error_set(err, VXC_EIO, "%s: eventfd: %s", host, strerror(errno));
    }
    slot = find_slot(host, SLOT_RUNNING);
    available = find_available_slot(&running);
    /* A slow lookup may be stuck on a dead name server, or predate the network. Start another if
     * enough slots are free. */
    if (slot == NULL || (now_ms - slot->since_ms >= VXC_CLIENT_LOOKUP_SHARED_MS &&
                         running < VXC_CLIENT_LOOKUPS_MAX / 2)) {
        rv = available == NULL
                 ? vxc_error_set(err, VXC_EBUSY, "%s: too many DNS lookups in progress (%u)", host,
                                 VXC_CLIENT_LOOKUPS_MAX)
                 : start_resolver(available, host, now_ms, err);
        if (rv != 0) {
            (void)close(lookup->fd); /* never used */
            lookup->fd = -1;
            return rv;
        }
        slot = available;
    }
    LIST_INSERT_HEAD(&slot->waiters, lookup, link);
    lookup->is_waiting = true;
    return 0;
}

int vxc_lookup_begin(struct vxc_lookup *lookup, const char *host, struct vxc_error *err)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    int rv;

    *lookup = (struct vxc_lookup){.fd = -1};
    if (resolve(host, AI_NUMERICHOST, &lookup->found, &lookup->saved_errno) == 0) {
        return 0;
    }
    vxc_check(strlen(host) < VXC_ENDPOINT_HOST_MAX);
    (void)pthread_once(&once, register_fork_handlers);
    (void)pthread_mutex_lock(&lock);
    rv = join_or_start_lookup(lookup, host, err);
    (void)pthread_mutex_unlock(&lock);
    return rv;
}

bool vxc_lookup_is_done(const struct vxc_lookup *lookup)
{
    bool is_done;

    if (lookup->fd < 0) {
        return true;
    }
    (void)pthread_mutex_lock(&lock);
    is_done = !lookup->is_waiting;
    (void)pthread_mutex_unlock(&lock);
    return is_done;
}

int vxc_lookup_end(struct vxc_lookup *lookup, struct vxc_addresses *found, struct vxc_error *err)
{
    if (lookup->fd >= 0) {
        (void)pthread_mutex_lock(&lock);
        if (lookup->is_waiting) {
            LIST_REMOVE(lookup, link);
            lookup->is_waiting = false;
            lookup->code = EAI_AGAIN;
        }
        (void)pthread_mutex_unlock(&lock);
        (void)close(lookup->fd); /* no writer is left */
        lookup->fd = -1;
    }
    if (lookup->code != 0) {
        return vxc_error_set(err, VXC_EADDRESS, "%s",
                             lookup->code == EAI_SYSTEM ? strerror(lookup->saved_errno)
                                                        : gai_strerror(lookup->code));
    }
    if (found != NULL) {
        *found = lookup->found;
    }
    return 0;
}
