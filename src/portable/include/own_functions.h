/* Renames the libc functions that src/portable implements, so that they cannot conflict with any
 * wasi-libc release. Must precede their declarations.
 */
#ifndef VXC_PORTABLE_OWN_FUNCTIONS_H
#define VXC_PORTABLE_OWN_FUNCTIONS_H

#define PRAGMA(text) _Pragma(#text)
#define OWN(name)    PRAGMA(redefine_extname name vxc_own_##name)

/* clang-format off */
OWN(access) OWN(clock_gettime) OWN(close) OWN(closedir) OWN(dirfd) OWN(eventfd) OWN(eventfd_read)
OWN(eventfd_write) OWN(faccessat) OWN(fcntl) OWN(fdatasync) OWN(fdopendir) OWN(fstat)
OWN(fstatat) OWN(fstatvfs) OWN(fsync) OWN(ftruncate) OWN(getpid) OWN(lseek) OWN(lstat) OWN(memcmp)
OWN(mkdir) OWN(mmap) OWN(munmap) OWN(nanosleep) OWN(open) OWN(openat) OWN(opendir) OWN(poll)
OWN(pread) OWN(pthread_cond_broadcast) OWN(pthread_cond_clockwait) OWN(pthread_cond_destroy)
OWN(pthread_cond_init) OWN(pthread_cond_signal) OWN(pthread_cond_wait) OWN(pthread_create)
OWN(pthread_detach) OWN(pthread_join) OWN(pthread_mutex_destroy) OWN(pthread_mutex_init)
OWN(pthread_mutex_lock) OWN(pthread_mutex_trylock) OWN(pthread_mutex_unlock) OWN(pthread_once)
OWN(pthread_self) OWN(pwrite) OWN(pwritev) OWN(read) OWN(readdir) OWN(rename) OWN(renameat)
OWN(rewinddir) OWN(rmdir) OWN(stat) OWN(statvfs) OWN(sysconf) OWN(truncate) OWN(unlink)
OWN(unlinkat) OWN(usleep) OWN(write)
/* clang-format on */

#undef OWN

#endif
