/* Who a caller is.
 *
 * It is who its token names, else who its certificate names, else the local operator, who may do
 * everything. What follows from that is worked out in right.c.
 *
 * Who is not known, or whose token is wrong, is answered hello like anybody, and each request
 * behind it with EDENIED: so clients that do not know that code, too, tell their caller why. The
 * same is true for a certificate that an operator has refused; a token does not help then.
 *
 * When a user is changed, or a certificate refused, each node closes the connections concerned as
 * soon as it has applied the change and nothing is owed on them. The client comes back, resumes its
 * session, and has the new rights.
 */
#include "base/memory.h"
#include "fsm/user.h"
#include "gateway/gateway_internal.h"

#include <openssl/crypto.h>
#include <stdio.h>
#include <string.h>

static char somebody[] = "?"; /* whose name cannot be shown */

static void forget_user(struct vxc_caller *caller)
{
    if (caller->user != NULL) {
        LIST_REMOVE(caller, of_users);
        if (caller->user != somebody) {
            vxc_free(caller->user);
        }
        caller->user = NULL;
        caller->refusal = NULL;
    }
}

/* The log index at which the caller's user was changed last; 0 = there is no such user. */
static uint64_t user_index(const struct vxc_caller *caller)
{
    struct vxc_fsm *fsm = caller->gateway->options.fsm;
    struct vxc_user_view view;

    return fsm != NULL && vxc_fsm_user(fsm, vxc_slice_of_string(caller->user), &view) == 0
               ? view.index
               : 0;
}

/* Nobody can be told apart without memory: the client comes again. */
static const char *run_out(struct vxc_caller *caller)
{
    vxc_conn_cut(caller->conn, VXC_ENOMEM, "out of memory", false);
    return "out of memory";
}

/* Notes who the caller says that it is. `refusal`: why it is not believed, static; NULL: it is. */
static void become(struct vxc_caller *caller, struct vxc_slice name, const char *refusal)
{
    char *copy = vxc_user_name_is_valid(name) ? vxc_malloc(name.size + 1) : somebody;

    forget_user(caller);
    if (copy == NULL) {
        copy = somebody;
        refusal = run_out(caller);
    } else if (copy != somebody) {
        memcpy(copy, name.data, name.size);
        copy[name.size] = '\0';
    }
    caller->user = copy;
    caller->refusal = refusal;
    caller->user_index = user_index(caller);
    LIST_INSERT_HEAD(&caller->gateway->with_user, caller, of_users);
}

/* Is the secret one of the user's? Every hash is compared, and each in constant time. */
static bool has_token(const struct vxc_user_view *view, struct vxc_slice secret)
{
    uint8_t hash[VXC_USER_HASH_SIZE];
    struct vxc_slice rest, item;
    uint32_t count;
    bool found = false;

    vxc_sha256(secret, hash);
    if (vxc_list_read_head(view->lists.tokens, &count, &rest) != 0) {
        return false;
    }
    for (; count > 0 && vxc_list_next(&rest, &item) == 0; count--) {
        found |= item.size == sizeof hash && CRYPTO_memcmp(item.data, hash, sizeof hash) == 0;
    }
    return found;
}

static void take_token(struct vxc_caller *caller, struct vxc_slice token)
{
    struct vxc_fsm *fsm = caller->gateway->options.fsm;
    const uint8_t *dot = memrchr(token.data, '.', token.size);
    struct vxc_slice name, secret;
    struct vxc_user_view view;

    if (dot == NULL || (size_t)(token.data + token.size - dot) != VXC_TOKEN_SECRET_SIZE + 1 ||
        !vxc_user_name_is_valid(vxc_slice(token.data, (size_t)(dot - token.data)))) {
        become(caller, vxc_slice_of_string("?"),
               "the token is not one: it has the name of a user, a dot and 43 characters");
        return;
    }
    name = vxc_slice(token.data, (size_t)(dot - token.data));
    secret = vxc_slice(dot + 1, VXC_TOKEN_SECRET_SIZE);
    if (fsm == NULL) {
        become(caller, name, "this node is getting its state from a peer, and knows nobody yet");
    } else if (vxc_fsm_user(fsm, name, &view) != 0 || !has_token(&view, secret)) {
        become(caller, name,
               "no user has this token (any more); an operator gives out a new one with: vxc user "
               "set NAME --token-file FILE");
    } else {
        become(caller, name, NULL);
    }
}

/* The next of some names with blanks between; size 0 = that was all. */
static struct vxc_slice next_name(const char **names)
{
    struct vxc_slice name;

    *names += strspn(*names, " ");
    name = vxc_slice((const uint8_t *)*names, strcspn(*names, " "));
    *names += name.size;
    return name;
}

/* Whose a name in a certificate is: of the user to whom it was given, or whose name it is. */
static struct vxc_slice owner_of(const struct vxc_gateway *g, struct vxc_slice name)
{
    const char *usual = g->options.client_name;
    struct vxc_slice owner = {0};
    struct vxc_user_view view;

    if (g->options.fsm != NULL) {
        owner = vxc_fsm_user_of_certificate(g->options.fsm, name);
        if (owner.size == 0 && vxc_fsm_user(g->options.fsm, name, &view) == 0) {
            owner = name;
        }
    }
    return owner.size == 0 && usual != NULL && vxc_slice_equal(name, vxc_slice_of_string(usual))
               ? name
               : owner;
}

