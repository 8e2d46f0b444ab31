#include "eviction_list.h"

#include "base/memory.h"
#include "node/local/connection.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <string.h>

struct eviction_entry {
    struct eviction_entry *prev, *next;
    void *connection; /* borrowed */
    char host[INET6_ADDRSTRLEN];
    char address[VXC_CONNECTION_ADDRESS_SIZE];
    bool is_authenticated;
};

static void unlink_entry(struct eviction_list *all, struct eviction_entry *v)
{
    *(v->prev == NULL ? &all->oldest : &v->prev->next) = v->next;
    *(v->next == NULL ? &all->newest : &v->next->prev) = v->prev;
    all->count--;
}

static void append_entry(struct eviction_list *all, struct eviction_entry *v)
{
    v->prev = all->newest;
    *(v->prev == NULL ? &all->oldest : &v->prev->next) = v;
    all->newest = v;
    all->count++;
}

static unsigned count_unauthenticated(const struct eviction_entry *first)
{
    unsigned count = 0;

    for (const struct eviction_entry *v = first; v != NULL; v = v->next) {
        count += !v->is_authenticated && strcmp(v->host, first->host) == 0;
    }
    return count;
}

static struct eviction_entry *choose_victim(const struct eviction_list *all)
{
    struct eviction_entry *victim = NULL, *oldest_authenticated = NULL;
    unsigned most = 0, authenticated = 0, remaining = all->count;

    for (struct eviction_entry *v = all->oldest; v != NULL; v = v->next, remaining--) {
        if (v->is_authenticated) {
            oldest_authenticated = authenticated++ == 0 ? v : oldest_authenticated;
        } else if (remaining > most) {
            /* otherwise too few connections follow for this host to have more than `most` */
            const unsigned count = count_unauthenticated(v);

            victim = count > most ? v : victim;
            most = count > most ? count : most;
        }
    }
    return authenticated > ADMIN_CONNECTIONS_MAX / 2 ? oldest_authenticated : victim;
}

static void format_peer_address(struct eviction_entry *v, const struct sockaddr *peer)
{
    struct sockaddr_in6 v6;
    struct sockaddr_in v4;

    if (peer->sa_family == AF_INET6) {
        memcpy(&v6, peer, sizeof v6);
        (void)inet_ntop(AF_INET6, &v6.sin6_addr, v->host, sizeof v->host); /* cannot fail */
        (void)snprintf(v->address, sizeof v->address, "[%s]:%u", v->host, ntohs(v6.sin6_port));
    } else {
        memcpy(&v4, peer, sizeof v4);
        (void)inet_ntop(AF_INET, &v4.sin_addr, v->host, sizeof v->host);
        (void)snprintf(v->address, sizeof v->address, "%s:%u", v->host, ntohs(v4.sin_port));
    }
}

struct eviction_entry *eviction_list_add(struct eviction_list *all, void *connection,
                                         const struct sockaddr *peer)
{
    struct eviction_entry *v = vxc_calloc(1, sizeof *v);

    if (v == NULL) {
        return NULL;
    }
    v->connection = connection;
    format_peer_address(v, peer);
    append_entry(all, v);
    return v;
}

void *eviction_list_find_victim(const struct eviction_list *all)
{
    return all->count > ADMIN_CONNECTIONS_MAX ? choose_victim(all)->connection : NULL;
}

void eviction_list_remove(struct eviction_list *all, struct eviction_entry *v)
{
    if (v != NULL) {
        unlink_entry(all, v);
        vxc_free(v);
    }
}

const char *eviction_entry_peer_address(const struct eviction_entry *v)
{
    return v->address;
}

void eviction_entry_set_authenticated(struct eviction_entry *v)
{
    v->is_authenticated = true;
}
