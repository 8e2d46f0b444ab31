#include "process_setup.h"

#include <link.h>
#include <malloc.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/auxv.h>
#include <sys/resource.h>
#include <unistd.h>

/* ---- huge pages ---- */

enum { MARKER_SIGNALS = 6 };

/* The loader may strip the environment, but the signal mask survives an exec. So the marker of a
 * re-exec is a pattern that no other program uses: alternate signals among the last real-time ones
 * are blocked. */
bool was_reexecuted(void)
{
    sigset_t blocked;
    bool marked = pthread_sigmask(SIG_SETMASK, NULL, &blocked) == 0;

    for (int i = 0; i < MARKER_SIGNALS; i++) {
        marked = marked && sigismember(&blocked, SIGRTMAX - i) == (i % 2 == 0);
    }
    return marked;
}

static void set_reexec_marker(void)
{
    sigset_t blocked;

    (void)pthread_sigmask(SIG_SETMASK, NULL, &blocked); /* neither can fail */
    for (int i = 0; i < MARKER_SIGNALS; i++) {
        (void)(i % 2 == 0 ? sigaddset(&blocked, SIGRTMAX - i) : sigdelset(&blocked, SIGRTMAX - i));
    }
    (void)pthread_sigmask(SIG_SETMASK, &blocked, NULL);
}

/* Whether the program was started as "ld.so vxcd": it requests a loader, but the kernel mapped
 * none. A static program requests none. */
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

/* The loader strips tunables from a privileged program (setcap). If the loader was run explicitly,
 * /proc/self/exe is the loader instead of vxcd. */
static bool can_reexec(void)
{
    bool can = getauxval(AT_SECURE) == 0 && !was_started_by_loader();

#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
    can = false; /* sanitizers have their own heaps */
#endif
    return can;
}

/* glibc backs its heap with huge pages only if a tunable is set before main(). Random reads of a
 * large table, which are dominated by TLB misses, then take two thirds of the time. An operator's
 * GLIBC_TUNABLES is respected. Failure costs only speed. */
void enable_huge_pages(char **argv)
{
    if (getenv("GLIBC_TUNABLES") == NULL && can_reexec() &&
        setenv("GLIBC_TUNABLES", "glibc.malloc.hugetlb=1", 1) == 0) {
        set_reexec_marker();
        (void)execv("/proc/self/exe", argv);
    }
}

/* ---- limits ---- */

/* Makes glibc return large freed buffers to the system. By default it raises the threshold to the
 * size last freed, so they stay in the heap and fragment it. */
static void set_mmap_threshold(void)
{
    enum { MMAP_THRESHOLD_BYTES = 1024 * 1024 };

    (void)mallopt(M_MMAP_THRESHOLD, MMAP_THRESHOLD_BYTES); /* failure only costs memory */
}

/* Allows VXC_CONNECTIONS_MAX descriptors, if the hard limit permits. */
static void raise_descriptor_limit(void)
{
    struct rlimit limit;

    if (getrlimit(RLIMIT_NOFILE, &limit) == 0 && limit.rlim_cur < limit.rlim_max) {
        limit.rlim_cur = limit.rlim_max;
        (void)setrlimit(RLIMIT_NOFILE, &limit); /* on failure, accept() reports the lower limit */
    }
}

int prepare_process(const struct vxc_config *config, struct vxc_error *err)
{
    (void)config;
    (void)err;
    raise_descriptor_limit();
    set_mmap_threshold();
    return 0;
}

/* ---- options ---- */

int load_options(int argc, char **argv, struct vxc_config *config, struct vxc_error *err)
{
    return vxc_config_load(argc, argv, config, err);
}
