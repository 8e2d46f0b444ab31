/* The model of access control: what a credential permits at each log index.
 *
 * It follows docs/operators/security.md and shares no code with src/gateway. Its world is small: a
 * few namespaces, object names, users and certificates, chosen so that they overlap.
 *
 * A question is about a window of the log: the state after entry `first`, and every state that a
 * command up to the end of entry `last` produced.
 */
#ifndef VXC_TESTS_SIM_ACCESS_POLICY_H
#define VXC_TESTS_SIM_ACCESS_POLICY_H

#include "base/bytes.h"
#include "fsm/command.h"

enum level {
    LEVEL_NONE, /* no authentication */
    LEVEL_ANY,  /* any authenticated caller */
    LEVEL_READ,
    LEVEL_WRITE,
    LEVEL_ADMIN,
    LEVEL_OPERATOR,
    LEVEL_MONITOR,
};

/* Namespaces. Only grants on "*" cover SPACE_OTHER, which stands for all further names. */
enum space { SPACE_DEFAULT, SPACE_SHOP, SPACE_BANK, SPACE_LATE, SPACE_OTHER, SPACES };

/* What a permission covers within a namespace. Values below OBJECTS are objects. */
enum target {
    OBJECTS = 4,
    TARGET_WHOLE = OBJECTS, /* the whole namespace: a prefix grant is not enough */
    TARGET_SOME,            /* any part of it */
    TARGETS,
};

enum {
    PREFIXES = 3,
    TOKEN_USERS = 4, /* the first users; the others are named after certificates */
    USERS = 7,
    CERTIFICATE_NAMES = 6, /* that can be assigned to a user */
    CERTIFICATES = 12,
    NEEDS_MAX = 4,
    HEX_SIZE = 65,
    NOBODY = -1, /* in place of a user */
};

#define ADMIN_NAME  "admin.vxc.internal"
#define CLIENT_NAME "client.vxc.internal"
#define NODE_NAME   "node.vxc.internal"

struct certificate {
    const char *names[2];
    unsigned key;        /* certificates with the same number have the same public key */
    const char *problem; /* why TLS does not accept it; "" = it does */
};

extern const char *const space_names[SPACES];
extern const char *const object_names[OBJECTS];
extern const char *const prefixes[PREFIXES];
extern const char *const user_names[USERS];
extern const char *const certificate_names[CERTIFICATE_NAMES];
extern const struct certificate certificates[CERTIFICATES];

enum space space_of(struct vxc_slice name);
enum target object_of(struct vxc_slice name); /* the name may have a suffix */
void certificate_fingerprint(unsigned certificate, char hex[HEX_SIZE]);
void certificate_key(unsigned certificate, char hex[HEX_SIZE]);

enum transport { TRANSPORT_SOCKET, TRANSPORT_IN_PROCESS, TRANSPORT_CERTIFICATE };

struct credential {
    enum transport transport;
    unsigned certificate;
    unsigned token_user;
    uint64_t token; /* the first 8 bytes of its secret's SHA-256; 0 = no token */
};

struct need {
    enum level level;
    enum space space;
    enum target target;
};

/* All of them are needed. */
struct needs {
    unsigned count;
    struct need all[NEEDS_MAX];
};

struct window {
    uint64_t first, last;
};

struct policy_options {
    bool is_public;    /* the nodes listen on an address other than loopback */
    bool require_auth; /* --require-auth */
};

struct policy;

struct policy *policy_create(struct policy_options options);
/* Takes a USER_SET or USER_REMOVE that succeeded. */
void policy_apply(struct policy *policy, uint64_t index, const struct vxc_command *command);

/* True when the newest state permits it. */
bool policy_permits(const struct policy *policy, const struct credential *credential,
                    const struct needs *needs);
/* True when some state in the window permits it: the caller may be served. */
bool policy_may(const struct policy *policy, const struct credential *credential,
                const struct needs *needs, struct window window);
/* The same for the user that the credential identifies `now`, whatever its credentials were in the
 * window. */
bool policy_user_may(const struct policy *policy, const struct credential *credential,
                     struct window now, const struct needs *needs, struct window window);
/* True when all states in the window permit it, and the caller's identity and user do not change in
 * it: the caller must not be denied. */
bool policy_must(const struct policy *policy, const struct credential *credential,
                 const struct needs *needs, struct window window);

/* The user after the entry; NOBODY for the administrator and the local operator too. */
int policy_user(const struct policy *policy, const struct credential *credential, uint64_t index);

/* For violation reports. The texts are valid until the next call of the same function. */
const char *policy_describe(const struct policy *policy, const struct credential *credential,
                            uint64_t index);
const char *needs_describe(const struct needs *needs);

static inline struct needs needs_of(enum level level, enum space space, enum target target)
{
    return (struct needs){1, {{level, space, target}}};
}

#endif
