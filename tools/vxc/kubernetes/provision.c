#include "tools/vxc/kubernetes/provision.h"

#include "base/text/base64.h"
#include "tls/authority.h"
#include "tools/vxc/cli.h"
#include "tools/vxc/kubernetes/secrets.h"

#include <openssl/rand.h>
#include <openssl/sha.h>
#include <string.h>

/* bytes of a random value, and of a SHA-256 digest */
enum { RANDOM_SIZE = 32, HEX_SIZE = 2 * RANDOM_SIZE + 1 };

static const char issuer_key[] = "vertx-cluster/issuer";
static const char subject_key[] = "vertx-cluster/subject";

struct provision {
    struct vxc_secrets secrets;
    const char *cluster; /* borrowed from the plan, like the next five */
    json_t *authorities, *certificates, *node;
    json_t *labels;
    json_t *annotations;

    const char *issuer_name; /* the Secret of the first CA */
    struct vxc_tls_key_pair issuer;
    json_t *fingerprints;      /* of all CAs, in order */
    struct vxc_buffer trusted; /* the certificates of all CAs */

    json_t *writes; /* in order; a patch has a resourceVersion, a new Secret has none */
    struct vxc_error err;
};

/* ---- the contents of a Secret ---- */

[[nodiscard]] static int no_memory(struct provision *p)
{
    return vxc_error_set(&p->err, VXC_ENOMEM, "out of memory");
}

static const char *text_of(const json_t *object, const char *key)
{
    const char *text = json_string_value(json_object_get(object, key));

    return text != NULL ? text : "";
}

static json_t *annotations_of(const json_t *secret)
{
    return json_object_get(json_object_get(secret, "metadata"), "annotations");
}

static void to_hex(const unsigned char bytes[RANDOM_SIZE], char text[HEX_SIZE])
{
    for (size_t i = 0; i < RANDOM_SIZE; i++) {
        (void)snprintf(text + 2 * i, 3, "%02x", bytes[i]);
    }
}

/* Returns a base64 string, or NULL if out of memory. */
static json_t *encode_base64(struct vxc_slice bytes)
{
    struct vxc_buffer text = {0};
    json_t *string = vxc_base64_encode(&text, bytes) == 0
                         ? json_stringn((const char *)text.data, text.size)
                         : NULL;

    vxc_buffer_free(&text);
    return string;
}

/* Appends the value of `key` in the data of the Secret `name`. */
[[nodiscard]] static int decode_secret_value(struct provision *p, const char *name,
                                             const json_t *data, const char *key,
                                             struct vxc_buffer *out)
{
    const char *text = text_of(data, key);
    const int rv = text[0] == '\0' ? VXC_EINVAL : vxc_base64_decode(vxc_slice_of_string(text), out);

    if (rv == VXC_ENOMEM) {
        return no_memory(p);
    }
    return rv == 0 ? 0
                   : vxc_error_set(&p->err, VXC_EINVAL,
                                   "the Secret %s has no key %s: restore or delete it", name, key);
}

static json_t *secret_data_of_key_pair(const struct vxc_tls_key_pair *pair)
{
    return json_pack("{s:o,s:o}", "tls.crt", encode_base64(vxc_buffer_slice(&pair->certificate)),
                     "tls.key", encode_base64(vxc_buffer_slice(&pair->key)));
}

/* ---- deciding what to write ---- */

/* Whether the merge patch would leave `object` unchanged. */
static bool is_patch_applied(const json_t *object, json_t *patch)
{
    const char *key;
    json_t *value;

    json_object_foreach(patch, key, value)
    {
        const json_t *present = json_object_get(object, key);

        if (json_is_null(value) ? present != NULL : !json_equal(present, value)) {
            return false;
        }
    }
    return true;
}

/* Queues the write, if one is needed, that gives a Secret these keys and annotations. `existing`
 * and `extra_annotations` may be NULL. Takes ownership of `creation`, the fields that only a new
 * Secret gets. */
