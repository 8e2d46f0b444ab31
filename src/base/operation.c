#include "base/operation.h"

/* Abbreviations used in operation.def. */
enum {
    VXC_WRITE_NONE = VXC_WRITE_CLASSES,
    LOCAL = VXC_TRAIT_LOCAL,
    BLOCKS = VXC_TRAIT_BLOCKS,
    GUEST = VXC_TRAIT_GUEST,
    UNLIMITED = VXC_TRAIT_UNLIMITED,
    REPEATABLE = VXC_TRAIT_REPEATABLE,
    MEMBERSHIP = VXC_TRAIT_MEMBERSHIP | BLOCKS | GUEST,
    INTERNAL = VXC_TRAIT_INTERNAL,
    STATEFUL = VXC_TRAIT_STATEFUL,
};

#define IS(value, constant) ((int)(value) == (int)(constant))
#define IN(value, group)    (((int)(value) & (int)(group)) != 0)

const struct vxc_op_info vxc_op_table[VXC_OP_NUMBERS] = {
#define X(NAME, number, text, OBJECT, PERMISSION, EFFECT, SPACE, AUDIT, NEST, format, traits)      \
    [number] = {text,                                                                              \
                VXC_EFFECT_##EFFECT,                                                               \
                VXC_OBJECT_##OBJECT,                                                               \
                IS(VXC_WRITE_##SPACE, VXC_WRITE_NONE) ? VXC_WRITE_GROWTH : VXC_WRITE_##SPACE,      \
                VXC_AUDIT_##AUDIT,                                                                 \
                VXC_NEST_##NEST,                                                                   \
                format,                                                                            \
                traits},
#include "base/operation.def"
#undef X
};

/* Consistency checks for each row of operation.def. */
#define X(NAME, number, text, OBJECT, PERMISSION, EFFECT, SPACE, AUDIT, NEST, format, traits)      \
    static_assert(IS(VXC_WRITE_##SPACE, VXC_WRITE_NONE) ==                                         \
                      (IN(VXC_EFFECT_##EFFECT, VXC_EFFECTS_READ) ||                                \
                       IS(VXC_OBJECT_##OBJECT, VXC_OBJECT_GATEWAY)),                               \
                  #NAME ": SPACE is NONE exactly if the operation is not in the log");             \
    static_assert(!IN(VXC_EFFECT_##EFFECT, VXC_EFFECTS_DELETE) ||                                  \
                      IS(VXC_WRITE_##SPACE, VXC_WRITE_REMOVAL),                                    \
                  #NAME ": a delete must be allowed on a full disk");                              \
    static_assert(!IN(VXC_EFFECT_##EFFECT, VXC_EFFECTS_STORE | VXC_EFFECT_CREATE) ||               \
                      !IS(VXC_WRITE_##SPACE, VXC_WRITE_REMOVAL),                                   \
                  #NAME ": a write that adds data must not use the reserve for deletes");          \
    static_assert(!IN(VXC_EFFECT_##EFFECT, VXC_EFFECT_CLEAR | VXC_EFFECT_DESTROY) ||               \
                      IS(VXC_AUDIT_##AUDIT, VXC_AUDIT_OBJECT),                                     \
                  #NAME ": a clear or destroy must be audited");                                   \
    static_assert(                                                                                 \
        !IN(VXC_PERMISSION_##PERMISSION, VXC_PERMISSION_ADMIN | VXC_PERMISSION_OPERATOR) ||        \
            IS(VXC_AUDIT_##AUDIT, VXC_AUDIT_REQUEST),                                              \
        #NAME ": a privileged request must be audited");                                           \
    static_assert(IS(VXC_NEST_##NEST, VXC_NEST_NO) ||                                              \
                      !IN(VXC_EFFECT_##EFFECT, VXC_EFFECT_SCAN | VXC_EFFECT_OTHER),                \
                  #NAME ": a transaction cannot predict this effect");                             \
    static_assert(IS(VXC_NEST_##NEST, VXC_NEST_NO) ||                                              \
                      IS(VXC_PERMISSION_##PERMISSION, IN(VXC_EFFECT_##EFFECT, VXC_EFFECTS_READ)    \
                                                          ? VXC_PERMISSION_READ                    \
                                                          : VXC_PERMISSION_WRITE),                 \
                  #NAME ": the permission of a transaction would not cover it");
#include "base/operation.def"
#undef X
