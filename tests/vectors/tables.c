#include "tables.h"

#include "cases.h"
#include "text.h"
#include "wire/operations.h"

#include <stdlib.h>

/* What message.def cannot say, by message. */
struct semantics {
    const char *effect; /* of a request: precondition and effect; else what the message means */
    const char *reply;  /* of a request: what the fields of the reply say, or empty */
    const char *error;  /* of a request: its errors besides the common ones, or empty */
};

static struct semantics semantics_of(uint16_t kind)
{
    switch (kind) {
#define R(NAME, effect, reply, error)                                                              \
    case VXC_KIND_##NAME:                                                                          \
        return (struct semantics){effect, reply, error};
#define D(NAME, meaning)                                                                           \
    case VXC_KIND_##NAME:                                                                          \
        return (struct semantics){meaning, NULL, NULL};
#include "semantics.def"
#undef D
#undef R
    default:
        fprintf(stderr, "tables: kind %u has no row in semantics.def\n", kind);
        exit(2);
    }
}

/* The pages promise a vector with the name of each message. */
static const char *checked_name(const struct vxc_message_schema *schema)
{
    size_t count;
    const struct vector *all = vectors(&count);

    for (size_t i = 0; i < count; i++) {
        if (all[i].message.kind == schema->kind && strcmp(all[i].name, schema->name) == 0) {
            return schema->name;
        }
    }
    fprintf(stderr, "tables: cases.c has no vector named %s\n", schema->name);
    exit(2);
}

/* Each protocol has its own tables. */
enum protocol { PROTOCOL_LEGACY, PROTOCOL_CLIENT, PROTOCOL_PEER };

static enum protocol protocol_of(const struct vxc_message_schema *schema)
{
    if (schema->kind < VXC_KIND_ERROR_REPLY) {
        return PROTOCOL_LEGACY;
    }
    return schema->kind < VXC_KIND_PEER_HELLO ? PROTOCOL_CLIENT : PROTOCOL_PEER;
}

static const char *right_of(const struct vxc_message_schema *schema)
{
    if (protocol_of(schema) == PROTOCOL_PEER) {
        return "–"; /* nodes prove the secret instead */
    }
    switch (schema->permission) {
#define X(NAME, number, text)                                                                      \
    case VXC_LEVEL_BIT(number):                                                                    \
        return text;
        VXC_LEVEL_MAP(X)
#undef X
    default:
        fprintf(stderr, "tables: kind %u requires several permissions\n", schema->kind);
        exit(2);
    }
}

/* Whether a response is listed in the row of its request. Client requests share their responses,
 * so those have their own table. */
static bool is_inline(const struct vxc_message_schema *reply)
{
    size_t count;
    const struct vxc_message_schema *all = vxc_message_schemas(&count);

    for (size_t i = 0; i < count; i++) {
        if (all[i].reply == reply->kind) {
            return protocol_of(reply) != PROTOCOL_CLIENT;
        }
    }
    return false;
}

static void print_request(FILE *out, const struct vxc_message_schema *request)
{
    const struct vxc_message_schema *reply = vxc_message_schema(request->reply);
    const struct semantics s = semantics_of(request->kind);

    fprintf(out, "| %u | %s | %s | ", request->kind, checked_name(request), right_of(request));
    text_field_types(out, request);
    fprintf(out, " | %s", s.effect);
    if (s.error[0] != '\0') {
        fprintf(out, " **Errors:** %s.", s.error);
    }
    if (is_inline(reply)) {
        fprintf(out, " | %u %s (", reply->kind, checked_name(reply));
        text_field_types(out, reply);
        fputc(')', out);
    } else {
        fprintf(out, " | %s", reply->name);
    }
    fprintf(out, "%s%s |\n", s.reply[0] != '\0' ? ": " : "", s.reply);
}

static void print_requests(FILE *out, enum protocol protocol)
{
    size_t count;
    const struct vxc_message_schema *all = vxc_message_schemas(&count);

    fputs("| kind | message | permission | fields | description | response |\n"
          "|---|---|---|---|---|---|\n",
          out);
    for (size_t i = 0; i < count; i++) {
        if (vxc_message_is_request(all[i].kind) && protocol_of(&all[i]) == protocol) {
            print_request(out, &all[i]);
        }
    }
}

static void print_others(FILE *out, enum vxc_message_role role, enum protocol protocol)
{
    size_t count;
    const struct vxc_message_schema *all = vxc_message_schemas(&count);

    fputs("| kind | message | fields | description |\n|---|---|---|---|\n", out);
    for (size_t i = 0; i < count; i++) {
        if (all[i].role != role || protocol_of(&all[i]) != protocol || is_inline(&all[i])) {
            continue;
        }
        fprintf(out, "| %u | %s | ", all[i].kind, checked_name(&all[i]));
        text_field_types(out, &all[i]);
        fprintf(out, " | %s |\n", semantics_of(all[i].kind).effect);
    }
}

static void print_operations(FILE *out)
{
    size_t count;
    const struct vxc_sync_schema *all = vxc_sync_schemas(&count);

    fputs("| tag | operation | fields |\n|---|---|---|\n", out);
    for (size_t i = 0; i < count; i++) {
        struct vxc_message_schema fields = {.fields_count = all[i].fields_count,
                                            .fields = all[i].fields};
        fprintf(out, "| %u | %s | ", all[i].tag, all[i].name);
        text_field_types(out, &fields);
        fputs(" |\n", out);
    }
}

