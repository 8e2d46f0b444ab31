/* What the files of the sites workload share. */
#ifndef VXC_TESTS_SIM_SITES_STATE_H
#define VXC_TESTS_SIM_SITES_STATE_H

#include "../world.h"
#include "fsm/cluster/site.h"
#include "sites.h"
#include "wire/message.h"

enum {
    SITES_MAX = 3,
    NO_SITE = SITES_MAX,
    PROMISES_MAX = 256,
};

/* Bit n stands for node n. */
typedef uint32_t node_set;

static inline node_set node_bit(const struct node *node)
{
    return 1U << node->id;
}

struct log_end {
    uint64_t term, index;
};

/* A member's responses to one survey. Times are the coordinator's `attempt` numbers. */
struct responses {
    bool is_steady; /* it has responded from the beginning, without a gap */
    uint64_t attempt;
    struct log_end first, last;
};

struct survey {
    uint64_t sent_ns; /* of the last poll */
    uint64_t first_attempt, attempt;
    struct responses of[SIM_NODES_MAX + 1];
};

/* The end of a node's log after its previous turn. */
struct tail {
    unsigned life;
    struct log_end end;
    uint64_t saved_from; /* by on_discard since then; 0 = nothing */
};

/* An epoch that some node has promised. */
struct promise {
    uint64_t term;
    unsigned site;
    node_set members; /* of the site, as the first node to promise knew them */
    bool has_started;
    uint64_t kept_term; /* of the entry before the epoch; valid with has_started */
};

struct sites {
    struct stream chance;
    unsigned count;
    unsigned site_of[SIM_NODES_MAX + 1];
    uint64_t delay_ms; /* between sites, one way */
    uint64_t record_due_ns[SIM_NODES_MAX + 1];

    unsigned unfinished_switchover; /* its target, or NO_SITE */
    unsigned lost_site;             /* of the current disaster, or NO_SITE */
    unsigned rescuing_site;         /* likewise */
    bool sabotages_promise;         /* a fault follows the next promise */

    /* survivors.c */
    struct survey surveys[SIM_NODES_MAX + 1]; /* by coordinator */
    struct tail tails[SIM_NODES_MAX + 1];

    /* verdict.c */
    struct promise promises[PROMISES_MAX];
    unsigned promise_count;
    uint64_t highest_term;
    unsigned
        unrefused[SIM_NODES_MAX + 1]; /* failovers asked of a node, less epochs promised to it */
    bool waived_majority[SITES_MAX];
};

/* ---- layout.c ---- */

const char *site_name(unsigned site);
/* The nodes of a site that were started and not removed. */
node_set site_nodes(const struct world *world, unsigned site);
node_set nodes_up(const struct world *world);
/* Of the node's newest configuration. */
node_set members_of(const struct node *node, bool voters_only);
/* A random one; NULL if the set is empty. */
struct node *pick_node(struct world *world, node_set set);
/* A random other site with a node that is up, or NO_SITE. */
unsigned pick_site(struct world *world, unsigned other_than);
/* Drops all messages between the two sets. The random partitions of faults.c do not undo it. */
void sever(struct world *world, node_set a, node_set b);
void mend(struct world *world, node_set a, node_set b);
/* The node stops and never starts again. */
void discard(struct node *node);
/* Starts an empty node in the site, and asks the primary to add it. False if no id is left. */
bool add_standby(struct world *world, unsigned site);

static inline uint64_t draw_ms(struct world *world, uint64_t least, uint64_t most)
{
    return sim_between(&world->sites->chance, least, most);
}

static inline bool percent(struct world *world, unsigned chance)
{
    return sim_chance(&world->sites->chance, 10 * chance);
}

/* ---- request.c ---- */

struct site_request {
    struct node *node;
    struct vxc_conn *conn;
    uint16_t kind;
    uint32_t flags;
    bool is_done;
    int code;              /* VXC_EUNKNOWN without a response */
    int64_t remaining;     /* of a switchover */
    uint64_t newer_member; /* whose log is the reason of a refusal; 0 = none */
    struct vxc_msg_failover_info info;
};

/* The node must be up. The request stays in place until request_await() returns. */
void request_switchover(struct site_request *request, struct node *node, unsigned site);
void request_failover(struct site_request *request, struct node *node, uint32_t flags);
/* Returns request->code. */
int request_await(struct site_request *request);

/* ---- switchover.c ---- */

/* Takes at most `steps` steps, and gives up after `patience_ms`. True when it is complete. */
bool switchover_run(struct world *world, unsigned site, unsigned steps, uint64_t patience_ms);
/* In a healthy cluster: it must complete, and no session may expire. */
void switchover_check_calm(struct world *world, unsigned site);

/* ---- disaster.c ---- */

/* The active site loses power or is partitioned. False if there is no site to fail over to. */
bool disaster_strike(struct world *world);
/* Power and links return. */
void disaster_end(struct world *world);

/* ---- failover.c ---- */

/* One request to any node of the site that is up; VXC_ECLOSED if there is none. */
int failover_ask(struct world *world, unsigned site, uint32_t flags);
/* A first attempt with faults, then retries. True when the site has become the active one. */
bool failover_run(struct world *world, unsigned site);
/* The node is the first with its term. */
void failover_on_term(struct node *node);

/* ---- survivors.c ---- */

/* The coordinator has just stored its own promise. */
void survivors_on_promise(const struct node *coordinator);
void survivors_on_turn(const struct node *node);

/* ---- verdict.c ---- */

void verdict_on_request(const struct site_request *request);
void verdict_on_response(const struct site_request *request);

#endif