[[nodiscard]] static int ensure_secret(struct provision *p, const char *name,
                                       const json_t *existing, json_t *data,
                                       json_t *extra_annotations, json_t *creation)
{
    json_t *annotations = json_copy(p->annotations);
    json_t *write = json_pack("{s:{s:s,s:O},s:O}", "metadata", "name", name, "annotations",
                              annotations, "data", data);
    json_t *metadata = json_object_get(write, "metadata");
    bool failed = write == NULL || (extra_annotations != NULL &&
                                    json_object_update(annotations, extra_annotations) != 0);
    const char *key;
    json_t *value;

    if (existing == NULL) {
        json_object_foreach(p->annotations, key, value)
        {
            failed = failed || (json_is_null(value) && json_object_del(annotations, key) != 0);
        }
        failed = failed || json_object_update(write, creation) != 0 ||
                 json_object_set(metadata, "labels", p->labels) != 0 ||
                 json_array_append(p->writes, write) != 0;
    } else if (!is_patch_applied(json_object_get(existing, "data"), data) ||
               !is_patch_applied(annotations_of(existing), annotations)) {
        value = json_object_get(json_object_get(existing, "metadata"), "resourceVersion");
        failed = failed || json_object_set(metadata, "resourceVersion", value) != 0 ||
                 json_array_append(p->writes, write) != 0;
    }
    json_decref(annotations);
    json_decref(creation);
    json_decref(write);
    return failed ? no_memory(p) : 0;
}

[[nodiscard]] static int plan_cluster_secret(struct provision *p, const char *name)
{
    unsigned char random[RANDOM_SIZE];
    char text[HEX_SIZE];
    json_t *existing = NULL;
    json_t *data;
    int rv = vxc_secrets_get(&p->secrets, name, &existing, &p->err);

    if (rv != 0) {
        return rv;
    }
    if (RAND_bytes(random, sizeof random) != 1) {
        json_decref(existing);
        return vxc_error_set(&p->err, VXC_EIO, "the random number generator failed");
    }
    to_hex(random, text);
    data = existing != NULL
               ? json_object()
               : json_pack("{s:o}", "secret", encode_base64(vxc_slice_of_string(text)));
    rv = ensure_secret(p, name, existing, data, NULL, json_object());
    json_decref(data);
    json_decref(existing);
    return rv;
}

/* Adds a CA to the trusted ones; the first becomes the issuer. As in the chart, the fingerprint is
 * computed from the base64 text. */
[[nodiscard]] static int trust_authority(struct provision *p, const char *name, const json_t *data)
{
    const char *certificate = text_of(data, "tls.crt");
    unsigned char digest[SHA256_DIGEST_LENGTH];
    char fingerprint[HEX_SIZE];
    int rv = decode_secret_value(p, name, data, "tls.crt", &p->trusted);

    if (rv == 0 && p->issuer_name == NULL) {
        p->issuer_name = name;
        rv = decode_secret_value(p, name, data, "tls.crt", &p->issuer.certificate);
        rv = rv != 0 ? rv : decode_secret_value(p, name, data, "tls.key", &p->issuer.key);
    }
    if (rv != 0) {
        return rv;
    }
    if (SHA256((const unsigned char *)certificate, strlen(certificate), digest) == NULL) {
        return no_memory(p);
    }
    to_hex(digest, fingerprint);
    return json_array_append_new(p->fingerprints, json_string(fingerprint)) == 0 ? 0 : no_memory(p);
}

[[nodiscard]] static int plan_authority(struct provision *p, const char *name)
{
    struct vxc_tls_key_pair pair = {0};
    json_t *data = NULL;
    json_t *existing = NULL;
    int rv = vxc_secrets_get(&p->secrets, name, &existing, &p->err);

    if (rv == 0 && existing == NULL) {
        rv = vxc_tls_key_pair_create_authority(&pair, &p->err);
    }
    if (rv == 0) {
        data = existing == NULL ? secret_data_of_key_pair(&pair)
                                : json_incref(json_object_get(existing, "data"));
        rv = trust_authority(p, name, data);
    }
    if (rv == 0) {
        rv = ensure_secret(p, name, existing, data, NULL,
                           json_pack("{s:s,s:b}", "type", "kubernetes.io/tls", "immutable", true));
    }
    vxc_tls_key_pair_deinit(&pair);
    json_decref(data);
    json_decref(existing);
    return rv;
}

/* During a CA rotation, pods see the new files at different times, so the old and new certificates
 * must trust each other. */
