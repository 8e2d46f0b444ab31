/* Memory allocation. Everything in the library allocates here, so that an embedder can supply an
 * allocator and a test can fail the k-th allocation.
 *
 * The functions behave like libc's and are thread-safe. Release their results with vxc_free() or
 * vxc_aligned_free(), never with free().
 */
#ifndef VXC_BASE_MEMORY_H
#define VXC_BASE_MEMORY_H

#include <stddef.h>

struct vxc_allocator; /* defined in include/vxc.h */

/* Sets the process's allocator; NULL = libc's. No allocation may be live. */
void vxc_memory_set_allocator(const struct vxc_allocator *allocator);

void *vxc_malloc(size_t size);
void *vxc_calloc(size_t count, size_t size);
void *vxc_realloc(void *memory, size_t size);
void vxc_free(void *memory);

/* `alignment` is a power of two; the memory is not zeroed. */
void *vxc_aligned_malloc(size_t alignment, size_t size);
void vxc_aligned_free(void *memory);

char *vxc_strdup(const char *text);
char *vxc_strndup(const char *text, size_t size_max);
/* Returns a newly allocated string, or NULL. */
char *vxc_format(const char *format, ...) __attribute__((format(printf, 1, 2)));

/* For allocations whose failure cannot be handled: unless `is_allocated`, calls vxc_fatal() with
 * "out of memory for WHAT". */
void vxc_exit_unless_allocated(bool is_allocated, const char *what);

/* Returns the free pages of the C library's heap to the system. */
void vxc_memory_trim(void);

#endif
