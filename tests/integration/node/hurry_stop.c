/* Preloaded into vxcd (stop.sh): the watchdog of its shutdown waits a tenth as long. */
#include <poll.h>
#include <pthread.h>
#include <string.h>
#include <time.h>

enum { FACTOR = 10 };

int poll(struct pollfd *descriptors, nfds_t count, int timeout_ms)
{
    char name[16] = "";

    (void)pthread_getname_np(pthread_self(), name, sizeof name);
    const long ms = strcmp(name, "vxcd-stop") == 0 ? timeout_ms / FACTOR : timeout_ms;
    const struct timespec timeout = {ms / 1000, ms % 1000 * 1000000};

    return ppoll(descriptors, count, timeout_ms < 0 ? NULL : &timeout, NULL);
}
