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
    SLOT_RUNS, /* its thread is running and reads `host` */
    SLOT_KEPT, /* holds a result that had no waiter */
};

/* One name being resolved, shared by its waiters. */
struct slot {
    enum slot_state state;
    char host[VXC_ENDPOINT_HOST_MAX];
    uint64_t since_ms; /* start time or, if cached, completion time */
    LIST_HEAD(, vxc_lookup) askers;
    struct vxc_addresses found;
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER; /* guards the slots and their waiters */
static struct slot slots[VXC_CLIENT_LOOKUPS_MAX];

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

socklen_t vxc_address_complete(union vxc_address *address, const char *port)
{
    const in_port_t number = htons((in_port_t)strtoul(port, NULL, 10)); /* already validated */

    if (address->any.sa_family == AF_INET6) {
        address->six.sin6_port = number;
        return sizeof address->six;
    }
    address->four.sin_port = number;
    return sizeof address->four;
}

static int look_up(const char *host, int flags, struct vxc_addresses *addresses, int *reason)
{
    const struct addrinfo hints = {.ai_socktype = SOCK_STREAM, .ai_flags = flags};
    struct addrinfo *found = NULL;
    const int code = getaddrinfo(host, NULL, &hints, &found);

    *reason = errno;
    addresses->count = 0;
    if (code != 0) {
        return code;
    }
    read_addresses(addresses, found);
    freeaddrinfo(found);
    return addresses->count == 0 ? EAI_NONAME : 0;
}

/* ---- called with the lock ---- */

static void tell(struct vxc_lookup *asker, int code, int reason, const struct vxc_addresses *found)
{
    const uint64_t one = 1;

    LIST_REMOVE(asker, link);
    asker->waits = false;
    asker->code = code;
    asker->reason = reason;
    asker->found = *found;
    (void)!write(asker->fd, &one, sizeof one); /* a single eventfd write cannot block */
}

static void tell_all(struct slot *slot, int code, int reason, const struct vxc_addresses *found)
{
    struct vxc_lookup *asker;

    while ((asker = LIST_FIRST(&slot->askers)) != NULL) {
        tell(asker, code, reason, found);
    }
}

/* Returns the newest slot with this name and state, or NULL. */
static struct slot *find(const char *host, enum slot_state state)
{
    struct slot *newest = NULL;

    for (size_t i = 0; i < VXC_CLIENT_LOOKUPS_MAX; i++) {
        struct slot *slot = &slots[i];
        if (slot->state == state && strcmp(slot->host, host) == 0 &&
            (newest == NULL || slot->since_ms > newest->since_ms)) {
            newest = slot;
        }
    }
    return newest;
}

/* Returns a free slot, else a cached one, else NULL. Also counts the running ones. */
static struct slot *find_room(size_t *running)
{
    struct slot *room = NULL;

    *running = 0;
    for (size_t i = 0; i < VXC_CLIENT_LOOKUPS_MAX; i++) {
        *running += slots[i].state == SLOT_RUNS;
        if (slots[i].state != SLOT_RUNS && (room == NULL || slots[i].state == SLOT_FREE)) {
            room = &slots[i];
        }
    }
    return room;
}

/* ---- the thread ---- */

static void *run(void *data)
{
    struct slot *slot = data;
    struct vxc_addresses found;
    int reason;
    int code;

    (void)pthread_setname_np(pthread_self(), "vxc-lookup");
    code = look_up(slot->host, 0, &found, &reason);
    (void)pthread_mutex_lock(&lock);
    if (LIST_EMPTY(&slot->askers) && code == 0) {
        slot->found = found;
        slot->since_ms = vxc_clock_ms(vxc_clock_system());
        slot->state = SLOT_KEPT;
    } else {
        tell_all(slot, code, reason, &found);
        slot->state = SLOT_FREE;
    }
    (void)pthread_mutex_unlock(&lock);
    return NULL;
}

static int start(struct slot *slot, const char *host, uint64_t now_ms, struct vxc_error *err)
{
    pthread_t thread;
    int rv;

    memcpy(slot->host, host, strlen(host) + 1); /* the caller has checked the length */
    slot->since_ms = now_ms;
    LIST_INIT(&slot->askers);
    rv = vxc_thread_create(&thread, run, slot);
    if (rv != 0) {
        slot->state = SLOT_FREE;
        return vxc_error_set(err, VXC_ENOMEM, "%s: cannot start a thread for the DNS lookup: %s",
                             host, strerror(rv));
    }
    slot->state = SLOT_RUNS;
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
        if (slots[i].state == SLOT_RUNS) {
            struct vxc_lookup *asker;
            /* The parent shares these descriptors, so do not write to them. */
            while ((asker = LIST_FIRST(&slots[i].askers)) != NULL) {
                LIST_REMOVE(asker, link);
                asker->waits = false;
                asker->code = EAI_AGAIN;
                asker->found = none;
            }
            slots[i].state = SLOT_FREE;
        }
    }
    (void)pthread_mutex_unlock(&lock);
}

