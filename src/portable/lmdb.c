/* Compiles LMDB with a 64-bit size_t. It stores that type in its file, whose format must match
 * native vxcd's.
 */
#include <platform.h>

/* Include system headers before size_t is redefined. */
#include <assert.h>
#include <inttypes.h>
#include <limits.h>
#include <malloc.h>
#include <netinet/in.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>
#include <sys/file.h>
#include <sys/param.h>
#include <sys/uio.h>

/* sprintf() that reads LMDB's %z arguments as 64 bits. */
static int format_wide(char *out, const char *format, ...)
{
    char wide[128];
    va_list arguments;
    int size;

    (void)snprintf(wide, sizeof wide, "%s", format);
    for (char *at = wide; (at = strstr(at, "%z")) != NULL;) {
        at[1] = 'j';
    }
    va_start(arguments, format);
    size = vsprintf(out, wide, arguments);
    va_end(arguments);
    return size;
}
#define sprintf format_wide

/* The store halves its map size until mmap() succeeds. */
#define mmap(hint, size, ...)                                                                      \
    ((size) > VXC_PORTABLE_MAP_BYTES ? (errno = ENOMEM, MAP_FAILED) : mmap(hint, size, __VA_ARGS__))

/* Only the lock file is locked and resized, and no other process shares it (lmdb_lock.c). */
#define fcntl(...)                        IGNORED(__VA_ARGS__)
#define ftruncate(...)                    IGNORED(__VA_ARGS__)
#define pthread_mutexattr_init(...)       IGNORED(__VA_ARGS__)
#define pthread_mutexattr_setpshared(...) IGNORED(__VA_ARGS__)
#define pthread_mutexattr_destroy(...)    IGNORED(__VA_ARGS__)

/* The store sets MDB_NOTLS and not MDB_WRITEMAP. */
#define pthread_key_create(...)  ENOSYS
#define pthread_key_delete(...)  IGNORED(__VA_ARGS__)
#define pthread_getspecific(...) NULL
#define pthread_setspecific(...) ENOSYS
#define msync(...)               FAILS(__VA_ARGS__)

#undef SIGPIPE
#define MDB_USE_PWRITEV 1
#define MDB_USE_ROBUST  0

#include <lmdb.h>
#undef SIZE_MAX
#define SIZE_MAX UINT64_MAX
#define size_t   uint64_t
#define ssize_t  int64_t
#include "mdb.c"
#include "midl.c"
