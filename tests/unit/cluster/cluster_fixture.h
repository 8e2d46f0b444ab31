/* A cluster of two real nodes, whose third member is played by the test. It uses real sockets and
 * its own implementation of the handshake, so that a test can falsify any field. */
#ifndef TESTS_UNIT_CLUSTER_CLUSTER_FIXTURE_H
#define TESTS_UNIT_CLUSTER_CLUSTER_FIXTURE_H

#include "base/limits.h"
#include "lib/caller.h"
#include "lib/environment.h"
#include "node/node_internal.h"
#include "vxc/client.h"
#include "vxc/node.h"
#include "wire/frame.h"

#include <stdatomic.h>

#define SECRET "0123456789abcdef, and some more"

enum { PATIENCE_S = TEST_HANG_S, NODES = 2, THIRD = 3, INCARNATION = 4711 };

#define LIFE_OF(number) ((uint64_t)(number) << 32 | 99)
#define LIFE            LIFE_OF(5)

struct member {
    struct vxc_node_options options;
    struct vxc_node *node;
    char data[224];
};

struct world {
    char root[192];
    char secret_file[224];
    char initial[200];
    uint16_t ports[THIRD];
    int reservations[NODES];
    int third_fd; /* where the third one listens */
    struct member members[NODES];
};

extern struct world world;

extern atomic_int silences; /* peers that were left for taking nothing */

void drop_line(void *data, enum vxc_log_level level, const char *line);
/* Of each member; 0 = as usual. */
extern uint64_t connections_max, election_timeout_ms;

int start(struct member *m, struct vxc_error *err);
void make_world(const char *secret, int count);
void end_world(void);
/* Each file that includes test_clock.h has its own clock. These control that of the nodes. */
void advance_clock(uint64_t ms);
void resume_clock(void);
struct vxc_node_stats stats_of(const struct member *m);
/* Waits for a condition, which the nodes bring about on threads of their own. */
void until(bool (*holds)(void));
/* Index of the primary, -1. */
int primary(void);
bool has_primary(void);
/* On success the clock stays paused, so that a stall cannot cause an election. */
bool is_calm(void);
/* Also pauses the clock: primary() remains valid afterwards. */
void cluster_id(uint8_t id[16]);

struct person {
    struct vxc_message hello; /* what it says */
    const char *secret;
    uint8_t cluster[16];
    uint8_t nonce[16];
    char text[400]; /* of the refusal */
};

struct person third_person(uint64_t target);
/* Where its slices point to moves with it. */
const struct vxc_message *hello_of(struct person *p);
enum { PEER_VERSION = 9 };
/* What a node proves. As the one that dialed it does so by a peer_proof behind which
 * `later` stands, as if a later release had more to say there. */
void hmac_2(const char *secret, bool dialed, const struct vxc_message *hello,
            const struct vxc_message *challenge, struct vxc_slice founders, const char *later,
            uint8_t proof[32]);
/* What the node answers: 0 when it is the kind that was hoped for, else its refusal. */
int answer(struct caller *c, uint16_t kind, struct vxc_message *m, struct person *p);
/* Dials member `to` and says its words; 0: welcome. The caller hangs up. */
int enter(struct caller *c, int to, struct person *p);
int knock(int to, struct person *p);
void expect_refusal(int to, struct person p, int code, const char *text);
/* Somebody dials the third node. */
void accept_caller(struct caller *c);
void send_message(struct caller *c, const struct vxc_message *m);
struct vxc_message for_ever_refused(void);
bool has_ended(void);

#endif
