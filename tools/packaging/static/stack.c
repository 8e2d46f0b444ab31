/* Stack traces of a static program. glibc prints only absolute addresses for it, which are useless
 * because the load address is random. */
#include <errno.h>
#include <execinfo.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <unistd.h>

extern const char __ehdr_start[]; /* the load address */
typeof(backtrace_symbols_fd) __wrap_backtrace_symbols_fd;

/* Prints "vxcd(+0x1234)" per frame, as for a dynamic program. addr2line takes that offset. */
void __wrap_backtrace_symbols_fd(void *const *stack, int depth, int fd)
{
    for (int i = 0; i < depth; i++) {
        char line[128];
        const int size =
            snprintf(line, sizeof line, "%.64s(+0x%tx)\n", program_invocation_short_name,
                     (ptrdiff_t)((uintptr_t)stack[i] - (uintptr_t)__ehdr_start));

        (void)!write(fd, line, (size_t)size); /* the process is about to abort */
    }
}
