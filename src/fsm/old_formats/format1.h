/* Registrations in state format 1, implemented in format1_registration.c and format1_resync.c. */
#ifndef VXC_FSM_REGISTRY_FORMAT1_H
#define VXC_FSM_REGISTRY_FORMAT1_H

#include "fsm/registry/registration.h"

/* ---- an address ---- */

/* Points `name` and `items` into `body`. May return VXC_ECORRUPT. */
[[nodiscard]] int vxc_format1_decode(struct vxc_slice body, struct vxc_address *address);
/* Load an address by name or by address->key. A missing row means no registrations. */
void vxc_address_load(struct vxc_fsm *fsm, uint64_t namespace_id, struct vxc_slice name,
                      struct vxc_address *address);
void vxc_address_load_row(struct vxc_fsm *fsm, struct vxc_address *address);
/* Writes the row, or deletes it if the list is empty. */
void vxc_address_store(struct vxc_fsm *fsm, const struct vxc_address *address);

size_t vxc_address_count_owned(const struct vxc_address *address, uint64_t session);
size_t vxc_address_encoded_list_size(const struct vxc_address *address);
/* Sends the watchers the whole list. */
void vxc_address_notify(struct vxc_fsm *fsm, const struct vxc_address *address);
/* Updates a session's ownership and count after its registrations at the address went from `before`
 * to `after`. */
void vxc_address_update_owner(struct vxc_fsm *fsm, const struct vxc_address *address,
                              uint64_t session, size_t before, size_t after);

/* ---- operations, after registration.c has checked the session and the names ---- */

/* REGISTRATION_ADD and REGISTRATION_REMOVE. */
void vxc_format1_apply(struct vxc_fsm *fsm, const struct vxc_command *command,
                       struct vxc_result *result);
/* On failure, sets *text. Sets *changed if readers would see a change. */
[[nodiscard]] int vxc_format1_resync(struct vxc_fsm *fsm,
                                     const struct vxc_wanted_registrations *wanted, bool *changed,
                                     const char **text);
void vxc_format1_remove_session_from_address(struct vxc_fsm *fsm, uint64_t session,
                                             struct vxc_slice key);
void vxc_format1_list(struct vxc_fsm *fsm, const struct vxc_command *query,
                      struct vxc_result *result);

#endif
