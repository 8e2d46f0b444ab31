/* What LMDB knows of a state's file, for people who look for a fault: sizes of its databases, free
 * pages, readers. No key and no value is among it. */
#ifndef VXC_STORAGE_STATE_STORE_STATS_H
#define VXC_STORAGE_STATE_STORE_STATS_H

#include <stdio.h>

struct MDB_env;

/* Writes a line for each to `out`. Reads few pages. A corrupt file may crash the process, so call
 * this in a child. */
void vxc_store_write_figures(struct MDB_env *env, FILE *out);

#endif
