/* A connection that sends requests at a fixed rate, and moves only when its node tells it to. */
#ifndef VXC_TESTS_SIM_LIMITED_TENANT_H
#define VXC_TESTS_SIM_LIMITED_TENANT_H

#include "sim/sim.h"

struct tenant {
    struct world *world;
    const char *namespace_name;
    size_t value_size;    /* 0 = it reads */
    bool writes_new_keys; /* otherwise it overwrites one key */
    unsigned interval_ms;
    unsigned in_flight_max;
    uint64_t requests_left;

    struct vxc_conn *conn;
    unsigned in_flight;
    uint64_t successes;
    uint64_t success_ns; /* of the last one */
};

void tenant_start(struct tenant *tenant);

#endif