/* One of the names is that of the administrator, or belongs to a user. */
static void take_certificate(struct vxc_caller *caller, const char *names)
{
    const struct vxc_gateway *g = caller->gateway;
    struct vxc_slice name, owner = {0}, first = {0};
    bool is_node = false; /* which counts when nobody has a name of it */

    while ((name = next_name(&names)).size > 0) {
        struct vxc_slice its;

        if (g->options.admin_name != NULL &&
            vxc_slice_equal(name, vxc_slice_of_string(g->options.admin_name))) {
            caller->is_admin = true;
            return;
        }
        first = first.size > 0 ? first : name;
        is_node = is_node || (g->options.node_name != NULL &&
                              vxc_slice_equal(name, vxc_slice_of_string(g->options.node_name)));
        its = owner_of(g, name);
        if (its.size > 0 && owner.size > 0 && !vxc_slice_equal(its, owner)) {
            become(caller, first, "the names in the certificate belong to several users");
            return;
        }
        owner = its.size > 0 ? its : owner;
    }
    if (owner.size > 0) {
        caller->is_client = g->options.client_name != NULL &&
                            vxc_slice_equal(owner, vxc_slice_of_string(g->options.client_name));
        become(caller, owner, NULL);
    } else if (is_node) {
        become(caller, vxc_slice_of_string(g->options.node_name), NULL);
    } else {
        become(caller, first,
               "no name in the certificate belongs to a user; an operator changes that with: vxc "
               "user set USER --certificate NAME");
    }
}

/* ---- certificates that are refused ---- */

static bool is_refused(const struct vxc_caller *caller)
{
    struct vxc_fsm *fsm = caller->gateway->options.fsm;
    struct vxc_user_view view;

    return fsm != NULL && caller->refused_as != NULL &&
           vxc_fsm_user(fsm, vxc_slice_of_string(caller->refused_as), &view) == 0;
}

/* Notes by which row of the state the certificate would be refused. */
static void note_certificate(struct vxc_caller *caller, const char *fingerprint)
{
    const size_t size = sizeof VXC_USER_REFUSED + strlen(fingerprint);

    caller->refused_as = vxc_malloc(size);
    if (caller->refused_as != NULL) {
        (void)snprintf(caller->refused_as, size, "%s%s", VXC_USER_REFUSED, fingerprint);
        LIST_INSERT_HEAD(&caller->gateway->with_certificate, caller, of_certificates);
    }
    caller->is_refused = is_refused(caller);
}

/* ---- the beginning and the end ---- */

static void look_at(struct vxc_caller *caller, const struct vxc_certificate_shown *shown)
{
    const char *names = shown->names;

    note_certificate(caller, shown->fingerprint);
    if (caller->refused_as == NULL) {
        become(caller, next_name(&names), run_out(caller));
    } else if (caller->is_refused) {
        become(caller, next_name(&names),
               "an operator has refused this certificate (vxc cert refuse); ask for another one");
    } else if (shown->problem[0] != '\0') {
        become(caller, next_name(&names), shown->problem);
    } else {
        take_certificate(caller, names);
    }
}

void vxc_identity_begin(struct vxc_caller *caller)
{
    const struct vxc_gateway *g = caller->gateway;
    const char *named = vxc_conn_acts_as(caller->conn);
    struct vxc_certificate_shown shown = {.problem = ""};

    if (named != NULL) {
        become(caller, vxc_slice_of_string(named), NULL);
    } else if (g->options.certificate_of != NULL &&
               g->options.certificate_of(g->options.data, caller->conn, &shown)) {
        look_at(caller, &shown);
    } else if (g->options.refuses_strangers && !vxc_conn_is_local(caller->conn)) {
        become(caller, vxc_slice(NULL, 0),
               "this node serves whoever has a certificate or a token: --tls, --token-file");
    }
    caller->legacy = vxc_levels_in(caller, vxc_slice(NULL, 0));
    caller->levels = caller->legacy; /* until it enters another one */
}

void vxc_identity_hello(struct vxc_caller *caller, struct vxc_slice token)
{
    if (token.size > 0 && !caller->is_refused) {
        caller->is_client = caller->is_admin = false;
        take_token(caller, token);
        caller->legacy = vxc_levels_in(caller, vxc_slice(NULL, 0));
    }
}

const char *vxc_identity_name(const struct vxc_caller *caller)
{
    return caller->user != NULL ? caller->user : caller->is_admin ? "(admin)" : "(local)";
}

void vxc_identity_end(struct vxc_caller *caller)
{
    forget_user(caller);
    if (caller->refused_as != NULL) {
        LIST_REMOVE(caller, of_certificates);
        vxc_free(caller->refused_as);
    }
}

/* ---- changes ---- */

static void ask_to_come_again(struct vxc_caller *caller, const char *why)
{
    caller->levels = caller->legacy = (struct vxc_levels){0}; /* for what is still read of it */
    vxc_caller_leave_because(caller, VXC_EDENIED, why);
}

void vxc_identity_turn(struct vxc_gateway *g)
{
    struct vxc_caller *next;

    if (g->options.fsm == NULL || vxc_fsm_user_changes(g->options.fsm) == g->user_changes) {
        return;
    }
    g->user_changes = vxc_fsm_user_changes(g->options.fsm);
    for (struct vxc_caller *c = LIST_FIRST(&g->with_user); c != NULL; c = next) {
        next = LIST_NEXT(c, of_users);
        if (user_index(c) != c->user_index) {
            c->user_index = user_index(c);
            ask_to_come_again(c, "its user was changed: say hello again");
        }
    }
    for (struct vxc_caller *c = LIST_FIRST(&g->with_certificate); c != NULL; c = next) {
        next = LIST_NEXT(c, of_certificates);
        if (is_refused(c) != c->is_refused) {
            c->is_refused = !c->is_refused;
            ask_to_come_again(c, c->is_refused ? "its certificate was refused"
                                               : "its certificate is no longer refused");
        }
    }
}
