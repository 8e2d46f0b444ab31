/* The tables of the protocol pages and Kind.java, from message.def, semantics.def and the
 * X-macros of src/base. */
#ifndef VXC_TESTS_VECTORS_TABLES_H
#define VXC_TESTS_VECTORS_TABLES_H

#include <stdbool.h>
#include <stdio.h>

/* Prints the table that a "begin NAME" marker names; false for an unknown name. */
bool print_table(FILE *out, const char *name);

#endif
