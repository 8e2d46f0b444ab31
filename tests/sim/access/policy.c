#include "policy.h"

#include "../sim.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum {
    USER_CLIENT = 5, /* in user_names */
    USER_NODE = 6,
    GENERIC_CLIENT = 1, /* in certificates */
    TOKENS_MAX = 4,
    /* of user_set (docs/reference/protocol.md) */
    KEEP_GRANTS = 4,
    KEEP_TOKENS = 8,
    KEEP_CERTIFICATES = 16,
};

const char *const space_names[SPACES] = {"", "shop", "bank", "late", "other"};
const char *const object_names[OBJECTS] = {"a/1", "a/b/1", "c/1", "a"};
const char *const prefixes[PREFIXES] = {"a/", "a/b/", "c/"};
const char *const user_names[USERS] = {"u1",          "u2",        "u3",     "u4",
                                       "app.example", CLIENT_NAME, NODE_NAME};
const char *const certificate_names[CERTIFICATE_NAMES] = {
    "a.example", "spiffe://b", "app.example", "*.shop.example", CLIENT_NAME, NODE_NAME};

const struct certificate certificates[CERTIFICATES] = {
    {{ADMIN_NAME}, 0, ""},
    {{CLIENT_NAME}, 1, ""},
    {{NODE_NAME}, 2, ""},
    {{"a.example"}, 3, ""},
    {{"a.example"}, 3, ""}, /* renewed with the same key */
    {{"a.example"}, 4, "the certificate has expired"},
    {{"a.example", "spiffe://b"}, 5, ""},
    {{"app.example"}, 6, ""},
    {{"*.shop.example"}, 7, ""},
    {{"web.shop.example"}, 8, ""}, /* wildcard names are compared literally */
    {{CLIENT_NAME, "spiffe://b"}, 9, ""},
    {{NODE_NAME, "app.example"}, 10, ""},
};

struct access {
    bool is_authenticated, is_operator, is_monitor;
    uint8_t levels[SPACES][TARGETS];
};

struct user {
    bool exists;
    uint64_t changed_index;
    struct access access;
    uint64_t tokens[TOKENS_MAX]; /* the newest first */
};

struct owner {
    int user;
    bool is_retired; /* the user was removed or dropped the name, which now gives no access */
};

struct standing {
    bool is_refused, refuses_key;
    /* Removing a user never widens access, whatever the other rules say: the access from before a
     * removal is a limit until an operator sets one of the certificate's users. */
    bool is_limited;
    struct access limit;
};

struct state {
    uint64_t index;
    struct user users[USERS];
    struct owner owners[CERTIFICATE_NAMES];
    struct standing certificates[CERTIFICATES];
};

struct policy {
    struct policy_options options;
    struct state *states; /* in log order; one index can have several */
    size_t count, capacity;
};

struct identity {
    int user;
    uint64_t changed_index;
    struct access access;
};

/* ---- names ---- */

static bool begins_with(struct vxc_slice name, struct vxc_slice prefix)
{
    return name.size >= prefix.size &&
           (prefix.size == 0 || memcmp(name.data, prefix.data, prefix.size) == 0);
}

static int find(const char *const *names, int count, struct vxc_slice name)
{
    for (int i = 0; i < count; i++) {
        if (vxc_slice_equal(name, vxc_slice_of_string(names[i]))) {
            return i;
        }
    }
    return NOBODY;
}

enum space space_of(struct vxc_slice name)
{
    const int space = find(space_names, SPACE_OTHER, name);

    return space == NOBODY ? SPACE_OTHER : (enum space)space;
}

enum target object_of(struct vxc_slice name)
{
    for (int i = 0; i < OBJECTS; i++) {
        if (begins_with(name, vxc_slice_of_string(object_names[i]))) {
            return (enum target)i;
        }
    }
    return TARGET_WHOLE;
}

void certificate_fingerprint(unsigned certificate, char hex[HEX_SIZE])
{
    (void)snprintf(hex, HEX_SIZE, "c%063x", certificate);
}

void certificate_key(unsigned certificate, char hex[HEX_SIZE])
{
    (void)snprintf(hex, HEX_SIZE, "e%063x", certificates[certificate].key);
}

