/* Edit distance, for "did you mean" suggestions. */
#ifndef VXC_BASE_TEXT_EDIT_DISTANCE_H
#define VXC_BASE_TEXT_EDIT_DISTANCE_H

#include <stddef.h>

/* bytes; longer than any command, option or variable name */
constexpr unsigned VXC_EDIT_WORD_SIZE_MAX = 63;

/* Insertions, deletions, substitutions and swaps of adjacent bytes that turn `a` into `b`. SIZE_MAX
 * if either is longer than VXC_EDIT_WORD_SIZE_MAX. */
size_t vxc_edit_distance(const char *a, const char *b);

#endif
