/* A name server made of a test: defines getaddrinfo(), which wins over libc's. */
#ifndef VXC_TESTS_CLIENT_NAMES_H
#define VXC_TESTS_CLIENT_NAMES_H

#include <arpa/inet.h>
#include <netdb.h>
#include <poll.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "lib/environment.h"

static atomic_uint names_asked;     /* questions that were no numbers, … */
static atomic_uint names_answered;  /* … and those of them that have their answer */
static atomic_bool names_are_known; /* false: the name server does not answer */

static struct addrinfo *names_address(const char *text, struct addrinfo *next)
{
    struct {
        struct addrinfo info;
        struct sockaddr_in four;
    } *one = calloc(1, sizeof *one);

    assert_non_null(one);
    one->four.sin_family = AF_INET;
    assert_int_equal(inet_pton(AF_INET, text, &one->four.sin_addr), 1);
    one->info = (struct addrinfo){.ai_family = AF_INET,
                                  .ai_socktype = SOCK_STREAM,
                                  .ai_addr = (struct sockaddr *)&one->four,
                                  .ai_addrlen = sizeof one->four,
                                  .ai_next = next};
    return &one->info;
}

/* "two…" is 127.0.0.2 first, where nobody listens, and 127.0.0.1 second; "none…" is unknown; all
 * other names are 127.0.0.1. */
int getaddrinfo(const char *host, const char *service, const struct addrinfo *hints,
                struct addrinfo **found)
{
    struct in_addr four;

    assert_null(service);
    if (inet_pton(AF_INET, host, &four) == 1) {
        *found = names_address(host, NULL);
        return 0;
    }
    if ((hints->ai_flags & AI_NUMERICHOST) != 0) {
        return EAI_NONAME;
    }
    atomic_fetch_add(&names_asked, 1);
    while (!atomic_load(&names_are_known)) {
        (void)poll(NULL, 0, 1);
    }
    if (strncmp(host, "none", 4) != 0) {
        *found = names_address("127.0.0.1", NULL);
        *found = strncmp(host, "two", 3) == 0 ? names_address("127.0.0.2", *found) : *found;
    }
    atomic_fetch_add(&names_answered, 1);
    return strncmp(host, "none", 4) == 0 ? EAI_NONAME : 0;
}

void freeaddrinfo(struct addrinfo *found)
{
    while (found != NULL) {
        struct addrinfo *next = found->ai_next;
        free(found);
        found = next;
    }
}

/* Looks every millisecond; 60 s are a failure. */
static inline void names_await(atomic_uint *count, unsigned least)
{
    for (int i = 0; i < TEST_HANG_MS && atomic_load(count) < least; i++) {
        (void)poll(NULL, 0, 1);
    }
    assert_true(atomic_load(count) >= least);
}

#endif
