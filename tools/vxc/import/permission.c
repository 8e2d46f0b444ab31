/* Checks an import's write permissions in advance, because a grant may cover only a name prefix.
 *
 * The names are sent in the else branch of a transaction without conditions. The server authorizes
 * both branches but runs only the empty one.
 */
#include "client/payload/payload.h"
#include "tools/vxc/import/check.h"
#include "tools/vxc/text/text.h"
#include "tools/vxc/transfer/transfer.h"

enum {
    BATCH_NAMES_MAX = 128, /* names of the maximum size that fit in one request */
    SHOWN_SIZE_MAX = 200,  /* bytes of a name in a message */
};

struct name_batch {
    struct vxc_import_input *input;
    struct vxc_buffer names[BATCH_NAMES_MAX];
    size_t count;
};

[[nodiscard]] static int probe_write_permission(struct vxc_cli *cli, const struct vxc_buffer *names,
                                                size_t count)
{
    struct vxc_request request = vxc_request(VXC_CALL_TRANSACTION);
    struct vxc_request calls[BATCH_NAMES_MAX];

    for (size_t i = 0; i < count; i++) {
        calls[i] = vxc_request(VXC_CALL_MAP_REMOVE); /* a grant applies to all types alike */
        calls[i].name = vxc_bytes(names[i].data, names[i].size);
    }
    request.else_calls = calls;
    request.else_count = count;
    vxc_reply_free(&cli->last_reply);
    return vxc_client_call(cli->client, &request, &cli->last_reply);
}

[[nodiscard]] static int fail_denied(struct vxc_cli *cli, const struct vxc_buffer *name)
{
    struct vxc_buffer shown = {0};
    int status;

    /* The name is truncated if out of memory. */
    (void)vxc_text_escape(&shown, vxc_text_fit(vxc_buffer_slice(name), SHOWN_SIZE_MAX));
    status = vxc_cli_fail(cli, vxc_cli_exit_status(cli, VXC_EDENIED), "cannot write \"%.*s\": %s",
                          (int)shown.size, shown.size > 0 ? (const char *)shown.data : "",
                          cli->last_reply.message);
    vxc_buffer_free(&shown);
    return status;
}

[[nodiscard]] static int check_batch_permissions(struct name_batch *b)
{
    struct vxc_cli *cli = b->input->cli;
    const size_t count = b->count;
    int code = count == 0 ? VXC_OK : probe_write_permission(cli, b->names, count);

    b->count = 0;
    for (size_t i = 0; code == VXC_EDENIED && i < count; i++) {
        if (count == 1 || probe_write_permission(cli, &b->names[i], 1) == VXC_EDENIED) {
            return fail_denied(cli, &b->names[i]);
        }
    }
    return code != VXC_OK ? vxc_cli_fail_code(cli, code, cli->last_reply.message)
                          : vxc_import_check_signal(b->input);
}

[[nodiscard]] static int add_name(struct name_batch *b, struct vxc_slice name)
{
    int rv;

    if (b->count > 0 && vxc_slice_equal(name, vxc_buffer_slice(&b->names[b->count - 1]))) {
        return 0;
    }
    rv = b->count == BATCH_NAMES_MAX ? check_batch_permissions(b) : 0;
    if (rv != 0) {
        return rv;
    }
    vxc_buffer_clear(&b->names[b->count]);
    return vxc_buffer_append(&b->names[b->count++], name.data, name.size) != VXC_OK
               ? vxc_cli_fail_code(b->input->cli, VXC_ENOMEM, "")
               : 0;
}

static int on_line(void *data, const struct vxc_entry_line *line)
{
    struct name_batch *b = data;

    return add_name(b, vxc_slice_of(vxc_import_name_of(b->input, line)));
}

static int on_replaced_object(void *data, enum vxc_entry_kind kind, struct vxc_slice name)
{
    (void)kind;
    return add_name(data, name);
}

int vxc_import_check_permission(struct vxc_import_input *input)
{
    struct name_batch b = {.input = input};
    int rv;

    if (input->kind != VXC_ENTRY_OF_NAMESPACE) {
        return 0; /* a single object: its first write reveals a denial */
    }
    rv = vxc_import_input_replay(input, &b, on_line);
    rv = rv != 0 ? rv : vxc_transfer_for_each_replaced_object(input, &b, on_replaced_object);
    rv = rv != 0 ? rv : check_batch_permissions(&b);
    for (size_t i = 0; i < BATCH_NAMES_MAX; i++) {
        vxc_buffer_free(&b.names[i]);
    }
    return rv;
}
