/* LMDB's header with a 64-bit size_t, as lmdb.c compiles the library. */
#ifndef VXC_PORTABLE_LMDB_H
#define VXC_PORTABLE_LMDB_H

#include <stdint.h>
#include <sys/types.h>

#define size_t uint64_t
#include_next <lmdb.h>
#undef size_t

#endif
