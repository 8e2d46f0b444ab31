/* Authentication: determines a caller's user.
 *
 * The token decides, or else the certificate. Without either, a caller from a trusted account is
 * the local operator, with all permissions. permission.c authorizes requests, and revocation.c
 * handles identity changes.
 *
 * If authentication fails, hello still succeeds and later requests get EDENIED, so that clients
 * that do not know this code still report the reason. A revoked certificate fails even with a valid
 * token.
 */
#include "base/memory.h"
#include "fsm/tenants/user.h"
#include "gateway/internal.h"

#include <openssl/crypto.h>
#include <stdio.h>
#include <string.h>

static char unknown_user[] = "?"; /* replaces an invalid user name */

/* The parts of a certificate needed to reauthenticate it after a user change. */
struct vxc_caller_certificate {
    char revocation_user[sizeof VXC_USER_REVOKED_PREFIX +
                         64]; /* the certificate is revoked if a user of this name exists */
    char
        key_name[sizeof VXC_USER_KEY_PREFIX + 64]; /* the name under which its key can be revoked */
    const char *problem;                           /* as in vxc_client_certificate */
    char names[];
};

struct identity {
    bool is_admin;
    struct vxc_slice user; /* borrowed */
    const char *refusal;   /* NULL = authenticated */
};

static void forget_user(struct vxc_caller *caller)
{
    if (caller->user != unknown_user) {
        vxc_free(caller->user);
    }
    caller->user = NULL;
    caller->refusal = NULL;
}

static void track_for_user_changes(struct vxc_caller *caller)
{
    if (!caller->in_access_list) {
        caller->in_access_list = true;
        LIST_INSERT_HEAD(&caller->gateway->access.callers, caller, access_link);
    }
}

/* The log index of the last change to the caller's user; 0 = no such user. */
static uint64_t user_last_change_index(const struct vxc_caller *caller)
{
    struct vxc_user_view view;

    return vxc_gateway_find_user(caller->gateway, vxc_slice_of_string(caller->user), &view)
               ? view.index
               : 0;
}

/* Closes a connection that cannot be authenticated for lack of memory, and returns the reason. */
static const char *close_out_of_memory(struct vxc_caller *caller)
{
    vxc_conn_disconnect(caller->conn, VXC_ENOMEM, "out of memory", false);
    return "out of memory";
}

/* Sets the caller's claimed user. `refusal` is why authentication failed (static), or NULL. */
static void set_user(struct vxc_caller *caller, struct vxc_slice name, const char *refusal)
{
    char *copy = vxc_user_name_is_valid(name) ? vxc_malloc(name.size + 1) : unknown_user;

    forget_user(caller);
    if (copy == NULL) {
        copy = unknown_user;
        refusal = close_out_of_memory(caller);
    } else if (copy != unknown_user) {
        memcpy(copy, name.data, name.size);
        copy[name.size] = '\0';
    }
    caller->user = copy;
    caller->refusal = refusal;
    caller->user_index = user_last_change_index(caller);
    track_for_user_changes(caller);
    if (refusal != NULL) {
        vxc_denied_start_close_timer(caller);
    } else if (!vxc_permissions_are_none(caller)) {
        vxc_denied_stop_close_timer(caller);
    }
}

/* Whether the secret matches one of the user's tokens. Compares every hash, in constant time. */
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

struct vxc_slice vxc_identity_token_user(struct vxc_slice token)
{
    const size_t tail = 1 + VXC_TOKEN_SECRET_SIZE;
    const struct vxc_slice name = vxc_slice(token.data, token.size > tail ? token.size - tail : 0);

    return vxc_user_name_is_valid(name) && token.data[name.size] == '.' ? name : vxc_slice(NULL, 0);
}

static bool is_local_token(const struct vxc_gateway *g, struct vxc_slice token)
{
    const char *local = g->options.local_token;

    return local != NULL && token.size == strlen(local) &&
           CRYPTO_memcmp(token.data, local, token.size) == 0;
}