[[nodiscard]] static int check_ca_rotation_is_safe(struct provision *p, const char *name,
                                                   const json_t *node)
{
    const struct vxc_buffer *issuer = &p->issuer.certificate;
    struct vxc_buffer trusted = {0};
    bool is_trusted = false;
    int rv = decode_secret_value(p, name, json_object_get(node, "data"), "ca.crt", &trusted);

    for (size_t i = 0; i < json_array_size(p->fingerprints); i++) {
        is_trusted = is_trusted || json_equal(json_array_get(p->fingerprints, i),
                                              json_object_get(annotations_of(node), issuer_key));
    }
    if (rv == 0 &&
        (!is_trusted || memmem(trusted.data, trusted.size, issuer->data, issuer->size) == NULL)) {
        rv = vxc_error_set(&p->err, VXC_EINVAL,
                           "the certificate in the Secret %s and tls.authorities do not trust each "
                           "other: change the list one step at a time (see Rotate the CA in "
                           "docs/operators/kubernetes.md)",
                           name);
    }
    vxc_buffer_free(&trusted);
    return rv;
}

[[nodiscard]] static int plan_certificate(struct provision *p, const char *name,
                                          const char *subject, bool is_node)
{
    json_t *extra_annotations = json_pack("{s:O,s:s}", issuer_key,
                                          json_array_get(p->fingerprints, 0), subject_key, subject);
    struct vxc_tls_key_pair pair = {0};
    json_t *data = NULL;
    json_t *existing = NULL;
    int rv = extra_annotations == NULL ? no_memory(p)
                                       : vxc_secrets_get(&p->secrets, name, &existing, &p->err);

    if (existing != NULL && json_object_get(annotations_of(existing), issuer_key) == NULL) {
        rv = vxc_error_set(&p->err, VXC_EINVAL,
                           "the Secret %s was not created by the chart: delete it, or name your "
                           "own certificate in the values",
                           name);
    } else if (existing != NULL && is_node) {
        rv = check_ca_rotation_is_safe(p, name, existing);
    }
    if (rv == 0 && is_patch_applied(annotations_of(existing), extra_annotations)) {
        data = json_object();
    } else if (rv == 0) {
        rv = vxc_tls_key_pair_issue(&pair, subject, &p->issuer, p->issuer_name, &p->err);
        data = rv == 0 ? secret_data_of_key_pair(&pair) : NULL;
    }
    if (rv == 0) {
        rv = json_object_set_new(data, "ca.crt", encode_base64(vxc_buffer_slice(&p->trusted))) != 0
                 ? no_memory(p)
                 : ensure_secret(p, name, existing, data, extra_annotations,
                                 json_pack("{s:s}", "type", "kubernetes.io/tls"));
    }
    vxc_tls_key_pair_deinit(&pair);
    json_decref(data);
    json_decref(existing);
    json_decref(extra_annotations);
    return rv;
}

/* ---- the plan ---- */

