#include "process_setup.h"

#include <link.h>
#include <malloc.h>
#include <signal.h>
#include <stdbool.h>
#include <stdlib.h>
#include <sys/auxv.h>
#include <sys/resource.h>
#include <unistd.h>

/* ---- huge pages ---- */

enum { MARKS = 6 };

/* A program that starts itself has to know that it has done so. Its environment may be taken away,
 * by the loader for one. The signals that it blocks stay, and nobody else blocks every other one of
 * the last real-time signals. */
bool was_started_again(void)
{
    sigset_t blocked;
    bool marked = pthread_sigmask(SIG_SETMASK, NULL, &blocked) == 0;

    for (int i = 0; i < MARKS; i++) {
        marked = marked && sigismember(&blocked, SIGRTMAX - i) == (i % 2 == 0);
    }
    return marked;
}

static void mark_start(void)
{
    sigset_t blocked;

    (void)pthread_sigmask(SIG_SETMASK, NULL, &blocked); /* neither can fail */
    for (int i = 0; i < MARKS; i++) {
        (void)(i % 2 == 0 ? sigaddset(&blocked, SIGRTMAX - i) : sigdelset(&blocked, SIGRTMAX - i));
    }
    (void)pthread_sigmask(SIG_SETMASK, &blocked, NULL);
}

/* Was the program started as "ld.so vxcd"? Then it asks for a loader, but the kernel mapped none.
 * A static program does not ask for one. */
static bool was_started_by_loader(void)
{
    const ElfW(Phdr) *headers = (const ElfW(Phdr) *)getauxval(AT_PHDR);
    const size_t count = getauxval(AT_PHNUM);

    for (size_t i = 0; i < count; i++) {
        if (headers[i].p_type == PT_INTERP) {
            return getauxval(AT_BASE) == 0;
        }
    }
    return false;
}

/* The loader takes tunables away from a program that has more rights than its user (setcap). One
 * that was started by naming the loader finds that, and not itself, in /proc/self/exe. */
static bool can_start_again(void)
{
    bool can = getauxval(AT_SECURE) == 0 && !was_started_by_loader();

#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
    can = false; /* they have heaps of their own */
#endif
    return can;
}

/* glibc backs its heap with huge pages only when its tunables say so before main(). A large table,
 * whose rows are looked at in no order, is then read in two thirds of the time, for most of it goes
 * into finding pages. What the operator has set stands; where it cannot be done nothing is lost but
 * speed. */
void have_huge_pages(char **argv)
{
    if (getenv("GLIBC_TUNABLES") == NULL && can_start_again() &&
        setenv("GLIBC_TUNABLES", "glibc.malloc.hugetlb=1", 1) == 0) {
        mark_start();
        (void)execv("/proc/self/exe", argv);
    }
}

/* ---- bounds ---- */

/* Large buffers go back to the system when they are freed. Without a fixed threshold glibc raises
 * it to what was freed last, keeps them in its heap, and the heap in pieces. */
static void bound_the_heap(void)
{
    enum { OWN_MAPPING_BYTES = 1024 * 1024 };

    (void)mallopt(M_MMAP_THRESHOLD, OWN_MAPPING_BYTES); /* otherwise it only takes more memory */
}

/* Room for VXC_CONNECTIONS_MAX descriptors where the system allows it. */
static void raise_descriptor_limit(void)
{
    struct rlimit limit;

    if (getrlimit(RLIMIT_NOFILE, &limit) == 0 && limit.rlim_cur < limit.rlim_max) {
        limit.rlim_cur = limit.rlim_max;
        (void)setrlimit(RLIMIT_NOFILE, &limit); /* fewer connections then, and accept says so */
    }
}

int prepare_process(const struct vxc_config *config, struct vxc_error *err)
{
    (void)config;
    (void)err;
    raise_descriptor_limit();
    bound_the_heap();
    return 0;
}

/* ---- options ---- */

int load_options(int argc, char **argv, struct vxc_config *config, struct vxc_error *err)
{
    return vxc_config_load(argc, argv, config, err);
}
