#include "tools/vxc/typed/typed.h"

#include "base/check.h"
#include "base/limits.h"
#include "base/memory.h"
#include "base/minmax.h"
#include "base/system/clock.h"
#include "base/text/json_view.h"
#include "client/payload/payload.h"
#include "storage/state/row.h"
#include "tools/vxc/text/text.h"
#include "wire/message.h"

#include <stdarg.h>
#include <strings.h>

#define OTHER_TYPE "; to store another type, name it with --type"

enum {
    SAMPLE_ROWS_MAX = 16,            /* enough to outvote a few untagged entries */
    SAMPLE_BYTES_MAX = 64 * VXC_KIB, /* large values make the sample shorter, not slower */
    LOOKUP_MS_MAX = 2000,            /* how long a hint may delay the error of a failing command */
    EXPIRY_SIZE = 8,                 /* bytes in front of a value of VXC_ROWS_TIMED_ENTRIES */
};

bool vxc_typed_ok_or_exit_on_oom(int rv)
{
    if (rv == VXC_ENOMEM) {
        vxc_fatal("out of memory while converting a key or value");
    }
    return rv == VXC_OK;
}

/* ---- the --type option ---- */

[[nodiscard]] static int read_type(struct vxc_cli *cli, struct vxc_slice name, bool is_allowed,
                                   char *tag)
{
    *tag = vxc_value_tag_of(name);
    if (*tag != 0 && !is_allowed) {
        return vxc_cli_fail(cli, VXC_EXIT_USAGE,
                            "--type %s names the type of an argument that this command does not "
                            "have; use --type auto",
                            cli->value[VXC_OPTION_TYPE]);
    }
    if (*tag == 0 && (name.size != 4 || strncasecmp((const char *)name.data, "auto", 4) != 0)) {
        return vxc_cli_fail(cli, VXC_EXIT_USAGE,
                            "--type \"%s\": expected TYPE or KEYTYPE,VALUETYPE, each one of auto, "
                            "String, Long, Integer, Short, Byte, Double, Float, Boolean, "
                            "Character, JsonObject, JsonArray, UUID, byte[] and Buffer",
                            cli->value[VXC_OPTION_TYPE]);
    }
    return 0;
}

int vxc_typed_init(struct vxc_typed *t, struct vxc_cli *cli, bool has_key, bool has_value)
{
    const char *types = cli->value[VXC_OPTION_TYPE];

    *t = (struct vxc_typed){.cli = cli, .encodes = types != NULL};
    if (types == NULL) {
        return 0;
    }
    const size_t size = strcspn(types, ",");

    if (types[size] == '\0') {
        return read_type(cli, vxc_slice(types, size), has_key || has_value,
                         has_value ? &t->value_tag : &t->key_tag);
    }
    const int rv = read_type(cli, vxc_slice(types, size), has_key, &t->key_tag);

    return rv != 0
               ? rv
               : read_type(cli, vxc_slice_of_string(types + size + 1), has_value, &t->value_tag);
}

void vxc_typed_deinit(struct vxc_typed *t)
{
    void **owned = (void *)t->owned.data;

    for (size_t i = 0; i < t->owned.size / sizeof *owned; i++) {
        vxc_free(owned[i]);
    }
    vxc_buffer_free(&t->owned);
    vxc_buffer_free(&t->sample.name);
    vxc_reply_free(&t->reply);
}

/* ---- lookups ---- */

int vxc_typed_scan_operation_for(int operation)
{
    switch (vxc_op_info(vxc_message_op((uint16_t)operation))->object) {
    case VXC_OBJECT_MAP:
        return VXC_CALL_MAP_SCAN;
    case VXC_OBJECT_SET:
        return VXC_CALL_SET_SCAN;
    case VXC_OBJECT_MULTIMAP:
        return VXC_CALL_MULTIMAP_SCAN;
    default:
        return 0;
    }
}

bool vxc_typed_is_storing_operation(int operation)
{
    return vxc_typed_scan_operation_for(operation) != 0 &&
           vxc_op_has_effect(vxc_message_op((uint16_t)operation), VXC_EFFECTS_STORE);
}

static bool needs_lookups(const struct vxc_typed *t)
{
    return t->encodes || t->guards_write;
}

