#include "tools/vxc/user/grant.h"

#include "fsm/tenants/user.h"

#include <string.h>

static const char *const levels[] = {
#define X(NAME, number, text) [number] = (text),
    VXC_LEVEL_MAP(X)
#undef X
};

/* Copies the namespace up to the first unescaped slash, removing the escapes. */
[[nodiscard]] static int parse_namespace(const char **text, struct vxc_buffer *out)
{
    int rv = 0;

    while (rv == 0 && **text != '\0' && **text != '/') {
        *text += (*text)[0] == '\\' && (*text)[1] == '/' ? 1 : 0;
        rv = vxc_buffer_put_u8(out, (uint8_t)*(*text)++);
    }
    return rv;
}

int vxc_grant_parse(const char *text, struct vxc_buffer *out)
{
    const size_t word = strcspn(text, ":");
    const size_t before = out->size;
    struct vxc_grant grant = {.level = VXC_LEVEL_READ};
    struct vxc_buffer namespace_name = {0};
    int rv;

    for (enum vxc_level level = VXC_LEVEL_OPERATOR; level <= VXC_LEVEL_MONITOR; level++) {
        if (strcmp(text, levels[level]) == 0) {
            grant = (struct vxc_grant){.level = level, .namespace_name = vxc_slice_of_string("*")};
            return vxc_grant_encode(&grant, out);
        }
    }
    while (grant.level < VXC_LEVEL_OPERATOR &&
           (strlen(levels[grant.level]) != word || strncmp(text, levels[grant.level], word) != 0)) {
        grant.level++;
    }
    if (grant.level == VXC_LEVEL_OPERATOR || text[word] != ':') {
        return VXC_EINVAL;
    }
    text += word + 1;
    rv = parse_namespace(&text, &namespace_name);
    grant.namespace_name = vxc_buffer_slice(&namespace_name);
    grant.prefix = vxc_slice_of_string(text[0] == '/' ? text + 1 : "");
    if (rv == 0 && text[0] == '/' && (text[1] == '\0' || grant.level == VXC_LEVEL_ADMIN)) {
        /* reject an empty prefix, and any prefix with the admin level, which applies to sessions
         * rather than object names */
        rv = VXC_EINVAL;
    }
    rv = rv != 0 ? rv : vxc_grant_encode(&grant, out);
    out->size = rv != 0 ? before : out->size;
    vxc_buffer_free(&namespace_name);
    return rv;
}

int vxc_grant_text(struct vxc_slice item, struct vxc_buffer *out)
{
    struct vxc_grant grant;
    int rv = vxc_grant_decode(item, &grant);

    if (rv != 0) {
        return rv;
    }
    rv = vxc_buffer_append(out, levels[grant.level], strlen(levels[grant.level]));
    if (rv != 0 || grant.level >= VXC_LEVEL_OPERATOR) {
        return rv;
    }
    rv = vxc_buffer_put_u8(out, ':');
    for (size_t i = 0; rv == 0 && i < grant.namespace_name.size; i++) {
        rv = grant.namespace_name.data[i] == '/' ? vxc_buffer_put_u8(out, '\\') : 0;
        rv = rv != 0 ? rv : vxc_buffer_put_u8(out, grant.namespace_name.data[i]);
    }
    if (rv == 0 && grant.prefix.size > 0) {
        rv = vxc_buffer_put_u8(out, '/');
        rv = rv != 0 ? rv : vxc_buffer_append(out, grant.prefix.data, grant.prefix.size);
    }
    return rv;
}

bool vxc_grant_covers(struct vxc_slice wide_item, struct vxc_slice narrow_item)
{
    struct vxc_grant wide, narrow;

    return vxc_grant_decode(wide_item, &wide) == 0 && vxc_grant_decode(narrow_item, &narrow) == 0 &&
           (vxc_level_bits(wide.level) & VXC_LEVEL_BIT(narrow.level)) != 0 &&
           (vxc_grant_covers_all_namespaces(&wide) ||
            vxc_slice_equal(wide.namespace_name, narrow.namespace_name)) &&
           vxc_slice_has_prefix(narrow.prefix, wide.prefix);
}