static void authenticate_token(struct vxc_caller *caller, struct vxc_slice token)
{
    struct vxc_fsm *fsm = caller->gateway->options.fsm;
    const struct vxc_slice name = vxc_identity_token_user(token);
    struct vxc_slice secret;
    struct vxc_user_view view;

    if (is_local_token(caller->gateway, token)) {
        forget_user(caller);
        vxc_denied_stop_close_timer(caller);
        return;
    }
    if (name.size == 0) {
        set_user(caller, vxc_slice_of_string("?"),
                 "malformed token: expected a user name, a dot and 43 characters");
        return;
    }
    secret = vxc_slice(token.data + name.size + 1, VXC_TOKEN_SECRET_SIZE);
    if (!vxc_gateway_has_state(caller->gateway)) {
        set_user(
            caller, name,
            "this node cannot authenticate clients until it has received a snapshot from a peer");
    } else if (vxc_fsm_user(fsm, name, &view) != 0 || !has_token(&view, secret)) {
        set_user(
            caller, name,
            "unknown or revoked token; an operator can issue a new one with: vxc user set NAME "
            "--token-out FILE");
    } else {
        set_user(caller, name, NULL);
    }
}

/* Returns the next name of a space-separated list; size 0 at the end. */
static struct vxc_slice next_name(const char **names)
{
    struct vxc_slice name;

    *names += strspn(*names, " ");
    name = vxc_slice((const uint8_t *)*names, strcspn(*names, " "));
    *names += name.size;
    return name;
}

static bool name_equals(struct vxc_slice name, const char *text)
{
    return text != NULL && vxc_slice_equal(name, vxc_slice_of_string(text));
}

static bool name_list_contains(const char *names, struct vxc_slice wanted)
{
    struct vxc_slice name;

    while ((name = next_name(&names)).size > 0) {
        if (vxc_slice_equal(name, wanted)) {
            return true;
        }
    }
    return false;
}

/* Returns the user to which a certificate name is assigned, or else the user of that name. */
static struct vxc_certificate_owner user_of_certificate_name(const struct vxc_gateway *g,
                                                             struct vxc_slice name)
{
    struct vxc_certificate_owner owner = {0};
    struct vxc_user_view view;

    if (vxc_gateway_has_state(g)) {
        owner = vxc_fsm_certificate_owner(g->options.fsm, name);
    }
    if (owner.user.size == 0 &&
        (name_equals(name, g->options.client_name) || vxc_gateway_find_user(g, name, &view))) {
        owner.user = name;
    }
    return vxc_user_name_denotes_revocation(owner.user) ? (struct vxc_certificate_owner){0} : owner;
}

/* Maps a certificate's names to the administrator or one user. A name removed from a user still
 * counts for it, so that the removal cannot hand the certificate to another user. */
static struct identity identity_of_certificate_names(const struct vxc_gateway *g, const char *names)
{
    const char *rest = names;
    const struct vxc_slice first = next_name(&rest);
    struct vxc_certificate_owner owner = {0};
    struct vxc_slice name;

    if (g->options.admin_name != NULL &&
        name_list_contains(names, vxc_slice_of_string(g->options.admin_name))) {
        return (struct identity){.is_admin = true};
    }
    for (rest = names; (name = next_name(&rest)).size > 0;) {
        const struct vxc_certificate_owner candidate = user_of_certificate_name(g, name);

        if (candidate.user.size > 0 && owner.user.size > 0 &&
            !vxc_slice_equal(candidate.user, owner.user)) {
            return (struct identity){
                .user = first,
                .refusal = "the names in the certificate belong to several existing or removed "
                           "users; assign them to one with: vxc user set USER --certificate NAME"};
        }
        if (candidate.user.size > 0 && (owner.user.size == 0 || !candidate.is_retired)) {
            owner = candidate;
        }
    }
    if (owner.user.size > 0 && !owner.is_retired) {
        return (struct identity){.user = owner.user};
    }
    /* The nodes' certificate name grants only what every user has, so falling back to it cannot
     * escalate privileges. */
    if (g->options.node_name != NULL &&
        name_list_contains(names, vxc_slice_of_string(g->options.node_name)) &&
        (owner.user.size == 0 || name_equals(owner.user, g->options.node_name))) {
        return (struct identity){.user = vxc_slice_of_string(g->options.node_name)};
    }
    return (struct identity){.user = first,
                             .refusal =
                                 "no name in the certificate belongs to a user; an operator can "
                                 "assign one with: vxc user set USER --certificate NAME"};
}

