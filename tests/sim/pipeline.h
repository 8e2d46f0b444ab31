/* A pipelined, open-loop client on the real core. Every workload runs one.
 *
 * It submits batches at a fixed rate, whether or not earlier requests have completed, and a burst
 * now and then. Its map has small values and a few of tens of KB, which some writes return, so the
 * response cache of its session fills. It never retries; it only replaces a session that is lost.
 *
 * ordering.h checks the order of its requests. This module checks recovery: 5 s after a fault has
 * ended, every request succeeds promptly again. A fault has ended when the workload says so, a
 * primary is serving, and the client can reach it. */
#ifndef VXC_TESTS_SIM_PIPELINE_H
#define VXC_TESTS_SIM_PIPELINE_H

#include "client.h"

#define PIPELINE_NAMESPACE "pipeline"

void pipeline_begin(struct world *world);
void pipeline_stop(struct world *world); /* no more requests; the session stays */
struct client *pipeline_client(struct world *world);
bool pipeline_is_idle(const struct world *world);

/* Replaces the usual load with puts of this many bytes per second; 0 restores it. */
void pipeline_overload(struct world *world, uint64_t bytes_per_s);
/* When a write last succeeded. */
uint64_t pipeline_written_ns(const struct world *world);

/* The workload injects no faults between these two calls, so the client must recover. The second
 * one runs the simulation until it has. */
void pipeline_expect_recovery(struct world *world);
void pipeline_await_recovery(struct world *world);

/* Prints each kind of refusal that this workload should cause, but that never occurred. */
bool pipeline_is_covered(const struct sim_counts *counts, enum sim_workload workload);

/* ---- from client.c ---- */

void pipeline_after_turn(struct pipeline *pipeline);
void pipeline_on_frames(struct pipeline *pipeline, struct vxc_slice frames);
void pipeline_on_disconnect(struct pipeline *pipeline);

#endif