/* Names become part of a request's path. */
[[nodiscard]] static int check_kubernetes_name(struct provision *p, const char *name)
{
    if (name == NULL || name[0] == '\0' || name[0] == '.' ||
        name[strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789-.")] != '\0') {
        return vxc_error_set(&p->err, VXC_EINVAL,
                             "invalid plan: \"%.80s\" is not a Kubernetes name",
                             name != NULL ? name : "");
    }
    return 0;
}

[[nodiscard]] static int plan_certificates(struct provision *p, json_t *subjects, bool is_node)
{
    const char *name;
    json_t *subject;
    int rv = 0;

    json_object_foreach(subjects, name, subject)
    {
        if (p->issuer_name == NULL || json_string_length(subject) == 0) {
            return vxc_error_set(&p->err, VXC_EINVAL, "invalid plan: %.80s needs a name and a CA",
                                 name);
        }
        rv = rv != 0 ? rv : check_kubernetes_name(p, name);
        rv = rv != 0 ? rv : plan_certificate(p, name, json_string_value(subject), is_node);
    }
    return rv;
}

[[nodiscard]] static int read_plan(struct provision *p, const struct vxc_cli *cli, json_t *plan)
{
    const char *namespace;
    json_error_t why;
    int rv;

    if (json_unpack_ex(plan, &why, JSON_STRICT, "{s:s,s:o,s:o,s:s,s:o,s:o,s:o}", "namespace",
                       &namespace, "labels", &p->labels, "annotations", &p->annotations, "cluster",
                       &p->cluster, "authorities", &p->authorities, "certificates",
                       &p->certificates, "node", &p->node) != 0) {
        return vxc_error_set(&p->err, VXC_EINVAL, "invalid plan: %s", why.text);
    }
    if (!json_is_object(p->labels) || !json_is_object(p->annotations) ||
        !json_is_array(p->authorities) || !json_is_object(p->certificates) ||
        !json_is_object(p->node)) {
        return vxc_error_set(&p->err, VXC_EINVAL, "invalid plan: a value has the wrong type");
    }
    rv = check_kubernetes_name(p, namespace);
    return rv != 0 ? rv : vxc_secrets_open(&p->secrets, cli, cli->argv[0], namespace, &p->err);
}

[[nodiscard]] static int plan_secret_writes(struct provision *p)
{
    int rv = 0;

    if (p->cluster[0] != '\0') {
        rv = check_kubernetes_name(p, p->cluster);
        rv = rv != 0 ? rv : plan_cluster_secret(p, p->cluster);
    }
    for (size_t i = 0; rv == 0 && i < json_array_size(p->authorities); i++) {
        const char *name = json_string_value(json_array_get(p->authorities, i));

        rv = check_kubernetes_name(p, name);
        rv = rv != 0 ? rv : plan_authority(p, name);
    }
    /* The nodes' Secret is written last, because check_ca_rotation_is_safe() takes its contents as
     * proof that the previous rotation step is complete. */
    rv = rv != 0 ? rv : plan_certificates(p, p->certificates, false);
    return rv != 0 ? rv : plan_certificates(p, p->node, true);
}

[[nodiscard]] static int write_planned_secrets(struct provision *p, const struct vxc_cli *cli)
{
    for (size_t i = 0; i < json_array_size(p->writes); i++) {
        const json_t *write = json_array_get(p->writes, i);
        const json_t *metadata = json_object_get(write, "metadata");
        const char *name = text_of(metadata, "name");
        const bool exists = json_object_get(metadata, "resourceVersion") != NULL;
        const int rv = exists ? vxc_secrets_patch(&p->secrets, name, write, &p->err)
                              : vxc_secrets_create(&p->secrets, name, write, &p->err);

        if (rv != 0) {
            return rv;
        }
        vxc_cli_print_message(cli, "%s the Secret %s", exists ? "updated" : "created", name);
    }
    vxc_cli_print_message(cli, "the Secrets are up to date");
    return 0;
}

/* Reads all Secrets, and writes what is missing. */
[[nodiscard]] static int reconcile(struct provision *p, const struct vxc_cli *cli)
{
    int rv;

    p->issuer_name = NULL;
    p->fingerprints = json_array();
    p->writes = json_array();
    rv = plan_secret_writes(p);
    rv = rv != 0 ? rv : write_planned_secrets(p, cli);
    vxc_tls_key_pair_deinit(&p->issuer);
    vxc_buffer_free(&p->trusted);
    json_decref(p->fingerprints);
    json_decref(p->writes);
    return rv;
}

int vxc_provision_run(struct vxc_cli *cli)
{
    struct provision p = {0};
    json_error_t why;
    json_t *plan = json_loads(cli->argv[1], JSON_REJECT_DUPLICATES, &why);
    int rv = plan == NULL ? vxc_error_set(&p.err, VXC_EINVAL, "invalid plan: %s", why.text)
                          : read_plan(&p, cli, plan);

    rv = rv != 0 ? rv : reconcile(&p, cli);
    /* After a conflict, plan again: a concurrent Job may have created a different CA, which
     * invalidates the remaining writes. */
    for (unsigned attempt = 0;
         rv == VXC_ECONFLICT && vxc_secrets_back_off(&p.secrets, attempt, 0, &p.err); attempt++) {
        rv = reconcile(&p, cli);
    }
    vxc_secrets_close(&p.secrets);
    json_decref(plan);
    if (rv == 0) {
        return VXC_EXIT_DONE;
    }
    return vxc_cli_fail(cli, rv == VXC_EINVAL ? VXC_EXIT_USAGE : VXC_EXIT_UNREACHABLE, "%s",
                        p.err.text);
}
