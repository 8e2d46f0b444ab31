/* Local substitutes for two libc variables. Debian's libraft.a is built for executables, so in a
 * shared library the `stderr` and `__progname` that it references must be in that library.
 * CMakeLists.txt renames them in its copy of the archive.
 */
#include <stdio.h>

extern const char *vxc_engine_progname;
extern FILE *vxc_engine_stderr;

const char *vxc_engine_progname = "libvxc"; /* libraft refuses to work if this is "unit-test" */
FILE *vxc_engine_stderr;                    /* for traces, if the environment enables them */

__attribute__((constructor)) static void init_engine_stderr(void)
{
    vxc_engine_stderr = stderr;
}