static bool has_name(unsigned certificate, const char *name)
{
    const char *const *names = certificates[certificate].names;

    return strcmp(names[0], name) == 0 || (names[1] != NULL && strcmp(names[1], name) == 0);
}

/* ---- authorization ---- */

static void add_grant(struct access *access, enum level level, struct vxc_slice space_name,
                      struct vxc_slice prefix)
{
    const bool is_everywhere = vxc_slice_equal(space_name, vxc_slice_of_string("*"));

    access->is_operator |= level == LEVEL_OPERATOR;
    access->is_monitor |= level == LEVEL_OPERATOR || level == LEVEL_MONITOR;
    for (int space = 0; level != LEVEL_MONITOR && space < SPACES; space++) {
        if (!is_everywhere && (space == SPACE_OTHER || space != (int)space_of(space_name))) {
            continue;
        }
        for (int target = 0; target < TARGETS; target++) {
            uint8_t *has = &access->levels[space][target];
            const bool covers = target < OBJECTS
                                    ? begins_with(vxc_slice_of_string(object_names[target]), prefix)
                                    : target == TARGET_SOME || prefix.size == 0;

            *has = covers && level > *has ? (uint8_t)level : *has;
        }
    }
}

static struct access access_everywhere(enum level level)
{
    struct access access = {.is_authenticated = true};

    add_grant(&access, level, vxc_slice_of_string("*"), vxc_slice(NULL, 0));
    return access;
}

static struct access intersect(struct access a, const struct access *b)
{
    a.is_authenticated &= b->is_authenticated;
    a.is_operator &= b->is_operator;
    a.is_monitor &= b->is_monitor;
    for (int space = 0; space < SPACES; space++) {
        for (int target = 0; target < TARGETS; target++) {
            if (b->levels[space][target] < a.levels[space][target]) {
                a.levels[space][target] = b->levels[space][target];
            }
        }
    }
    return a;
}

static bool covers(const struct access *access, const struct need *need)
{
    switch (need->level) {
    case LEVEL_NONE:
        return true;
    case LEVEL_ANY:
        return access->is_authenticated;
    case LEVEL_OPERATOR:
        return access->is_operator;
    case LEVEL_MONITOR:
        return access->is_monitor;
    default:
        return access->levels[need->space][need->target] >= need->level;
    }
}

static bool covers_all(const struct access *access, const struct needs *needs)
{
    for (unsigned i = 0; i < needs->count; i++) {
        if (!covers(access, &needs->all[i])) {
            return false;
        }
    }
    return true;
}

/* ---- authentication ---- */

static const struct identity nobody = {.user = NOBODY};

/* Access without a row of its user. */
static struct identity implicit(int user, enum level level)
{
    return (struct identity){.user = user, .access = access_everywhere(level)};
}

static struct identity generic_client(const struct policy *policy)
{
    return implicit(USER_CLIENT, policy->options.require_auth ? LEVEL_NONE : LEVEL_WRITE);
}

static struct identity as_user(const struct state *state, int user)
{
    return (struct identity){.user = user,
                             .changed_index = state->users[user].changed_index,
                             .access = state->users[user].access};
}

/* The user to whom the name is or was last assigned, else the user of that name. The generic
 * client is a user even before it is created. */
static struct owner owner_of(const struct state *state, const char *text)
{
    const struct vxc_slice name = vxc_slice_of_string(text == NULL ? "" : text);
    const int assigned = find(certificate_names, CERTIFICATE_NAMES, name);
    const int named = find(user_names, USERS, name);

    if (assigned != NOBODY && state->owners[assigned].user != NOBODY) {
        return state->owners[assigned];
    }
    return (struct owner){
        .user = named != NOBODY && (state->users[named].exists || named == USER_CLIENT) ? named
                                                                                        : NOBODY};
}

static struct identity by_names(const struct policy *policy, const struct state *state,
                                unsigned certificate)
{
    const struct owner first = owner_of(state, certificates[certificate].names[0]);
    const struct owner second = owner_of(state, certificates[certificate].names[1]);
    const struct owner owner =
        first.user == NOBODY || (first.is_retired && second.user != NOBODY) ? second : first;

    if (has_name(certificate, ADMIN_NAME)) {
        return implicit(NOBODY, LEVEL_OPERATOR);
    }
    if (first.user != NOBODY && second.user != NOBODY && first.user != second.user) {
        return nobody; /* the names belong to several users */
    }
    if (owner.user == NOBODY || owner.is_retired) {
        return has_name(certificate, NODE_NAME) && (owner.user == NOBODY || owner.user == USER_NODE)
                   ? implicit(USER_NODE, LEVEL_NONE)
                   : nobody;
    }
    if (!state->users[owner.user].exists) {
        return generic_client(policy);
    }
    return as_user(state, owner.user);
}

