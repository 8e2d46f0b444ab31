/* Engine internals, shared by engine.c (events), message.c (messages and their guards) and trail.c.
 * Only these files include raft.h.
 *
 * Ownership of memory for each event of raft_step, in exactly this version of libraft:
 *
 *   event              passes to libraft               stays ours
 *   START              metadata.configuration          entries array, payloads, batches
 *   SUBMIT             nothing                         entry, payload, batch (anything but NULL)
 *   RECEIVE append     the one batch of all entries    entries array, payloads
 *   RECEIVE snapshot   conf and data                   nothing
 *   CONFIGURATION      conf                            nothing
 *   SNAPSHOT           metadata.configuration          nothing
 *
 *   update             what libraft returns
 *   entries            batch[0].batch of a RECEIVE or of its own barrier; ours to free
 *   snapshot           conf, kept until the engine is freed; data, ours to free
 *   messages           array and addresses, valid until the next raft_step()
 *
 * libraft would leak a snapshot that arrives during an installation, so it never receives one. The
 * batch of a received message is a one-byte placeholder for this ownership: libraft reads payloads
 * only during the step, so they stay in the receive buffer and are not copied.
 */
#ifndef VXC_CONSENSUS_ENGINE_INTERNAL_H
#define VXC_CONSENSUS_ENGINE_INTERNAL_H

#include "consensus/engine/engine.h"

#include <raft.h>

#if !defined(RAFT_VERSION_NUMBER) || RAFT_VERSION_NUMBER != 2201
#error "needs libraft 0.22.1 exactly: older ones lose data, newer ones own memory differently"
#endif

static_assert((int)VXC_LOG_COMMAND == (int)RAFT_COMMAND, "entry types are the engine's");
static_assert((int)VXC_LOG_BARRIER == (int)RAFT_BARRIER, "entry types are the engine's");
static_assert((int)VXC_LOG_CHANGE == (int)RAFT_CHANGE, "entry types are the engine's");
static_assert((int)VXC_ENGINE_APPEND == (int)RAFT_APPEND_ENTRIES, "message types too");
static_assert((int)VXC_ENGINE_APPEND_RESULT == (int)RAFT_APPEND_ENTRIES_RESULT, "…");
static_assert((int)VXC_ENGINE_VOTE == (int)RAFT_REQUEST_VOTE, "…");
static_assert((int)VXC_ENGINE_VOTE_RESULT == (int)RAFT_REQUEST_VOTE_RESULT, "…");
static_assert((int)VXC_ENGINE_SNAPSHOT == (int)RAFT_INSTALL_SNAPSHOT, "…");
static_assert((int)VXC_ENGINE_TIMEOUT_NOW == (int)RAFT_TIMEOUT_NOW, "…");
static_assert((int)VXC_ENGINE_FOLLOWER == (int)RAFT_FOLLOWER, "and roles");
static_assert((int)VXC_ENGINE_CANDIDATE == (int)RAFT_CANDIDATE, "…");
static_assert((int)VXC_ENGINE_LEADER == (int)RAFT_LEADER, "…");
static_assert((int)VXC_MEMBER_STANDBY == (int)RAFT_STANDBY, "and members");
static_assert((int)VXC_MEMBER_VOTER == (int)RAFT_VOTER, "…");
static_assert((int)VXC_MEMBER_SPARE == (int)RAFT_SPARE, "…");

enum {
    ADDRESS_SIZE = 24, /* bytes: a node id in decimal */
    CAPACITY = 65535,  /* disables libraft's own space check; admission happens before the submit */
    /* A snapshot is offered again after this time. A follower that is installing it ignores the
     * repeat; one that gave up would otherwise wait for libraft's default timeout. */
    SNAPSHOT_RESEND_MS = 3000,
    REQUEST_VOTE_VERSION = 2,  /* libraft's message version with pre-vote */
    APPEND_RESULT_VERSION = 2, /* the version with features and capacity */
    FEATURE_CAPACITY = 1,
};

/* What a leader remembers of a member's responses. */
struct vxc_engine_member_responses {
    uint64_t id;
    uint64_t received_ms; /* time of the last response (G10) */
    /* the highest entry that the member has rejected since its last success (G12) */
    uint64_t conflict_term, conflict_index;
};

struct vxc_engine {
    struct vxc_engine_options options;
    char address[ADDRESS_SIZE];

    struct raft raft;
    bool started;
    uint64_t now_ms;         /* time of the last event; never decreases */
    uint64_t confirmed_term; /* an entry of this term has been applied (G4) */
    bool requested_votes;    /* the last vote request was not a pre-vote (G15) */
    bool yielded; /* since its last vote request, this node has granted a pre-vote to a lower id */
    uint64_t extension_ms; /* added to the configured election timeout */
    bool installing;
    struct raft_snapshot_metadata snapshot; /* valid while installing */
    uint64_t transferee_id; /* transfer target that does not have the whole log yet; 0 = none */
    uint64_t transfer_deadline_ms; /* when that transfer is abandoned */
    /* indexed by position in the configuration */
    struct vxc_engine_member_responses responses[VXC_CONFIGURATION_MEMBERS_MAX];
};

/* Feeds one event to libraft and carries out its updates, in the order given in engine.h. Only a
 * submit or a transfer may fail. `configuration` belongs to an offered snapshot. */
[[nodiscard]] int vxc_engine_step(struct vxc_engine *engine, uint64_t now_ms,
                                  struct raft_event *event, struct vxc_slice configuration);

/* Starts the pending transfer once the transferee has the whole log, or abandons it at its deadline
 * (G7). */
void vxc_engine_advance_pending_transfer(struct vxc_engine *engine, uint64_t now_ms);

/* After the start event: gives libraft the terms of the older entries, from start->retained_index
 * on. */
void vxc_engine_load_retained_terms(struct vxc_engine *engine,
                                    const struct vxc_engine_start *start);

/* Call before a leader's timeout event, so that libraft does not pause replication to a briefly
 * silent standby (G10). */
void vxc_engine_keep_standbys_pipelined(struct vxc_engine *engine, uint64_t now_ms);

/* Sends the messages of an update. */
void vxc_engine_send(struct vxc_engine *engine, const struct raft_update *update);

/* Decodes bytes that vxc_configuration_decode() has validated. */
void vxc_engine_decode_configuration(struct vxc_slice bytes, struct raft_configuration *out);

/* True for a follower that is the only voter of the newest configuration: its next timeout makes it
 * leader. */
bool vxc_engine_would_elect_itself(const struct vxc_engine *engine);

#endif
