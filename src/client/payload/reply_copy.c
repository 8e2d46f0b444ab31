/* Deep copies of replies, which own their memory. */
#include "base/memory.h"
#include "client/payload/payload.h"

void vxc_reply_free(struct vxc_reply *reply)
{
    if (reply != NULL) {
        vxc_free(reply->memory);
        *reply = (struct vxc_reply){.message = ""};
    }
}

void vxc_reply_fail(struct vxc_reply *reply, int code, const char *text)
{
    char *copy = vxc_strdup(text);

    vxc_reply_free(reply);
    reply->code = code;
    reply->memory = copy;
    reply->message = copy == NULL ? vxc_strerror(code) : copy;
}

/* Appends a NUL, so that a text value can be used as a C string. */
static void *copy_with_nul(uint8_t **at, const void *data, size_t size)
{
    uint8_t *copy = *at;

    if (size > 0) {
        memcpy(copy, data, size);
    }
    copy[size] = '\0';
    *at += size + 1;
    return copy;
}

struct vxc_reply vxc_reply_without_memory(int operation)
{
    if (vxc_operation_is_read(operation)) {
        return (struct vxc_reply){.code = VXC_ENOMEM, .message = "out of memory for the response"};
    }
    return (struct vxc_reply){.code = VXC_EUNKNOWN,
                              .message = "out of memory for the response; the outcome is unknown"};
}

bool vxc_reply_copy(struct vxc_reply *to, const struct vxc_reply *from)
{
    struct vxc_bytes message = vxc_text(from->message);
    struct vxc_bytes *const parts[] = {&to->value, &to->next, &to->rows.rest, &message};
    const size_t count = sizeof parts / sizeof parts[0];
    size_t size = 0;
    uint8_t *at;

    *to = *from;
    to->message = "";
    to->memory = NULL;
    if (message.size == 0) {
        message.data = NULL;
    }
    for (size_t i = 0; i < count; i++) {
        size += parts[i]->data == NULL ? 0 : parts[i]->size + 1;
    }
    if (size == 0) {
        return true;
    }
    to->memory = at = vxc_malloc(size);
    if (at == NULL) {
        vxc_reply_fail(to, VXC_ENOMEM, vxc_strerror(VXC_ENOMEM));
        to->index = from->index;
        return false;
    }
    for (size_t i = 0; i < count; i++) {
        if (parts[i]->data != NULL) {
            parts[i]->data = copy_with_nul(&at, parts[i]->data, parts[i]->size);
        }
    }
    if (message.data != NULL) {
        to->message = message.data;
    }
    return true;
}

void vxc_reply_copy_result(struct vxc_reply *to, const struct vxc_reply *from, int operation)
{
    if (!vxc_reply_copy(to, from)) {
        vxc_reply_free(to);
        *to = vxc_reply_without_memory(operation);
    }
}
