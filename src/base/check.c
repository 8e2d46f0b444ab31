#include "check.h"

#include "base/log/async_output.h"
#include "limits.h"

#include <execinfo.h>
#include <pthread.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

enum {
    STACK_DEPTH_MAX = 48,
    FATAL_EXIT_STATUS = 70,
    CORRUPTION_EXIT_STATUS = 6,
};

/* Needs a descriptor, but allocates no memory. */
static void print_stack(void *const *stack, int depth)
{
    char text[VXC_ASYNC_OUTPUT_SIZE_MAX];
    const int fd = memfd_create("vxc-stack", MFD_CLOEXEC);
    ssize_t size;

    if (fd < 0) {
        return; /* no stack trace, but the failed check's location has been printed */
    }
    backtrace_symbols_fd(stack, depth, fd);
    size = pread(fd, text, sizeof text, 0);
    (void)close(fd);
    while (size > 0 && text[size - 1] != '\n') {
        size--; /* whole lines only; the innermost frames come first */
    }
    if (size > 0) {
        vxc_async_output_write_fatal(text, (size_t)size);
    }
}

[[noreturn]] void vxc_check_failed(const char *condition, const char *file, int line,
                                   const char *function)
{
    char text[VXC_ASYNC_OUTPUT_SIZE_MAX];
    void *stack[STACK_DEPTH_MAX];
    int depth = backtrace(stack, STACK_DEPTH_MAX);
    int size = snprintf(text, sizeof text, "vxc: check failed: %.2000s (%.1000s:%d, %.500s)\n",
                        condition, file, line, function);

    if (size > 0) {
        vxc_async_output_write_fatal(text, (size_t)size);
    }
    print_stack(stack, depth);
    abort();
}

/* ---- fatal hooks ---- */

/* Global, because a fatal error ends the whole process. */
static pthread_mutex_t hooks_lock = PTHREAD_MUTEX_INITIALIZER;
static struct vxc_fatal_hook *hooks;

void vxc_fatal_hook_add(struct vxc_fatal_hook *hook)
{
    (void)pthread_mutex_lock(&hooks_lock);
    hook->next = hooks;
    hooks = hook;
    (void)pthread_mutex_unlock(&hooks_lock);
}

void vxc_fatal_hook_remove(struct vxc_fatal_hook *hook)
{
    struct vxc_fatal_hook **at = &hooks;

    (void)pthread_mutex_lock(&hooks_lock);
    while (*at != hook) {
        at = &(*at)->next;
    }
    *at = hook->next;
    (void)pthread_mutex_unlock(&hooks_lock);
}

/* Never unlocks, so a concurrent removal blocks until the process exits. */
static void run_hooks(void)
{
    (void)pthread_mutex_lock(&hooks_lock);
    for (const struct vxc_fatal_hook *hook = hooks; hook != NULL; hook = hook->next) {
        hook->run(hook->data);
    }
}

/* ---- fatal errors ---- */

/* Skips atexit handlers: after a disk failure, only the fatal hooks may touch files. */
[[noreturn]] static void exit_process(int status, const char *format, va_list args)
    __attribute__((format(printf, 2, 0)));

[[noreturn]] static void exit_process(int status, const char *format, va_list args)
{
    static const char intro[] = "vxc: fatal: ";
    char line[VXC_ASYNC_OUTPUT_SIZE_MAX]; /* fits paths and LMDB's message */
    size_t size = sizeof intro - 1;
    int written;

    memcpy(line, intro, size);
    written = vsnprintf(line + size, sizeof line - size - 1, format, args);
    if (written > 0) {
        const size_t capacity = sizeof line - size - 2; /* the newline replaces the NUL */
        size += (size_t)written < capacity ? (size_t)written : capacity;
    }
    line[size++] = '\n';
    vxc_async_output_write_fatal(line, size);
    run_hooks();
    _exit(status);
}

[[noreturn]] void vxc_fatal(const char *format, ...)
{
    va_list args;

    va_start(args, format);
    exit_process(FATAL_EXIT_STATUS, format, args);
}

[[noreturn]] void vxc_fatal_corruption(const char *format, ...)
{
    va_list args;

    va_start(args, format);
    exit_process(CORRUPTION_EXIT_STATUS, format, args);
}
