/* Preloaded into a node: zlib takes 100 ms for each chunk of a snapshot. */
#include <dlfcn.h>
#include <poll.h>
#include <string.h>
#include <zlib.h>

enum { DELAY_MS = 100 };

int compress2(Bytef *dest, uLongf *destLen, const Bytef *source, uLong sourceLen, int level)
{
    int (*real)(Bytef *, uLongf *, const Bytef *, uLong, int);
    void *symbol = dlsym(RTLD_NEXT, "compress2");

    memcpy(&real, &symbol, sizeof real);
    (void)poll(NULL, 0, DELAY_MS);
    return real(dest, destLen, source, sourceLen, level);
}
