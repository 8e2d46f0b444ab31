/* Declarations shared by the files that implement registrations. */
#ifndef VXC_FSM_REGISTRY_REGISTRATION_H
#define VXC_FSM_REGISTRY_REGISTRATION_H

#include "fsm/registry/address.h"

/* The registrations that a resync requests, sorted by (name, node id, seq), without duplicates. */
struct vxc_wanted_registrations {
    uint64_t namespace_id;
    uint64_t session;
    struct vxc_wanted_registration {
        struct vxc_slice name;
        struct vxc_slice node_id;
        uint64_t seq;
        struct vxc_slice data;
    } *adds;
    size_t count;
};

/* Each check returns 0, or an error code with a message in *text. */
[[nodiscard]] int vxc_registration_check_names(struct vxc_slice address, struct vxc_slice node_id,
                                               const char **text);
[[nodiscard]] int vxc_registration_check_collision(bool hash_collision, const char **text);
/* Checks that the session may add `more` registrations, and that an address's list may have `size`
 * bytes. */
[[nodiscard]] int vxc_registration_check_limits(struct vxc_fsm *fsm, uint64_t session,
                                                uint64_t more, size_t size, const char **text);

/* registration_resync.c */
void vxc_registration_resync(struct vxc_fsm *fsm, const struct vxc_command *command,
                             struct vxc_result *result);

/* The current list of an address as pairs (node id, seq + data), written to `out`. */
struct vxc_slice vxc_registration_encode_list(struct vxc_fsm *fsm, uint64_t namespace_id,
                                              struct vxc_slice name, struct vxc_buffer *out);

/* The encoded list size of the address being edited, before any change to it. Marked registrations
 * are excluded if `growth` more bytes would otherwise not fit. */
size_t vxc_registration_list_size(struct vxc_fsm *fsm, uint64_t namespace_id, size_t growth);

#endif
