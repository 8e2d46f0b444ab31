/* Name lookups in a static program: only through the services that are built into glibc. */
#include <netdb.h>
#include <nss.h>
#include <stddef.h>
#include <strings.h>

/* Without this, glibc loads the modules that the host's /etc/nsswitch.conf names. */
__attribute__((constructor)) static void use_built_in_services(void)
{
    static const char *const databases[] = {"passwd", "group", "services", "protocols"};

    /* These fail only for an unknown database, or without memory at the start of the process. */
    (void)__nss_configure_lookup("hosts", "files dns");
    for (size_t i = 0; i < sizeof databases / sizeof *databases; i++) {
        (void)__nss_configure_lookup(databases[i], "files");
    }
}

typeof(getaddrinfo) __real_getaddrinfo, __wrap_getaddrinfo;

/* "localhost" resolves to loopback (RFC 6761), even without /etc/hosts or nss-myhostname. */
int __wrap_getaddrinfo(const char *host, const char *service, const struct addrinfo *hints,
                       struct addrinfo **found)
{
    struct addrinfo loopback = hints != NULL ? *hints : (struct addrinfo){0};

    if (host == NULL || strcasecmp(host, "localhost") != 0 ||
        (loopback.ai_flags & AI_NUMERICHOST) != 0) {
        return __real_getaddrinfo(host, service, hints, found);
    }
    loopback.ai_flags &= ~(AI_PASSIVE | AI_CANONNAME);
    return __real_getaddrinfo(NULL, service != NULL ? service : "0", &loopback, found);
}
