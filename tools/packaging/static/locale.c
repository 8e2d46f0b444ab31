/* The locale C.UTF-8 in the static vxc, for column widths and for the line editor.
 *
 * glibc reads even this locale from a file, which the host may lack or have in another format. The
 * program therefore contains the LC_CTYPE file of its own glibc. No public function loads a locale
 * from memory, so this intercepts the function with which glibc opens its data files. If a later
 * glibc renames that function, the link or install/static.sh fails. */
#include <errno.h>
#include <fcntl.h>
#include <stdarg.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <unistd.h>

static const unsigned char ctype_file[] = {
#embed CTYPE_FILE
};

static bool ends_with(const char *text, const char *suffix)
{
    const size_t size = strlen(text), suffix_size = strlen(suffix);

    return size >= suffix_size && strcmp(text + size - suffix_size, suffix) == 0;
}

/* After a failure, glibc tries the host's C.utf8, and otherwise keeps the locale "C". */
static int open_embedded_locale(void)
{
    const ssize_t size = sizeof ctype_file;
    struct rlimit limit;
    int fd;

    /* "ulimit -f" applies to a file in memory too, and exceeding it raises SIGXFSZ. */
    if (getrlimit(RLIMIT_FSIZE, &limit) == 0 && limit.rlim_cur < (rlim_t)size) {
        errno = EFBIG;
        return -1;
    }
    fd = memfd_create("LC_CTYPE", MFD_CLOEXEC);
    if (fd >= 0 && (write(fd, ctype_file, (size_t)size) != size || lseek(fd, 0, SEEK_SET) != 0)) {
        (void)close(fd);
        return -1;
    }
    return fd;
}

int __real___open_nocancel(const char *path, int flags, ...);
int __wrap___open_nocancel(const char *path, int flags, ...);

int __wrap___open_nocancel(const char *path, int flags, ...)
{
    mode_t mode = 0;

    if ((flags & O_CREAT) != 0 || (flags & O_TMPFILE) == O_TMPFILE) {
        va_list arguments;

        va_start(arguments, flags);
        mode = va_arg(arguments, mode_t);
        va_end(arguments);
    } else if (ends_with(path, "/C.UTF-8/LC_CTYPE")) {
        return open_embedded_locale();
    } else if (ends_with(path, "/locale-archive") || ends_with(path, "/gconv-modules.cache")) {
        /* hide the host's files, which would take precedence; the UTF-8 converter is built in */
        errno = ENOENT;
        return -1;
    }
    return __real___open_nocancel(path, flags, mode);
}
