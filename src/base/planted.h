/* Planted bugs: proof that the simulator (tests/sim/planted.txt) and the regression tests
 * (tests/planted/regressions.txt) detect what they are meant to.
 *
 *     if (!VXC_PLANTED(vote_not_flushed) && fdatasync(fd) != 0) …
 *
 * The condition is a constant 0, which the compiler removes, in every program except the test
 * programs named *-planted. There an environment variable selects the bug (tests/sim/planted.c).
 */
#ifndef VXC_BASE_PLANTED_H
#define VXC_BASE_PLANTED_H

#ifdef VXC_PLANTED_BUILD

bool vxc_planted(const char *name);
#define VXC_PLANTED(name) vxc_planted(#name)
#else
#define VXC_PLANTED(name) 0
#endif

#endif
