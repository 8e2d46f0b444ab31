#include "catalogue.h"

#include "vxc/error.h"

#define VXC_LEVEL_NAME_ERROR "error"
#define VXC_LEVEL_NAME_WARN  "warn"
#define VXC_LEVEL_NAME_INFO  "info"
#define VXC_LEVEL_NAME_DEBUG "debug"

const struct vxc_catalogue_entry vxc_catalogue[] = {
#define X(name, text, means, remedy)                                                               \
    {VXC_CATALOGUE_ERROR, #name, VXC_##name, text, "", means, remedy},
#include "base/error.def"
#define X(NAME, name, level, over, means, remedy)                                                  \
    {VXC_CATALOGUE_EVENT, name, 0, VXC_LEVEL_NAME_##level, over, means, remedy},
#include "base/event.def"
#define X(program, status, means, remedy)                                                          \
    {VXC_CATALOGUE_EXIT, program, status, "", "", means, remedy},
#include "base/exit.def"
};

const size_t vxc_catalogue_count = sizeof vxc_catalogue / sizeof vxc_catalogue[0];
