/* Validates the query of a health probe. A misspelled parameter must not be ignored, because the
 * probe would then pass without the check that its author asked for. */
#ifndef VXC_TOOLS_VXCD_PROBE_QUERY_H
#define VXC_TOOLS_VXCD_PROBE_QUERY_H

#include "base/error.h"
#include "request.h"

/* The request's path is that of a probe. VXC_EINVAL names the valid parameters or values. */
[[nodiscard]] int probe_query_check(const struct request *request, struct vxc_error *err);

#endif
