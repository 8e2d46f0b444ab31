#include "recent_log.h"

#include <pthread.h>
#include <stddef.h>
#include <stdio.h>

enum { LINE_SIZE = 512 }; /* bytes: an event with all its values, and an address or two */

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static struct {
    enum vxc_log_level level;
    char line[LINE_SIZE];
} events[VXC_RECENT_EVENTS_MAX];
static size_t total; /* lines ever added */

void vxc_recent_log_add(enum vxc_log_level level, const char *line)
{
    (void)pthread_mutex_lock(&mutex);
    events[total % VXC_RECENT_EVENTS_MAX].level = level;
    (void)snprintf(events[total % VXC_RECENT_EVENTS_MAX].line, LINE_SIZE, "%s", line);
    total++;
    (void)pthread_mutex_unlock(&mutex);
}

void vxc_recent_log_for_each(void *data, void (*on_event)(void *data, enum vxc_log_level level,
                                                          const char *line))
{
    (void)pthread_mutex_lock(&mutex);
    for (size_t i = 1; i <= total && i <= VXC_RECENT_EVENTS_MAX; i++) {
        const size_t at = (total - i) % VXC_RECENT_EVENTS_MAX;

        on_event(data, events[at].level, events[at].line);
    }
    (void)pthread_mutex_unlock(&mutex);
}