/* ---- revoked certificates ---- */

static bool is_certificate_revoked(const struct vxc_caller *caller)
{
    const struct vxc_caller_certificate *c = caller->certificate;
    struct vxc_fsm *fsm = caller->gateway->options.fsm;
    struct vxc_user_view view;

    return vxc_gateway_has_state(caller->gateway) && c != NULL &&
           (vxc_fsm_user(fsm, vxc_slice_of_string(c->revocation_user), &view) == 0 ||
            vxc_user_name_denotes_revocation(
                vxc_fsm_certificate_owner(fsm, vxc_slice_of_string(c->key_name)).user));
}

static struct identity identity_of_certificate(const struct vxc_caller *caller)
{
    const struct vxc_caller_certificate *c = caller->certificate;
    const char *names = c->names;

    if (caller->is_certificate_revoked) {
        return (struct identity){.user = next_name(&names),
                                 .refusal = "this certificate or its key has been revoked (vxc "
                                            "cert refuse); request a certificate with a new key"};
    }
    return c->problem[0] != '\0'
               ? (struct identity){.user = next_name(&names), .refusal = c->problem}
               : identity_of_certificate_names(caller->gateway, names);
}

/* ---- connection life cycle ---- */

static void authenticate_certificate(struct vxc_caller *caller,
                                     const struct vxc_client_certificate *certificate)
{
    const size_t names_size = strlen(certificate->names) + 1;
    struct vxc_caller_certificate *c = vxc_malloc(sizeof *c + names_size);
    struct identity identity;

    if (c == NULL) {
        /* revocation cannot be checked, so refuse even a valid token */
        caller->is_certificate_revoked = true;
        set_user(caller, vxc_slice(NULL, 0), close_out_of_memory(caller));
        return;
    }
    (void)snprintf(c->revocation_user, sizeof c->revocation_user, VXC_USER_REVOKED_PREFIX "%s",
                   certificate->fingerprint);
    (void)snprintf(c->key_name, sizeof c->key_name, VXC_USER_KEY_PREFIX "%s", certificate->key);
    c->problem = certificate->problem;
    memcpy(c->names, certificate->names, names_size);
    caller->certificate = c;
    caller->is_certificate_revoked = is_certificate_revoked(caller);
    track_for_user_changes(caller);
    identity = identity_of_certificate(caller);
    caller->is_admin = identity.is_admin;
    if (!identity.is_admin) {
        set_user(caller, identity.user, identity.refusal);
    }
}

/* A user without grants can request the status, but its connection is soon closed. That includes
 * the generic client certificate under --require-auth, which every tenant has. */
static void deny_if_unprivileged(struct vxc_caller *caller)
{
    if (!vxc_conn_is_local(caller->conn) && vxc_permissions_are_none(caller) &&
        !name_equals(vxc_slice_of_string(caller->user), caller->gateway->options.node_name)) {
        vxc_denied_start_close_timer(caller);
    }
}

const char *vxc_gateway_account_refusal(enum vxc_account account)
{
    static const char *const refusals[] = {
        [VXC_ACCOUNT_OTHER] =
            "authentication required: only the node's own account and root need no credentials; "
            "run as one of them, or use a token from: vxc user add NAME --grant "
            "write:NAMESPACE --token-out FILE",
        [VXC_ACCOUNT_GONE] = "the account of this connection could not be determined; try again",
        [VXC_ACCOUNT_UNKNOWN] =
            "authentication required: this node cannot tell the account of a connection; use the "
            "file \"token\" in its data directory as the token file",
    };

    return refusals[account];
}

/* Why a caller without credentials is refused; NULL = it is the local operator. */
static const char *anonymous_refusal(const struct vxc_caller *caller, bool *is_gone)
{
    if (caller->gateway->options.refuses_anonymous) {
        return "authentication required: use a client certificate (--tls) or a token "
               "(--token-file)";
    }
    const enum vxc_account account = vxc_conn_account(caller->conn);

    *is_gone = account == VXC_ACCOUNT_GONE;
    return vxc_gateway_account_refusal(account);
}

