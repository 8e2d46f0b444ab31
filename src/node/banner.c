/* The version banner, with the versions of the protocol and the libraries. */
#include "vxc.h"

#include "consensus/engine/engine.h"
#include "storage/state/store/store.h"
#include "wire/frame.h"

#include <pthread.h>
#include <stdio.h>

/* Written once, the same for all nodes of the process. */
static char banner[160];
static pthread_once_t banner_once = PTHREAD_ONCE_INIT;

static void format_banner(void)
{
    const unsigned raft = vxc_engine_version();
    const unsigned lmdb = vxc_store_lmdb_version();

    (void)snprintf(banner, sizeof banner,
                   "vertx-cluster %s, protocol version %d, libraft %u.%u.%u, LMDB %u.%u.%u",
                   vxc_version(), VXC_PROTOCOL_VERSION, raft / 10000, raft / 100 % 100, raft % 100,
                   lmdb / 10000, lmdb / 100 % 100, lmdb % 100);
}

const char *vxc_greeting(void)
{
    (void)pthread_once(&banner_once, format_banner); /* cannot fail */
    return banner;
}