static struct identity by_certificate(const struct policy *policy, const struct state *state,
                                      unsigned certificate)
{
    const struct standing *standing = &state->certificates[certificate];
    struct identity identity = by_names(policy, state, certificate);

    if (standing->is_limited) {
        identity.access = intersect(identity.access, &standing->limit);
    }
    return identity;
}

static bool is_refused(const struct state *state, unsigned certificate)
{
    for (unsigned i = 0; i < CERTIFICATES; i++) {
        if (state->certificates[i].refuses_key &&
            certificates[i].key == certificates[certificate].key) {
            return true;
        }
    }
    return state->certificates[certificate].is_refused;
}

static struct identity identify(const struct policy *policy, const struct state *state,
                                const struct credential *credential)
{
    const bool has_certificate = credential->transport == TRANSPORT_CERTIFICATE;

    if (has_certificate && is_refused(state, credential->certificate)) {
        return nobody; /* a token does not help */
    }
    if (credential->token != 0) {
        for (unsigned i = 0; i < TOKENS_MAX; i++) {
            if (state->users[credential->token_user].tokens[i] == credential->token) {
                return as_user(state, (int)credential->token_user);
            }
        }
        return nobody;
    }
    if (has_certificate) {
        return certificates[credential->certificate].problem[0] != '\0'
                   ? nobody
                   : by_certificate(policy, state, credential->certificate);
    }
    return credential->transport == TRANSPORT_IN_PROCESS ||
                   !(policy->options.is_public || policy->options.require_auth)
               ? implicit(NOBODY, LEVEL_OPERATOR)
               : nobody;
}

/* ---- changes ---- */

struct items {
    struct vxc_reader reader;
    uint32_t count;
};

static struct items read_items(struct vxc_reader *lists)
{
    struct items items = {.reader = vxc_reader(vxc_reader_bytes(lists))};

    items.count = vxc_reader_u32(&items.reader);
    return items;
}

static struct access read_grants(struct items grants)
{
    /* by their numbers in the protocol */
    static const enum level levels[] = {LEVEL_NONE,  LEVEL_READ,     LEVEL_WRITE,
                                        LEVEL_ADMIN, LEVEL_OPERATOR, LEVEL_MONITOR};
    struct access access = {.is_authenticated = true};

    for (uint32_t i = 0; i < grants.count; i++) {
        struct vxc_reader grant = vxc_reader(vxc_reader_bytes(&grants.reader));
        const enum level level = levels[vxc_reader_u8(&grant)];
        const struct vxc_slice space_name = vxc_reader_bytes(&grant);

        add_grant(&access, level, space_name, vxc_reader_bytes(&grant));
    }
    return access;
}

/* A name that its user loses stays retired. */
static void drop_name(struct state *state, int name, int user)
{
    state->owners[name] = (struct owner){user, true};
}

static void drop_names(struct state *state, int user)
{
    for (int i = 0; i < CERTIFICATE_NAMES; i++) {
        if (state->owners[i].user == user && !state->owners[i].is_retired) {
            drop_name(state, i, user);
        }
    }
}