static void watch_forks(void)
{
    /* Fails only without memory; a child's lookups may then hang. */
    (void)pthread_atfork(before_fork, after_fork_in_parent, after_fork_in_child);
}

/* ---- starting and ending lookups ---- */

/* Called with the lock. */
static int ask(struct vxc_lookup *lookup, const char *host, struct vxc_error *err)
{
    const uint64_t now_ms = vxc_clock_ms(vxc_clock_system());
    struct slot *slot = find(host, SLOT_KEPT);
    struct slot *room;
    size_t running;
    int rv;

    if (slot != NULL) {
        slot->state = SLOT_FREE; /* a cached result is used only once */
        if (now_ms - slot->since_ms < VXC_CLIENT_LOOKUP_KEPT_MS) {
            lookup->found = slot->found;
            return 0;
        }
    }
    lookup->fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    if (lookup->fd < 0) {
        return vxc_error_set(err, VXC_EIO, "%s: eventfd: %s", host, strerror(errno));
    }
    slot = find(host, SLOT_RUNS);
    room = find_room(&running);
    /* A slow lookup may be stuck on a dead name server, or predate the network. Start another if
     * enough slots are free. */
    if (slot == NULL || (now_ms - slot->since_ms >= VXC_CLIENT_LOOKUP_SHARED_MS &&
                         running < VXC_CLIENT_LOOKUPS_MAX / 2)) {
        rv = room == NULL
                 ? vxc_error_set(err, VXC_EBUSY, "%s: too many DNS lookups in progress (%u)", host,
                                 VXC_CLIENT_LOOKUPS_MAX)
                 : start(room, host, now_ms, err);
        if (rv != 0) {
            (void)close(lookup->fd); /* never used */
            lookup->fd = -1;
            return rv;
        }
        slot = room;
    }
    LIST_INSERT_HEAD(&slot->askers, lookup, link);
    lookup->waits = true;
    return 0;
}

int vxc_lookup_begin(struct vxc_lookup *lookup, const char *host, struct vxc_error *err)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    int rv;

    *lookup = (struct vxc_lookup){.fd = -1};
    if (look_up(host, AI_NUMERICHOST, &lookup->found, &lookup->reason) == 0) {
        return 0;
    }
    vxc_check(strlen(host) < VXC_ENDPOINT_HOST_MAX);
    (void)pthread_once(&once, watch_forks);
    (void)pthread_mutex_lock(&lock);
    rv = ask(lookup, host, err);
    (void)pthread_mutex_unlock(&lock);
    return rv;
}

bool vxc_lookup_is_over(const struct vxc_lookup *lookup)
{
    bool over;

    if (lookup->fd < 0) {
        return true;
    }
    (void)pthread_mutex_lock(&lock);
    over = !lookup->waits;
    (void)pthread_mutex_unlock(&lock);
    return over;
}

int vxc_lookup_end(struct vxc_lookup *lookup, struct vxc_addresses *found, struct vxc_error *err)
{
    if (lookup->fd >= 0) {
        (void)pthread_mutex_lock(&lock);
        if (lookup->waits) {
            LIST_REMOVE(lookup, link);
            lookup->waits = false;
            lookup->code = EAI_AGAIN;
        }
        (void)pthread_mutex_unlock(&lock);
        (void)close(lookup->fd); /* no writer is left */
        lookup->fd = -1;
    }
    if (lookup->code != 0) {
        return vxc_error_set(err, VXC_EADDRESS, "%s",
                             lookup->code == EAI_SYSTEM ? strerror(lookup->reason)
                                                        : gai_strerror(lookup->code));
    }
    if (found != NULL) {
        *found = lookup->found;
    }
    return 0;
}
