#undef getpid

#include "process_id.h"

#include <unistd.h>

static _Thread_local int substitute;

int vxc_lmdb_getpid(void)
{
    return substitute != 0 ? substitute : getpid();
}

void vxc_lmdb_setpid(int pid)
{
    substitute = pid;
}
