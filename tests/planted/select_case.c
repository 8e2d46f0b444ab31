/* Restricts a cmocka program to the case that the variable VXC_TEST_CASE names. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>

__attribute__((constructor)) static void select_case(void)
{
    cmocka_set_test_filter(getenv("VXC_TEST_CASE"));
}
