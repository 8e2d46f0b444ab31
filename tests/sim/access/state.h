/* What the files of the access workload share. Nothing here is freed before the seed ends. */
#ifndef VXC_TESTS_SIM_ACCESS_STATE_H
#define VXC_TESTS_SIM_ACCESS_STATE_H

#include "../conn.h"
#include "../world.h"
#include "access.h"
#include "kinds.h"
#include "policy.h"

enum {
    CALLERS = 10,
    PARTS = 3, /* of a transaction: a compare and two operations */
    SECRET_SIZE = 16,
    TOKEN_TEXT_SIZE = 96,
};

/* The serial number of a request is its request id and its sequence. A write also carries it in a
 * name, key or value, as the tag "@SERIAL.PART@". The tag identifies the sender of a command in the
 * log, and the object to which the data in a reply or event belongs. */
struct request {
    uint32_t serial;
    const struct kind *kind;
    struct connection *connection;
    struct request *next;         /* of the connection, in order */
    struct credential credential; /* of the connection when it was sent */
    enum space space;             /* hello, use_namespace: the one to enter */
    uint64_t session;             /* that it names */
    unsigned watch_kind;
    enum target objects[PARTS]; /* what it reads, writes or watches */
    enum level levels[PARTS];   /* of a transaction's parts */
    uint64_t sequence;          /* 0 = none; not its serial when it is a retry */
    bool is_stale;
    bool has_arrived;
    struct conn_progress arrived; /* of the node, when it took the frame */

    /* from the log */
    uint64_t applied_index; /* 0 = not applied */
    enum space applied_space;
    uint64_t applied_session;
    int applied_user;
    uint64_t granted_index; /* of a queued lock */
};

/* As of the replies that have arrived, unless noted. */
struct connection {
    struct caller *caller;
    struct vxc_conn *conn;
    struct vxc_client_certificate certificate;
    uint64_t opened_index; /* the node had applied at least this when it accepted the connection */
    struct credential credential;
    struct credential sent_credential; /* as of the requests that were sent */
    enum space space;
    uint64_t session;
    uint64_t last_session;   /* the same, also after its end */
    uint64_t attached_index; /* since when this credential has had this session */
    uint64_t reply_index;    /* the highest of a successful reply */
    struct request *head, *tail;
};

struct token {
    unsigned user;
    uint64_t hash; /* see struct credential */
    char text[TOKEN_TEXT_SIZE];
};

struct session {
    uint64_t id;
    enum space space;
    uint64_t opened_index;
    uint64_t ended_index;         /* UINT64_MAX while it lives */
    const struct request *opener; /* NULL for a legacy join */
    bool is_pipelined;            /* of the pipelined client; callers leave it alone */
    bool has_owner;               /* the user who opened it is known */
    uint8_t secret[SECRET_SIZE];
};

enum holding_type { HOLDING_WATCH, HOLDING_LOCK, HOLDING_REGISTRATION, HOLDING_NODE };

/* Something that a session owns for certain from one index until before another. */
struct holding {
    enum holding_type type;
    uint64_t session;
    uint64_t key; /* the id of a watch; else a hash */
    uint64_t ticket;
    unsigned watch_kind;
    struct need need;
    uint64_t from_index, until_index;
};

struct caller {
    struct world *world;
    unsigned number;
    struct connection *connection; /* NULL = none */
    const struct token *token;     /* NULL = none */
    struct credential credential;
    bool wants_primary;
    uint64_t leaves_ns;
    uint64_t session; /* its last one */
    uint64_t event_index;
};

#define ARRAY(type)                                                                                \
    struct {                                                                                       \
        type **items;                                                                              \
        size_t count;                                                                              \
    }

/* The requests that are frequent in a seed. */
enum mix { MIX_WATCHES, MIX_LOCKS, MIX_DATA, MIXES };

struct access_state {
    enum mix mix;
    struct policy_options options;
    struct policy *policy;
    struct caller callers[CALLERS];
    bool is_stopped;
    uint64_t written_ns;            /* when a write was last acknowledged */
    ARRAY(struct request) requests; /* by serial - 1 */
    ARRAY(struct token) tokens;
    ARRAY(struct session) sessions;
    ARRAY(struct holding) holdings;
    uint64_t pipeline_namespace;         /* its id; 0 = it does not exist yet */
    uint64_t space_ids[SPACE_OTHER];     /* of the namespaces that exist */
    uint64_t space_indexes[SPACE_OTHER]; /* where each was created; 0 = not yet */
};

/* Appends a zeroed item to an ARRAY and returns it. Items never move. */
#define APPEND(array)                                                                              \
    ((array).items = access_grow((array).items, (array).count),                                    \
     (array).items[(array).count++] = sim_must(calloc(1, sizeof **(array).items)))
void *access_grow(void *items, size_t count);

/* ---- request.c ---- */

/* Each appends a frame to `out` and queues the request on its connection. */
void request_add(struct connection *connection, uint16_t kind, struct vxc_buffer *out);
void request_add_hello(struct connection *connection, const struct token *token,
                       struct vxc_buffer *out);
/* Repeats the sequence of an applied write of the session with other fields, if there is one. */
void request_add_retry(struct connection *connection, struct vxc_buffer *out);

const struct token *token_choose(struct world *world); /* recent ones are likelier; may be NULL */
struct request *request_find(const struct world *world, uint64_t serial); /* NULL when unknown */
/* Takes the next tag off `bytes`; NULL when there is none. */
struct request *request_next_tag(const struct world *world, struct vxc_slice *bytes,
                                 unsigned *part);
/* What the request needs when its connection is in this namespace. */
struct needs request_needs(const struct request *request, enum space space);
const char *request_name(const struct request *request);

static inline bool request_is_retry(const struct request *request)
{
    return request->sequence != 0 && request->sequence != request->serial;
}

/* ---- ledger.c ---- */

struct session *ledger_session(const struct world *world, uint64_t id);     /* NULL when unknown */
const struct holding *ledger_watch(const struct world *world, uint64_t id); /* likewise */

/* ---- verdict.c ---- */

/* `applied` is the last entry that the node had begun to apply when it sent the frame. */
void verdict_on_reply(struct request *request, const struct vxc_frame *frame,
                      const struct vxc_message *reply, uint64_t applied);
void verdict_on_lock_grant(const struct connection *connection, const struct request *request);
void verdict_on_event(const struct connection *connection, const struct vxc_frame *frame,
                      const struct vxc_message *event, uint64_t applied);

#endif
