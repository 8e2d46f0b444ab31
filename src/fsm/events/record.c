#include "fsm/events/record.h"

#include "fsm/memory.h"

/* Copies *part to `at` and points it there; a NULL slice stays NULL. Returns the end of the
 * copy. */
static uint8_t *copy_part(struct vxc_slice *part, uint8_t *at)
{
    if (part->data == NULL) {
        return at;
    }
    if (part->size != 0) {
        memcpy(at, part->data, part->size);
    }
    part->data = at;
    return at + part->size;
}

struct vxc_event_record *vxc_event_record_create(const struct vxc_event *event)
{
    const size_t size = sizeof(struct vxc_event_record) + event->name.size + event->key.size +
                        event->value.size + event->view.size;
    struct vxc_event_record *record = vxc_must_realloc(NULL, 1, size);
    uint8_t *at = record->bytes;

    record->event = *event;
    record->size = size;
    record->references = 1;
    record->queued = 0;
    at = copy_part(&record->event.name, at);
    at = copy_part(&record->event.key, at);
    at = copy_part(&record->event.value, at);
    (void)copy_part(&record->event.view, at); /* also copies old_value, which shares this field */
    return record;
}

void vxc_event_record_release(struct vxc_event_record *record)
{
    if (record != NULL && --record->references == 0) {
        vxc_free(record);
    }
}
