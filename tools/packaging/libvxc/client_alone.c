/* Replacements for node functions in the client-only library: a version greeting without the Raft
 * engine and LMDB, and fatal error output without the node's log queues.
 */
#include "vxc.h"

#include "base/log/async_output.h"
#include "wire/frame.h"

#include <unistd.h>

static_assert(VXC_PROTOCOL_VERSION == 1, "the greeting names the version");

const char *vxc_greeting(void)
{
    return "vertx-cluster " VXC_VERSION ", protocol version 1";
}

void vxc_async_output_write_fatal(const char *text, size_t size)
{
    if (write(STDERR_FILENO, text, size) < 0) {
        return; /* the failure cannot be reported */
    }
}
