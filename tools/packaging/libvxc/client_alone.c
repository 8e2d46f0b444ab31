/* What the library of the client alone has in place of the node's: a greeting without engine and
 * LMDB, and last words without the queues in which a node keeps its log lines while nobody reads
 * them. */
#include "vxc.h"

#include "base/log/async_output.h"
#include "wire/frame.h"

#include <unistd.h>

_Static_assert(VXC_PROTOCOL_VERSION == 1, "the greeting names the version");

const char *vxc_greeting(void)
{
    return "vertx-cluster " VXC_VERSION ", protocol version 1";
}

void vxc_async_output_last(const char *text, size_t size)
{
    if (write(STDERR_FILENO, text, size) < 0) {
        return; /* nobody is left to be told */
    }
}
