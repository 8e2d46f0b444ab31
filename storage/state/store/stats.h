/* Diagnostic statistics of a state file: database sizes, free pages and readers. They include no
 * keys or values.
 */
#ifndef VXC_STORAGE_STATE_STORE_STATS_H
#define VXC_STORAGE_STATE_STORE_STATS_H

#include <stdio.h>

struct MDB_env;

/* Prints the statistics to `out`. Reads few pages. A corrupt file may crash the process, so call
 * this in a child. */
void vxc_store_print_statistics(struct MDB_env *env, FILE *out);

#endif