/* Sends a request and leaves the response in t->reply. Reports a failure only if `is_required`. */
static bool look_up(struct vxc_typed *t, struct vxc_request request, bool is_required)
{
    struct vxc_cli *cli = t->cli;

    if (!t->has_failed) {
        t->status = vxc_cli_ensure_client(cli);
        t->has_failed = t->status != 0;
    }
    if (t->has_failed) {
        return false;
    }
    request.flags |= vxc_cli_read_flags(cli);
    request.timeout_ms = is_required ? 0 : (int64_t)vxc_min_u64(cli->timeout_ms, LOOKUP_MS_MAX);
    vxc_reply_free(&t->reply);
    const int code = vxc_client_call(cli->client, &request, &t->reply);

    /* If the read is denied, so is the write, whose error names the missing permission. */
    if (code != VXC_OK && is_required && (t->encodes || code != VXC_EDENIED)) {
        t->status = vxc_cli_fail_code(cli, code, t->reply.message);
    }
    t->has_failed = code != VXC_OK;
    return code == VXC_OK;
}

/* Fills t->sample from one page. Returns whether any key is valid. */
static bool read_sample(struct vxc_typed *t, struct vxc_request scan)
{
    struct vxc_collection_sample *s = &t->sample;
    struct vxc_bytes first, second;
    bool has_valid_key = false;
    unsigned valid = 0;

    s->rows = 0;
    scan.limit_rows = SAMPLE_ROWS_MAX;
    scan.limit_bytes = SAMPLE_BYTES_MAX;
    const bool has_page = look_up(t, scan, needs_lookups(t));

    while (has_page && vxc_rows_next(&t->reply.rows, &first, &second)) {
        second = scan.what == VXC_ROWS_KEYS ? vxc_bytes(NULL, 0) : second;
        const struct vxc_value key = vxc_value_parse(vxc_slice_of(first));
        const struct vxc_value value =
            second.data != NULL ? vxc_value_parse(vxc_slice_of(second)) : key;

        s->rows++;
        has_valid_key = has_valid_key || key.problem == NULL;
        if (key.problem == NULL && value.problem == NULL) {
            s->key_tag = valid == 0 || s->key_tag == key.tag ? key.tag : 0;
            s->value_tag = valid == 0 || s->value_tag == value.tag ? value.tag : 0;
            valid++;
        }
    }
    s->is_tagged = valid > 0 && 2 * valid >= s->rows;
    return has_valid_key;
}

const struct vxc_collection_sample *vxc_typed_sample(struct vxc_typed *t,
                                                     const struct vxc_request *request)
{
    struct vxc_request scan = vxc_request(vxc_typed_scan_operation_for(request->operation));
    struct vxc_collection_sample *s = &t->sample;

    if (s->scan == scan.operation &&
        vxc_slice_equal(vxc_buffer_slice(&s->name), vxc_slice_of(request->name))) {
        return s;
    }
    vxc_buffer_free(&s->name);
    *s = (struct vxc_collection_sample){.scan = scan.operation};
    (void)vxc_typed_ok_or_exit_on_oom(
        vxc_buffer_append(&s->name, request->name.data, request->name.size));
    scan.name = request->name;
    /* Keys are sampled first, so that a script never fetches the large values of non-Vert.x
     * programs. */
    scan.what = VXC_ROWS_KEYS;
    if (read_sample(t, scan) && scan.operation != VXC_CALL_SET_SCAN) {
        scan.what = VXC_ROWS_ENTRIES;
        (void)read_sample(t, scan);
    }
    return s;
}

char vxc_collection_sample_tag(const struct vxc_collection_sample *sample, bool for_keys)
{
    const char tag = (char)(for_keys ? sample->key_tag : sample->value_tag);

    return (char)(!sample->is_tagged ? 0 : tag == 'u' ? 's' : tag);
}

/* One page usually has the entry. More are needed for very long keys, which are ordered only by
 * their first bytes. */
