#include "page_search.h"

#include "base/memory.h"
#include "page_lock.h"

#include <string.h>

static struct {
    struct vxc_bytes names[PAGE_SEARCH_MAX]; /* owned */
    int questions[PAGE_SEARCH_MAX];
    int count;
    struct vxc_bytes cursor; /* of the next page; owned; data NULL = behind the first one */
    int page;                /* the question for it, -1 = none */
} search = {.page = -1};

static struct vxc_bytes copy(struct vxc_bytes from)
{
    void *data = from.data == NULL ? NULL : vxc_malloc(from.size + 1);

    if (data == NULL) {
        return vxc_bytes(NULL, 0);
    }
    memcpy(data, from.data, from.size);
    return vxc_bytes(data, from.size);
}

static void drop(struct vxc_bytes *owned)
{
    vxc_free((void *)(uintptr_t)owned->data);
    *owned = vxc_bytes(NULL, 0);
}

static void remember(struct vxc_bytes name)
{
    for (int i = 0; i < search.count; i++) {
        if (search.names[i].size == name.size &&
            memcmp(search.names[i].data, name.data, name.size) == 0) {
            return;
        }
    }
    if (search.count < PAGE_SEARCH_MAX) {
        search.names[search.count] = copy(name);
        search.count += search.names[search.count].data != NULL;
    }
}

void page_search_ask(struct vxc_local_client *talk)
{
    struct vxc_request request = vxc_request(VXC_CALL_LOCK_GET);

    for (int i = 0; i < search.count; i++) {
        request.name = search.names[i];
        search.questions[i] = vxc_local_client_request(talk, &request);
    }
    search.page = -1;
    if (search.cursor.data != NULL) {
        request = vxc_request(VXC_CALL_LOCK_LIST);
        request.cursor = search.cursor;
        request.limit_rows = PAGE_SEARCH_ROWS;
        search.page = vxc_local_client_request(talk, &request);
    }
}

/* Shows the locks that still have a queue, and forgets the others. */
static void take_remembered(struct vxc_local_client *talk, json_t *list)
{
    int kept = 0;

    for (int i = 0; i < search.count; i++) {
        const struct vxc_reply *reply = vxc_local_client_reply(talk, search.questions[i]);
        struct vxc_lock_record lock = {0};

        if (reply->found) {
            (void)vxc_lock_record_read(reply->value, &lock); /* else nobody waits */
        }
        if (reply->code == 0 && lock.waiting == 0) {
            drop(&search.names[i]);
            continue;
        }
        if (reply->code == 0) {
            (void)json_array_append_new(list, page_lock(vxc_bytes("", 0), search.names[i], &lock));
        }
        search.names[kept++] = search.names[i];
    }
    search.count = kept;
}

static void look_through(const struct vxc_reply *page)
{
    struct vxc_rows rows = page->rows;
    struct vxc_lock_record lock;
    struct vxc_bytes name, record;

    while (vxc_rows_next(&rows, &name, &record)) {
        if (vxc_lock_record_read(record, &lock) == 0 && lock.waiting > 0) {
            remember(name);
        }
    }
}

static uint64_t waiting_in(const json_t *list)
{
    uint64_t sum = 0;
    json_t *lock;
    size_t i;

    json_array_foreach(list, i, lock)
    {
        sum += (uint64_t)json_integer_value(json_object_get(lock, "waiting"));
    }
    return sum;
}

void page_search_take(struct vxc_local_client *talk, const struct vxc_reply *first,
                      uint64_t waiting, json_t *list)
{
    const struct vxc_reply *page = vxc_local_client_reply(talk, search.page);
    struct vxc_bytes next = first->next;

    take_remembered(talk, list);
    if (page->code == 0) {
        look_through(page);
        next = page->next.data != NULL ? page->next : first->next;
    }
    drop(&search.cursor);
    if (waiting > waiting_in(list) && search.count < PAGE_SEARCH_MAX) {
        search.cursor = copy(next);
    }
}

void page_search_end(void)
{
    drop(&search.cursor);
    while (search.count > 0) {
        drop(&search.names[--search.count]);
    }
}