/* ---- the constants of Kind.java ---- */

enum { JAVA_COLUMNS = 120, JAVA_ROW_SIZE = 1024 };

static void format_java_fields(const struct vxc_message_schema *schema, char text[JAVA_ROW_SIZE])
{
    static const char *const types[] = {[VXC_TYPE_U8] = "U8",
                                        [VXC_TYPE_U16] = "U16",
                                        [VXC_TYPE_U32] = "U32",
                                        [VXC_TYPE_U64] = "U64",
                                        [VXC_TYPE_I64] = "I64",
                                        [VXC_TYPE_BOOL] = "BOOL",
                                        [VXC_TYPE_CODE] = "CODE",
                                        [VXC_TYPE_BYTES] = "BYTES",
                                        [VXC_TYPE_OPT_BYTES] = "OPT_BYTES",
                                        [VXC_TYPE_OPT_U64] = "OPT_U64",
                                        [VXC_TYPE_ITEMS] = "ITEMS",
                                        [VXC_TYPE_PAIRS] = "PAIRS",
                                        [VXC_TYPE_MULTI] = "MULTI",
                                        [VXC_TYPE_MESSAGES] = "MESSAGES",
                                        [VXC_TYPE_OPERATIONS] = "OPERATIONS"};

    text[0] = '\0';
    for (size_t i = 0; i < schema->fields_count; i++) {
        const size_t used = strlen(text);

        (void)snprintf(text + used, JAVA_ROW_SIZE - used, "%s%s:%s", i > 0 ? " " : "",
                       schema->fields[i].name, types[schema->fields[i].type]);
    }
}

static void print_java_kind(FILE *out, uint16_t kind, const char *name, const char *role,
                            char separator)
{
    const struct vxc_message_schema *schema = vxc_message_schema(kind);
    char fields[JAVA_ROW_SIZE];
    char tail[64];
    const char *rest = fields;
    int column = fprintf(out, "    %s(%u, %s, ", name, kind, role);

    column += schema->reply == 0 ? fprintf(out, "null,")
                                 : fprintf(out, "\"%s\",", vxc_message_schema(schema->reply)->name);
    format_java_fields(schema, fields);
    (void)snprintf(tail, sizeof tail, "\"%s%s%s)%c",
                   vxc_message_has_trait(kind, VXC_TRAIT_LOCAL) ? ", LOCAL" : "",
                   vxc_message_has_trait(kind, VXC_TRAIT_REPEATABLE) ? ", REPEATABLE" : "",
                   vxc_message_has_trait(kind, VXC_TRAIT_MEMBERSHIP) ? ", MEMBERSHIP" : "",
                   separator);
    if ((size_t)column + 2 + strlen(fields) + strlen(tail) <= JAVA_COLUMNS) {
        fprintf(out, " \"%s%s\n", fields, tail);
        return;
    }
    for (const char *plus = "";; plus = "+ ") {
        const size_t width = JAVA_COLUMNS - strlen("            \"") - strlen(plus);
        size_t size = width - 1;

        fprintf(out, "\n            %s\"", plus);
        if (strlen(rest) + strlen(tail) <= width) {
            break;
        }
        while (size > strlen(rest) || rest[size - 1] != ' ') {
            size--;
        }
        fprintf(out, "%.*s\"", (int)size, rest);
        rest += size;
    }
    fprintf(out, "%s%s\n", rest, tail);
}

static void print_java_kinds(FILE *out)
{
    static const struct {
        uint16_t kind;
        const char *name, *role;
    } rows[] = {
#define M(kind, NAME, name, role, reply) {kind, #NAME, #role},
        VXC_MESSAGE_MAP(M)
#undef M
    };
    const size_t count = sizeof rows / sizeof rows[0];

    for (size_t i = 0; i < count; i++) {
        print_java_kind(out, rows[i].kind, rows[i].name, rows[i].role, i + 1 < count ? ',' : ';');
    }
}

bool print_table(FILE *out, const char *name)
{
    if (strcmp(name, "legacy-requests") == 0) {
        print_requests(out, PROTOCOL_LEGACY);
    } else if (strcmp(name, "legacy-replies") == 0) {
        print_others(out, VXC_ROLE_REPLY, PROTOCOL_LEGACY);
    } else if (strcmp(name, "requests") == 0) {
        print_requests(out, PROTOCOL_CLIENT);
    } else if (strcmp(name, "replies") == 0) {
        print_others(out, VXC_ROLE_REPLY, PROTOCOL_CLIENT);
    } else if (strcmp(name, "events") == 0) {
        print_others(out, VXC_ROLE_EVENT, PROTOCOL_CLIENT);
    } else if (strcmp(name, "records") == 0) {
        print_others(out, VXC_ROLE_RECORD, PROTOCOL_CLIENT);
    } else if (strcmp(name, "peer-requests") == 0) {
        print_requests(out, PROTOCOL_PEER);
    } else if (strcmp(name, "peer-events") == 0) {
        print_others(out, VXC_ROLE_EVENT, PROTOCOL_PEER);
    } else if (strcmp(name, "operations") == 0) {
        print_operations(out);
    } else if (strcmp(name, "kinds") == 0) {
        print_java_kinds(out);
    } else {
        return false;
    }
    return true;
}