static void set_user(struct state *state, int number, const struct vxc_command *command)
{
    struct vxc_reader lists = vxc_reader(command->value);
    struct user *user = &state->users[number];
    const struct user old = *user;
    const struct items grants = read_items(&lists);
    struct items tokens = read_items(&lists);
    struct items names = read_items(&lists);
    const int own = find(certificate_names, CERTIFICATE_NAMES, command->name);

    user->exists = true;
    user->access = (command->a & KEEP_GRANTS) != 0 ? old.access : read_grants(grants);
    user->access.is_authenticated = true;
    for (uint32_t i = 0; i < TOKENS_MAX; i++) {
        user->tokens[i] = i < tokens.count ? vxc_load_u64(vxc_reader_bytes(&tokens.reader).data)
                          : (command->a & KEEP_TOKENS) != 0 ? old.tokens[i - tokens.count]
                                                            : 0;
    }
    if ((command->a & KEEP_CERTIFICATES) == 0) {
        drop_names(state, number);
        for (uint32_t i = 0; i < names.count; i++) {
            state->owners[find(certificate_names, CERTIFICATE_NAMES,
                               vxc_reader_bytes(&names.reader))] = (struct owner){number, false};
        }
    }
    if (own != NOBODY && state->owners[own].is_retired &&
        (!old.exists || state->owners[own].user == number)) {
        state->owners[own] = (struct owner){NOBODY, false};
    }
}

static void remove_user(struct state *state, int user, struct vxc_slice name)
{
    const int own = find(certificate_names, CERTIFICATE_NAMES, name);

    drop_names(state, user);
    if (own != NOBODY && state->owners[own].user == NOBODY) {
        drop_name(state, own, user);
    }
    state->users[user] = (struct user){0};
}

static bool has_name_of(const struct state *state, unsigned certificate, int user)
{
    return owner_of(state, certificates[certificate].names[0]).user == user ||
           owner_of(state, certificates[certificate].names[1]).user == user;
}

static void change_user(const struct policy *policy, const struct state *before,
                        struct state *after, int user, const struct vxc_command *command)
{
    const bool is_removal = command->op == VXC_OP_USER_REMOVE;

    if (is_removal) {
        remove_user(after, user, command->name);
    } else {
        set_user(after, user, command);
    }
    after->users[user].changed_index = after->index;
    for (unsigned i = 0; i < CERTIFICATES; i++) {
        struct standing *standing = &after->certificates[i];

        if (is_removal) {
            standing->limit = by_certificate(policy, before, i).access;
            standing->is_limited = true;
        } else if (has_name_of(before, i, user) || has_name_of(after, i, user)) {
            standing->is_limited = false;
        }
    }
}

static void change_refusal(struct state *state, const struct vxc_command *command)
{
    struct vxc_reader lists = vxc_reader(command->value);

    (void)read_items(&lists); /* grants */
    (void)read_items(&lists); /* tokens */
    for (unsigned i = 0; i < CERTIFICATES; i++) {
        char name[sizeof "refused:" + HEX_SIZE] = "refused:";

        certificate_fingerprint(i, name + strlen(name));
        if (vxc_slice_equal(command->name, vxc_slice_of_string(name))) {
            state->certificates[i].is_refused = command->op == VXC_OP_USER_SET;
            state->certificates[i].refuses_key = read_items(&lists).count > 0;
        }
    }
}

static struct state *add_state(struct policy *policy)
{
    if (policy->count == policy->capacity) {
        policy->capacity = 2 * policy->capacity + 64;
        policy->states = sim_must(realloc(policy->states, policy->capacity * sizeof(struct state)));
    }
    return &policy->states[policy->count++];
}

struct policy *policy_create(struct policy_options options)
{
    struct policy *policy = sim_must(calloc(1, sizeof *policy));

    policy->options = options;
    *add_state(policy) = (struct state){0};
    for (int i = 0; i < CERTIFICATE_NAMES; i++) {
        policy->states->owners[i].user = NOBODY;
    }
    return policy;
}

void policy_apply(struct policy *policy, uint64_t index, const struct vxc_command *command)
{
    const int user = find(user_names, USERS, command->name);
    struct state *state = add_state(policy);

    *state = state[-1];
    state->index = index;
    if (user != NOBODY) {
        change_user(policy, state - 1, state, user, command);
    } else {
        change_refusal(state, command);
    }
}

/* ---- questions ---- */

/* The state after the entry. */
static size_t state_at(const struct policy *policy, uint64_t index)
{
    size_t at = policy->count - 1;

    while (policy->states[at].index > index) {
        at--;
    }
    return at;
}

bool policy_permits(const struct policy *policy, const struct credential *credential,
                    const struct needs *needs)
{
    return policy_may(policy, credential, needs, (struct window){UINT64_MAX, UINT64_MAX});
}

