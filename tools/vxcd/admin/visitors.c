#include "visitors.h"

#include "base/memory.h"
#include "node/local/connection.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <string.h>

struct visitor {
    struct visitor *before, *after;
    void *connection; /* borrowed */
    char host[INET6_ADDRSTRLEN];
    char address[VXC_CONNECTION_ADDRESS_SIZE];
    bool is_authenticated;
};

static void strike(struct visitors *all, struct visitor *v)
{
    *(v->before == NULL ? &all->oldest : &v->before->after) = v->after;
    *(v->after == NULL ? &all->newest : &v->after->before) = v->before;
    all->count--;
}

static void enlist(struct visitors *all, struct visitor *v)
{
    v->before = all->newest;
    *(v->before == NULL ? &all->oldest : &v->before->after) = v;
    all->newest = v;
    all->count++;
}

static unsigned count_unauthenticated(const struct visitor *first)
{
    unsigned count = 0;

    for (const struct visitor *v = first; v != NULL; v = v->after) {
        count += !v->is_authenticated && strcmp(v->host, first->host) == 0;
    }
    return count;
}

static struct visitor *choose_victim(const struct visitors *all)
{
    struct visitor *victim = NULL, *oldest_authenticated = NULL;
    unsigned most = 0, authenticated = 0, unseen = all->count;

    for (struct visitor *v = all->oldest; v != NULL; v = v->after, unseen--) {
        if (v->is_authenticated) {
            oldest_authenticated = authenticated++ == 0 ? v : oldest_authenticated;
        } else if (unseen > most) { /* otherwise too few remain for its host to exceed `most` */
            const unsigned count = count_unauthenticated(v);

            victim = count > most ? v : victim;
            most = count > most ? count : most;
        }
    }
    return authenticated > VISITORS_MAX / 2 ? oldest_authenticated : victim;
}

static void name_peer(struct visitor *v, const struct sockaddr *peer)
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

struct visitor *visitors_add(struct visitors *all, void *connection, const struct sockaddr *peer)
{
    struct visitor *v = vxc_calloc(1, sizeof *v);

    if (v == NULL) {
        return NULL;
    }
    v->connection = connection;
    name_peer(v, peer);
    enlist(all, v);
    return v;
}

void *visitors_surplus(const struct visitors *all)
{
    return all->count > VISITORS_MAX ? choose_victim(all)->connection : NULL;
}

void visitors_remove(struct visitors *all, struct visitor *v)
{
    if (v != NULL) {
        strike(all, v);
        vxc_free(v);
    }
}

const char *visitor_address(const struct visitor *v)
{
    return v->address;
}

void visitor_set_authenticated(struct visitor *v)
{
    v->is_authenticated = true;
}
