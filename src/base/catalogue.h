/* The meaning and remedy of every error, log event and exit status: the rows of error.def,
 * event.def and exit.def as one list, for `vxc explain` and docs/reference/events.md.
 */
#ifndef VXC_BASE_CATALOGUE_H
#define VXC_BASE_CATALOGUE_H

#include <stddef.h>

enum vxc_catalogue_entry_kind { VXC_CATALOGUE_ERROR, VXC_CATALOGUE_EVENT, VXC_CATALOGUE_EXIT };

struct vxc_catalogue_entry {
    enum vxc_catalogue_entry_kind kind;
    const char *name;           /* "EBUSY", "conn_cut"; for an exit status, the program */
    int number;                 /* error code or exit status; 0 for events */
    const char *text;           /* an error's text or an event's level; otherwise "" */
    const char *recovery_event; /* event that reports the recovery; "" = none */
    const char *meaning;        /* sentences, with commands and fields in backticks */
    const char *remedy;         /* "" = nothing to do */
};

extern const struct vxc_catalogue_entry vxc_catalogue[];
extern const size_t vxc_catalogue_count;

#endif
