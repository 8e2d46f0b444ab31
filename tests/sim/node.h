/* A node: its disk, which stays, and its lives, which end in crashes. */
#ifndef VXC_TESTS_SIM_NODE_H
#define VXC_TESTS_SIM_NODE_H

#include "consensus/replica/replica.h"
#include "device.h"
#include "disk.h"
#include "gateway/gateway.h"
#include "net/conn.h"
#include "node/lifecycle/founding.h"
#include "node/lifecycle/installer.h"
#include "sim.h"
#include "tcp.h"

#include <setjmp.h>

enum node_wake { NODE_WAKE_LOG = 1, NODE_WAKE_STORE = 2, NODE_WAKE_FRAMES = 4, NODE_WAKE_TIME = 8 };

/* A change of the members that was asked of this node. */
struct node_change {
    struct vxc_proposal proposal;
    bool busy;
    unsigned kind; /* enum change_kind of members.c */
    uint64_t id;
};

enum {
    NODE_CHANGES_MAX = 4,
    NODE_FLUSH_US = 200, /* of a healthy disk */
};

enum node_end {
    NODE_KILLED = 1, /* the process ended, the machine goes on */
    NODE_CUT = 2,    /* the power went */
};

/* A time of the world, and what each node's clock showed then. */
struct moment {
    uint64_t ns;
    uint64_t clock_ms[SIM_NODES_MAX + 1];
};

struct node {
    struct world *world;
    uint64_t id;               /* its place in the world */
    uint64_t member_id;        /* in Raft; equal to id unless discovery assigned it */
    uint32_t founders;         /* entry 1 lists the ids up to this one */
    const uint8_t *cluster_id; /* that it proposes as the first primary; NULL = a random one */
    char address[24];
    char folder[256];
    struct stream chance; /* of its own: ids, jitter, latencies */
    struct disk disk;
    struct outage outage;
    bool born;    /* it had a life */
    bool member;  /* somebody looks after it: of the initial cluster, or to be added */
    bool joins;   /* it began empty, to be added */
    bool voted;   /* it was in a committed configuration */
    bool removed; /* and is in none any more: it stays down */
    bool lost;    /* nobody starts it again: the others remove it, or have to do without */

    /* bandwidth; 0 = unlimited */
    uint64_t disk_bytes_per_s; /* of the log */
    uint64_t link_bytes_per_s; /* to each peer */
    uint64_t disk_busy_ns;     /* when the submitted writes are transferred */

    /* a slow state machine; 0 = it is fast */
    uint64_t commit_ms; /* that each commit to the state file takes */
    uint64_t row_us;    /* for which each row operation blocks the loop */
    bool is_committing;
    const struct vxc_budget *budget; /* NULL = the workload's default */

    /* the clock */
    struct vxc_clock clock;
    uint64_t clock_ns, clock_at_ns; /* it showed the one at the world's other */
    uint64_t rate_per_mille;        /* of the world's time */
    uint64_t wall_us;               /* added to the monotonic clock */
    uint64_t boots;                 /* power cuts so far */
    uint64_t booted_ns;             /* the monotonic clock when the boot clock showed 0 */

    /* the time record */
    struct vxc_time_record record;          /* in the page cache */
    struct vxc_time_record previous_record; /* a power cut may bring it back */
    struct vxc_time_record pending_record;  /* being written, until record_at_ns */
    uint64_t record_at_ns;                  /* 0 = none is */