static bool find_expiry(struct vxc_typed *t, const struct vxc_request *request,
                        uint64_t *expires_ms)
{
    const uint64_t deadline_ms = vxc_clock_now_ms() + LOOKUP_MS_MAX;
    struct vxc_request scan = vxc_request(VXC_CALL_MAP_SCAN);
    const struct vxc_slice wanted = vxc_slice_of(request->key);
    struct vxc_reply previous = {0};
    struct vxc_bytes key = {0}, value;
    bool is_found = false;

    scan.name = request->name;
    scan.what = VXC_ROWS_TIMED_ENTRIES;
    scan.limit_rows = SAMPLE_ROWS_MAX;
    scan.limit_bytes = SAMPLE_BYTES_MAX;
    vxc_request_set_prefix(&scan, wanted);
    while (look_up(t, scan, false)) {
        while (!is_found && vxc_rows_next(&t->reply.rows, &key, &value)) {
            is_found = vxc_slice_equal(vxc_slice_of(key), wanted) && value.size >= EXPIRY_SIZE;
        }
        *expires_ms = is_found ? vxc_load_u64(value.data) : 0;
        if (is_found || t->reply.next.data == NULL || vxc_clock_now_ms() >= deadline_ms ||
            (wanted.size <= VXC_ROW_KEY_PLAIN_MAX &&
             vxc_slice_compare(vxc_slice_of(key), wanted) > 0)) {
            break;
        }
        vxc_reply_free(&previous);
        previous = t->reply;
        t->reply = (struct vxc_reply){0};
        key = vxc_bytes(NULL, 0);
        scan.cursor = previous.next;
        scan.limit_rows = scan.limit_bytes = 0;
    }
    vxc_reply_free(&previous);
    return is_found;
}

bool vxc_typed_read_ttl(struct vxc_typed *t, const struct vxc_request *request, uint64_t *ttl_ms)
{
    uint64_t expires_ms = 0;
    const bool is_found = find_expiry(t, request, &expires_ms);

    if (expires_ms == 0) {
        *ttl_ms = 0;
        return is_found;
    }
    if (!look_up(t, vxc_request(VXC_CALL_STATUS), false)) {
        return false;
    }
    const uint64_t now_ms =
        (uint64_t)vxc_json_get_integer(vxc_slice_of(t->reply.value), "cluster_time_ms");

    *ttl_ms = expires_ms > now_ms ? expires_ms - now_ms : 1;
    return true;
}

/* ---- resolution ---- */

/* One argument of a request. */
struct argument {
    const char *noun;        /* for messages */
    struct vxc_bytes *bytes; /* points into the request */
    char tag;                /* from --type */
    bool is_element;
    bool is_key;
};

