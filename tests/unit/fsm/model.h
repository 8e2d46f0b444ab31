/* A naive model of the replicated state, written from the documents and not from the code: flat
 * arrays, linear searches, nothing kept twice. It answers what every command and query must answer.
 *
 * What it cannot know (numbers of namespaces, sessions and watches; members) it takes from the real
 * answer and then holds the state machine to it. Not modelled: events, quota, legacy clients, and
 * limits except as in model_limit.c. */
#ifndef TESTS_UNIT_FSM_MODEL_H
#define TESTS_UNIT_FSM_MODEL_H

#include "fsm/command.h"

struct model;

struct model_result {
    struct vxc_result result; /* its value lies in the buffer */
    struct vxc_buffer value;
};

struct model *model_create(void);
void model_free(struct model *model);

/* Before the entry of a failover: each epoch adds 2^40 to the fencing tokens. */
void model_skip_epochs(struct model *model, uint64_t count);
/* Moves time and takes away what is due. */
void model_begin_entry(struct model *model, uint64_t index, uint64_t stamp_ms, bool holds_expiry);
/* Removes a map entry that model_begin_entry() has kept although it is due. */
void model_expire_overdue(struct model *model, const struct vxc_command *target);
/* `real` is what the state machine answered. */
void model_apply(struct model *model, const struct vxc_command *command,
                 const struct vxc_result *real, struct model_result *out);
/* For a state machine that marks the end of small sessions. It grants their locks at times that the
 * model cannot know, so each grant must be reported from now on, before the result of its
 * command. */
void model_follow_grants(struct model *model);
void model_note_grant(struct model *model, uint64_t session, uint64_t ticket);
/* The bytes that a put would add to the usage of its namespace. */
int64_t model_growth(struct model *model, const struct vxc_command *command);
/* Lists come whole, in no particular order. */
void model_query(struct model *model, const struct vxc_command *query, struct model_result *out);

/* For the generator: a live session's id, 0 when there is none; `choice` picks one. */
uint64_t model_session(const struct model *model, uint32_t choice);
/* The current token of a lock; 0 if it is free. */
uint64_t model_token(struct model *model, uint64_t space, struct vxc_slice name);
unsigned model_session_count(const struct model *model);

/* A member of the cluster; NULL behind the last one. */
struct model_member {
    uint64_t id, incarnation, life;
    bool gone;
    struct vxc_slice address;
};
const struct model_member *model_member(const struct model *model, unsigned position);

/* A user that is there; NULL behind the last one. */
struct model_user {
    struct vxc_slice name;
    struct vxc_slice value; /* as the last command had it; nothing is kept of older ones */
};
const struct model_user *model_user(const struct model *model, unsigned position);

#endif