bool vxc_identity_authenticate(struct vxc_caller *caller)
{
    const struct vxc_gateway *g = caller->gateway;
    const char *user_name = vxc_conn_acting_user(caller->conn);
    struct vxc_client_certificate certificate = {.problem = ""};
    const char *refusal;
    bool is_gone = false;

    if (user_name != NULL) {
        set_user(caller, vxc_slice_of_string(user_name), NULL);
    } else if (g->options.certificate_of != NULL &&
               g->options.certificate_of(g->options.data, caller->conn, &certificate)) {
        authenticate_certificate(caller, &certificate);
    } else if (!vxc_conn_is_local(caller->conn) &&
               (refusal = anonymous_refusal(caller, &is_gone)) != NULL) {
        set_user(caller, vxc_slice(NULL, 0), refusal);
    }
    caller->legacy_levels = vxc_permissions_by_namespace_name(caller, vxc_slice(NULL, 0));
    caller->levels = caller->legacy_levels; /* until it selects another namespace */
    deny_if_unprivileged(caller);
    vxc_connection_slot_take(caller);
    if (is_gone) { /* not a denial: a client that still waits must retry */
        vxc_conn_disconnect(caller->conn, VXC_ECLOSED, "closed before it was identified", false);
    }
    return !is_gone;
}

void vxc_identity_on_hello(struct vxc_caller *caller, struct vxc_slice token)
{
    if (token.size > 0 && !caller->is_certificate_revoked) {
        const bool is_same_user = name_equals(vxc_identity_token_user(token), caller->user);

        caller->is_admin = false;
        caller->has_token = true;
        authenticate_token(caller, token);
        deny_if_unprivileged(caller);
        vxc_connection_slot_take(caller);
        caller->legacy_levels = vxc_permissions_by_namespace_name(caller, vxc_slice(NULL, 0));
        /* No permission of the previous identity remains, even if this hello fails. */
        caller->levels =
            caller->namespace_id == VXC_NAMESPACE_NONE
                ? vxc_permissions_by_namespace_name(
                      caller, vxc_slice(caller->namespace_name, caller->namespace_name_size))
                : vxc_permissions_by_namespace_id(caller, caller->namespace_id);
        if (!is_same_user || caller->refusal != NULL) {
            /* the client must resume under the new identity */
            vxc_lease_detach(caller);
            vxc_delivery_on_identity_change(caller);
        }
    }
}

const char *vxc_identity_name(const struct vxc_caller *caller)
{
    return caller->user != NULL ? caller->user : caller->is_admin ? "(admin)" : "(local)";
}

void vxc_identity_disconnect(struct vxc_caller *caller)
{
    vxc_connection_slot_release(caller);
    vxc_denied_stop_close_timer(caller);
    if (caller->in_access_list) {
        caller->in_access_list = false;
        LIST_REMOVE(caller, access_link);
    }
}

void vxc_identity_free(struct vxc_caller *caller)
{
    forget_user(caller);
    vxc_free(caller->certificate);
}

/* ---- changes ---- */

bool vxc_identity_depends_on(const struct vxc_caller *caller, struct vxc_slice name)
{
    const struct vxc_caller_certificate *c = caller->certificate;

    return name_equals(name, caller->user) ||
           (c != NULL && (name_equals(name, c->revocation_user) || name_equals(name, c->key_name) ||
                          (!caller->has_token && name_list_contains(c->names, name))));
}

const char *vxc_identity_change_reason(const struct vxc_caller *caller)
{
    if (is_certificate_revoked(caller) != caller->is_certificate_revoked) {
        return caller->is_certificate_revoked
                   ? "the client certificate is no longer revoked; reconnect"
                   : "the client certificate was revoked";
    }
    if (caller->user != NULL && user_last_change_index(caller) != caller->user_index) {
        return "the authenticated user was modified; reconnect";
    }
    if (caller->certificate != NULL && !caller->has_token) {
        const struct identity now = identity_of_certificate(caller);

        if (now.refusal != caller->refusal ||
            (now.refusal == NULL && !now.is_admin && !name_equals(now.user, caller->user))) {
            return "the user of the client certificate changed; reconnect";
        }
    }
    return NULL;
}