    /* a life */
    bool up;
    unsigned life;
    uint64_t paused_until_ns;  /* stopped, as by SIGSTOP; what arrives waits */
    uint64_t hung_until_ns;    /* its disk does not answer; of the machine: it outlives a life */
    uint64_t stalled_until_ns; /* commits to its state file do not finish; likewise */
    unsigned woken;            /* enum node_wake */
    uint64_t turn_at_ns;       /* the next turn; UINT64_MAX = none is planned */
    uint64_t turn_number;      /* of the planned one: others are stale */
    uint64_t store_retry_ns;   /* a commit that found no space is not tried again before */
    uint64_t flights;          /* log writes ever submitted */
    unsigned flush_us;         /* how long its disk takes for a write, about */
    uint32_t freeze_idle_ms;   /* of the replica: some are eager, some lazy */
    uint64_t sync_log_bytes, trailing_bytes, retention_bytes;
    bool has_backups;
    uint64_t backup_index; /* as its replica knows it */
    struct vxc_log_device *device;
    struct vxc_log *log;
    struct vxc_vote_file *vote;
    struct vxc_store *store;
    struct vxc_table *table;
    struct vxc_fsm *fsm;
    struct vxc_replica *replica;
    struct vxc_gateway *gateway;
    struct vxc_conn *conns; /* of clients */
    bool bound;             /* its vote knows the cluster */
    bool was_primary;
    struct node_change changes[NODE_CHANGES_MAX];
    bool making[SIM_NODES_MAX + 1]; /* an image for a peer */
    unsigned holds;                 /* images that are of use, and the oldest one's end */
    uint64_t held_index;
    enum vxc_lifecycle_state state;
    struct vxc_config options;
    struct vxc_founding_inputs founding;
    struct vxc_installer installer; /* a repair outlives the life that began it */
    struct {
        enum vxc_fetch_state state;
        int error;
        uint64_t number;     /* events of other fetches are stale */
        struct image *image; /* with VXC_FETCH_READY */
    } fetch;
    bool lacks_state; /* from the loss of its state until it starts with another */

    /* how the current call into it ends early */
    jmp_buf end;
    enum node_end end_kind;

    /* what the witness has seen of it */
    uint64_t seen_index;     /* entries of its log that were compared */
    uint64_t interrupted_ms; /* dates the entries of a turn that a crash cut short; 0 = none */
    uint64_t *seen_terms;    /* by index, of those */
    size_t seen_room;
    uint64_t applied_index; /* entries witnessed as applied in this life */
    struct entry *applied;  /* the last of them; NULL = none, or not known */
};

/* Whose code runs; NULL while the simulator's own does. */
extern struct node *node_current;

void node_init(struct node *node, uint64_t id, struct stream chance);
/* Starts a life, unless a repair is in progress. A start that fails is a violation. */
void node_boot(struct node *node);
/* Within its code: closes all that is open but the gateway, and opens what is there. */
void node_close(struct node *node);
void node_open(struct node *node);
/* Makes a transition of the life cycle, unless it is in that state. */
void node_enter(struct node *node, enum vxc_lifecycle_state state);
/* Within its code: opens the log alone. */
int node_open_log(struct node *node, struct vxc_error *err);
/* Behind that: the witness looks at it anew, a turn follows. */
void node_reopened(struct node *node);
/* Ends it now, as `kind` says. */
void node_crash(struct node *node, enum node_end kind);
/* From within its code: the call does not return. */
_Noreturn void node_end_now(enum node_end kind);
/* Runs `work` as code of the node; false when its life ended in there. */
bool node_run(struct node *node, void (*work)(struct node *node, void *data), void *data);

/* Something is ready for it: a turn follows soon. */
void node_wake(struct node *node, enum node_wake why);
void node_pause(struct node *node, uint64_t duration_ns);
/* Does its disk answer nothing at present? What was under way when that began is done all the
 * same. */
bool node_is_hung(const struct node *node);
/* Within its code: it waits for its disk, and stands still until that answers. */
void node_wait_for_disk(struct node *node);
/* Sets `row_us`, and shortens its turns so that they do not delay heartbeats. */
void node_slow_down_apply(struct node *node, uint64_t row_us);
/* Lifts the low work limit of most nodes, unless apply is slowed down. */
void node_use_default_apply_work(struct node *node);
void node_set_rate(struct node *node, uint64_t per_mille);
uint64_t node_clock_ms(const struct node *node);
struct moment nodes_now(const struct world *world);

/* ns that its disk takes for the next write. */
uint64_t node_flush_ns(struct node *node);
/* Prints its state on one line, if it was ever started. */
void node_describe(const struct node *node);
bool node_is_ready(const struct node *node);
uint64_t node_term(const struct node *node); /* of a node that is up */
/* A ready primary of the highest epoch that has one, or NULL. */
struct node *node_primary(struct world *world);

#endif