bool policy_may(const struct policy *policy, const struct credential *credential,
                const struct needs *needs, struct window window)
{
    const size_t last = state_at(policy, window.last);

    for (size_t at = state_at(policy, window.first); at <= last; at++) {
        const struct identity identity = identify(policy, &policy->states[at], credential);

        if (covers_all(&identity.access, needs)) {
            return true;
        }
    }
    return false;
}

/* The generic client has implicit access until its user is created. */
static struct access access_of(const struct policy *policy, const struct state *state, int user)
{
    if (user == NOBODY) {
        return access_everywhere(LEVEL_OPERATOR);
    }
    return user == USER_CLIENT && state->users[user].changed_index == 0
               ? generic_client(policy).access
               : state->users[user].access;
}

bool policy_user_may(const struct policy *policy, const struct credential *credential,
                     struct window now, const struct needs *needs, struct window window)
{
    for (size_t at = state_at(policy, now.first); at <= state_at(policy, now.last); at++) {
        const struct identity identity = identify(policy, &policy->states[at], credential);

        for (size_t then = state_at(policy, window.first);
             identity.access.is_authenticated && then <= state_at(policy, window.last); then++) {
            const struct access access = access_of(policy, &policy->states[then], identity.user);

            if (covers_all(&access, needs)) {
                return true;
            }
        }
    }
    return false;
}

bool policy_must(const struct policy *policy, const struct credential *credential,
                 const struct needs *needs, struct window window)
{
    const size_t last = state_at(policy, window.last);
    const struct identity final = identify(policy, &policy->states[last], credential);

    for (size_t at = state_at(policy, window.first); at <= last; at++) {
        const struct identity identity = identify(policy, &policy->states[at], credential);

        if (identity.user != final.user || identity.changed_index != final.changed_index ||
            !covers_all(&identity.access, needs)) {
            return false;
        }
    }
    return true;
}

int policy_user(const struct policy *policy, const struct credential *credential, uint64_t index)
{
    return identify(policy, &policy->states[state_at(policy, index)], credential).user;
}

/* ---- reports ---- */

const char *policy_describe(const struct policy *policy, const struct credential *credential,
                            uint64_t index)
{
    static const char *const transports[] = {"no certificate", "in-process", "certificate "};
    static char text[300];
    const struct state *state = &policy->states[state_at(policy, index)];
    const struct identity identity = identify(policy, state, credential);
    const struct certificate *certificate = &certificates[credential->certificate];
    const bool shown = credential->transport == TRANSPORT_CERTIFICATE;
    const bool has_second = shown && certificate->names[1] != NULL;
    const bool has_token = credential->token != 0;
    const struct access unlimited = by_names(policy, state, credential->certificate).access;

    (void)snprintf(text, sizeof text, "%s%s%s%s%s%s; %s%s as of the change at index %" PRIu64,
                   transports[credential->transport], shown ? certificate->names[0] : "",
                   has_second ? "," : "", has_second ? certificate->names[1] : "",
                   has_token ? ", token of " : "",
                   has_token ? user_names[credential->token_user] : "",
                   !identity.access.is_authenticated ? "not authenticated"
                   : identity.user == NOBODY         ? "operator"
                                                     : user_names[identity.user],
                   shown && !has_token && !is_refused(state, credential->certificate) &&
                           certificate->problem[0] == 0 &&
                           memcmp(&unlimited, &identity.access, sizeof unlimited) != 0
                       ? ", limited by the removal of a user,"
                       : "",
                   state->index);
    return text;
}

const char *needs_describe(const struct needs *needs)
{
    static const char *const levels[] = {"nothing", "authentication", "read",   "write",
                                         "admin",   "operator",       "monitor"};
    static char text[NEEDS_MAX * 64];
    char *end = text;

    for (unsigned i = 0; i < needs->count; i++) {
        const struct need *need = &needs->all[i];

        end += snprintf(end, 32, "%s%s", i == 0 ? "" : " and ", levels[need->level]);
        if (need->level >= LEVEL_READ && need->level <= LEVEL_ADMIN) {
            end += snprintf(end, 32, ":%s%s%s", space_names[need->space],
                            need->target == TARGET_WHOLE ? "" : "/",
                            need->target < OBJECTS        ? object_names[need->target]
                            : need->target == TARGET_SOME ? "(any prefix)"
                                                          : "");
        }
    }
    return text;
}