static bool set_problem(struct vxc_typed *t, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

static bool set_problem(struct vxc_typed *t, const char *format, ...)
{
    va_list args;

    va_start(args, format);
    (void)vsnprintf(t->problem, sizeof t->problem, format, args);
    va_end(args);
    return false;
}

/* Sets the argument to `text`, encoded as type `tag`. Returns false if the text does not fit the
 * type. */
static bool encode_as(struct vxc_typed *t, const struct argument *a, char tag,
                      struct vxc_slice text)
{
    struct vxc_buffer encoded = {0};

    if (!vxc_typed_ok_or_exit_on_oom(vxc_value_encode(tag, text, a->is_element, &encoded))) {
        vxc_buffer_free(&encoded);
        return false;
    }
    (void)vxc_typed_ok_or_exit_on_oom(
        vxc_buffer_append(&t->owned, &encoded.data, sizeof encoded.data));
    *a->bytes = vxc_bytes(encoded.data, encoded.size);
    return true;
}

static bool encode_as_requested(struct vxc_typed *t, const struct argument *a)
{
    return encode_as(t, a, a->tag, vxc_slice_of(*a->bytes)) ||
           set_problem(t, "the %s is not a valid %s", a->noun, vxc_value_tag_name(a->tag));
}

static bool is_java_only_type(char tag)
{
    return tag == 'k' || tag == 'o';
}

/* Encodes an argument that has no existing counterpart. An application usually declares one key
 * type and one value type, so a write never introduces another implicitly. */
static bool encode_with_inferred_type(struct vxc_typed *t, const struct vxc_request *request,
                                      const struct argument *a)
{
    const struct vxc_slice text = vxc_slice_of(*a->bytes);
    const struct vxc_value given = vxc_value_parse(text);
    const struct vxc_collection_sample *sample = vxc_typed_sample(t, request);
    const bool is_stored =
        vxc_typed_is_storing_operation(request->operation) && a->bytes != &request->expected;
    const int first = text.size > 0 ? text.data[0] : 0;
    const char json = (char)(first == '{' ? 'j' : first == '[' ? 'a' : 0);
    const char shared = vxc_collection_sample_tag(sample, a->is_key);

    if (!t->encodes && given.tag != 0 && shared != 's') {
        /* the argument has a type tag but an invalid payload: no correction can be suggested */
        return set_problem(t, "%s", "");
    }
    if (encode_as(t, a, (char)(shared != 0 ? shared : json), text)) {
        return true;
    }
    if (is_stored && is_java_only_type(shared)) {
        return set_problem(t, "the other %ss are objects that only Java can write" OTHER_TYPE,
                           a->noun);
    }
    if (is_stored && (shared != 0 || json != 0)) {
        return set_problem(t, "the %s is not a valid %s%s" OTHER_TYPE, a->noun,
                           vxc_value_tag_name((char)(shared != 0 ? shared : json)),
                           shared != 0 ? ", unlike the existing ones" : "");
    }
    return encode_as(t, a, 'j', text) || encode_as(t, a, 'a', text) || encode_as(t, a, 's', text) ||
           set_problem(t, "the %s is not UTF-8, so it needs the type byte[] or Buffer", a->noun);
}

/* Whether the collection has `bytes` as this argument. The key is resolved before the value. */
static bool collection_contains(struct vxc_typed *t, const struct vxc_request *request,
                                const struct argument *a, struct vxc_slice bytes)
{
    const int scan = vxc_typed_scan_operation_for(request->operation);
    struct vxc_request contains =
        vxc_request(scan == VXC_CALL_MAP_SCAN   ? VXC_CALL_MAP_CONTAINS
                    : scan == VXC_CALL_SET_SCAN ? VXC_CALL_SET_CONTAINS
                    : a->is_key                 ? VXC_CALL_MULTIMAP_CONTAINS_KEY
                    : request->key.data != NULL ? VXC_CALL_MULTIMAP_CONTAINS_ENTRY
                                                : VXC_CALL_MULTIMAP_CONTAINS_VALUE);

    contains.name = request->name;
    contains.key = request->key;
    *(a->is_key ? &contains.key : &contains.value) = vxc_bytes_of(bytes);
    return bytes.size <= VXC_KEY_SIZE_MAX && look_up(t, contains, needs_lookups(t)) &&
           t->reply.found;
}

/* Finds up to two tags under which the text exists. */
static void find_existing_type_tags(struct vxc_typed *t, const struct vxc_request *request,
                                    const struct argument *a, struct vxc_slice text, char tags[2])
{
    struct vxc_buffer candidate = {0};
    unsigned position = 0;

    tags[0] = tags[1] = 0;
    while (tags[1] == 0 &&
           vxc_value_next_candidate_key(text, a->is_element, &position, &candidate)) {
        if (collection_contains(t, request, a, vxc_buffer_slice(&candidate))) {
            tags[tags[0] != 0] = vxc_value_parse(vxc_buffer_slice(&candidate)).tag;
        }
    }
    vxc_buffer_free(&candidate);
}

/* Resolves a key or an element, which the server matches by its exact bytes. */
static bool resolve_key_or_element(struct vxc_typed *t, const struct vxc_request *request,
                                   const struct argument *a)
{
    const struct vxc_slice bytes = vxc_slice_of(*a->bytes);
    const struct vxc_value given = vxc_value_parse(bytes);
    const bool is_stored_form = !t->encodes && given.problem == NULL;
    const struct vxc_slice text = is_stored_form ? given.payload : bytes;
    char tags[2] = {0};

    if (a->tag != 0) {
        return encode_as_requested(t, a);
    }
    if ((given.problem == NULL || t->accepts_untagged) &&
        collection_contains(t, request, a, bytes)) {
        return true;
    }
    if (!is_stored_form || strchr(VXC_TYPED_BINARY_TAGS, given.tag) == NULL) {
        find_existing_type_tags(t, request, a, text, tags);
    }
    t->other_tag = (char)(a->is_key ? tags[1] : t->other_tag);
    if (tags[1] != 0 && t->encodes) {
        return set_problem(t, "the %s exists both as %s and as %s; name its type with --type",
                           a->noun, vxc_value_tag_name(tags[0]), vxc_value_tag_name(tags[1]));
    }
    if (tags[0] != 0) {
        return encode_as(t, a, tags[0], text);
    }
    t->is_found = false;
    if (is_stored_form) {
        /* Normalize the text, except for Double and Float, whose text depends on the Java
         * version. */
        (void)(strchr("lihyja", given.tag) != NULL && encode_as(t, a, given.tag, text));
        return true;
    }
    return encode_with_inferred_type(t, request, a);
}

/* Resolves the new or expected value of a map entry. `current` has NULL data if the entry is
 * absent. */
static bool resolve_value(struct vxc_typed *t, const struct vxc_request *request,
                          const struct argument *a, struct vxc_bytes current)
{
    const struct vxc_slice text = vxc_slice_of(*a->bytes);
    const struct vxc_value old = vxc_value_parse(vxc_slice_of(current));
    char type[VXC_VALUE_TYPE_SIZE];

    if (a->tag != 0) {
        return encode_as_requested(t, a);
    }
    if (!t->encodes && vxc_value_parse(text).problem == NULL) {
        return true;
    }
    if (old.problem != NULL) {
        return encode_with_inferred_type(t, request, a);
    }
    if (encode_as(t, a, (char)(old.tag == 'u' ? 's' : old.tag), text)) {
        return true;
    }
    if (a->bytes == &request->expected) {
        /* the expected value does not fit the current value's type, so the comparison will fail, as
         * it should */
        return encode_with_inferred_type(t, request, a);
    }
    return set_problem(
        t,
        is_java_only_type(old.tag)
            ? "the current value has the type %s, which only Java can write" OTHER_TYPE
            : "the value is not a valid %s, unlike the current one" OTHER_TYPE,
        vxc_value_type(&old, type));
}

static bool resolve_values(struct vxc_typed *t, struct vxc_request *request)
{
    const struct argument value = {"value", &request->value, t->value_tag, false, false};
    const struct argument expected = {"expected value", &request->expected, t->value_tag, false,
                                      false};
    struct vxc_request get = vxc_request(VXC_CALL_MAP_GET);
    struct vxc_reply current = {0};
    bool is_resolved;

    get.name = request->name;
    get.key = request->key;
    if (t->value_tag == 0 && t->is_found && look_up(t, get, needs_lookups(t))) {
        current = t->reply; /* take ownership: a sample may follow */
        t->reply = (struct vxc_reply){0};
    }
    is_resolved = request->value.data == NULL || resolve_value(t, request, &value, current.value);
    if (is_resolved && request->expected.data != NULL) {
        is_resolved = resolve_value(t, request, &expected, current.value);
        t->is_found = t->is_found && vxc_bytes_equal(request->expected, current.value);
    }
    vxc_reply_free(&current);
    return is_resolved;
}

bool vxc_typed_resolve_stored_form(struct vxc_typed *t, struct vxc_request *request)
{
    const int scan = vxc_typed_scan_operation_for(request->operation);
    const struct argument key = {"key", &request->key, t->key_tag, scan != VXC_CALL_MAP_SCAN, true};
    const struct argument element = {"value", &request->value, t->value_tag, true, false};
    bool is_resolved = true;

    t->is_found = true;
    t->other_tag = 0;
    t->problem[0] = '\0';
    if (scan != 0 && request->key.data != NULL) {
        is_resolved = resolve_key_or_element(t, request, &key);
    }
    if (is_resolved && scan != 0 &&
        (request->value.data != NULL || request->expected.data != NULL)) {
        is_resolved = scan == VXC_CALL_MAP_SCAN ? resolve_values(t, request)
                                                : resolve_key_or_element(t, request, &element);
    }
    return is_resolved && !t->has_failed;
}

int vxc_typed_encode(struct vxc_typed *t, struct vxc_request *request, const char *location)
{
    if (!t->encodes || vxc_typed_resolve_stored_form(t, request)) {
        return 0;
    }
    return t->status != 0 ? t->status
                          : vxc_cli_fail(t->cli, VXC_EXIT_USAGE, "%s%s%s", location,
                                         location[0] != '\0' ? ": " : "", t->problem);
}
