/* What errors, events of the log and exit statuses mean, and what to do: the rows of error.def,
 * event.def and exit.def as one list, for `vxc explain` and docs/reference/events.md. */
#ifndef VXC_BASE_CATALOGUE_H
#define VXC_BASE_CATALOGUE_H

#include <stddef.h>

enum vxc_topic { VXC_TOPIC_ERROR, VXC_TOPIC_EVENT, VXC_TOPIC_EXIT };

struct vxc_explanation {
    enum vxc_topic topic;
    const char *name;   /* "EBUSY", "conn_cut", "peer moved"; of a status the program: "vxcd" */
    int number;         /* of an error, -5, or a status; 0 of events */
    const char *text;   /* "busy" of an error, "warn" of an event; "" of a status */
    const char *over;   /* event that tells the end; "" = none */
    const char *means;  /* one or more sentences; commands and names of fields in `…` */
    const char *remedy; /* "" = nothing to do */
};

extern const struct vxc_explanation vxc_catalogue[];
extern const size_t vxc_catalogue_count;

#endif
