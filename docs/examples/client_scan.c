/* Generic requests: a transaction, and a paginated scan of a map.
 *
 * Usage: client_scan ENDPOINT */
#include <vxc/client.h>

#include <stdio.h>

enum { PRICES = 3 };

/* Puts all entries atomically, unless they already exist. */
static int put_prices(struct vxc_client *client)
{
    static const char *const names[PRICES] = {"apple", "cherry", "pear"};
    struct vxc_condition_on absent = {0};
    struct vxc_request puts[PRICES];
    struct vxc_request transaction = vxc_request(VXC_CALL_TRANSACTION);

    absent.target = VXC_CALL_MAP_GET;
    absent.condition = VXC_IF_ABSENT;
    absent.name = vxc_text("prices");
    absent.key = vxc_text(names[0]);
    for (int i = 0; i < PRICES; i++) {
        puts[i] = vxc_request(VXC_CALL_MAP_PUT);
        puts[i].name = vxc_text("prices");
        puts[i].key = vxc_text(names[i]);
        puts[i].value = vxc_text("1.00");
    }
    transaction.compares = &absent;
    transaction.compares_count = 1;
    transaction.then_calls = puts;
    transaction.then_count = PRICES;
    return vxc_client_call(client, &transaction, NULL);
}

/* Returns the number of entries, or -1 on error. */
static int print_prices(struct vxc_client *client)
{
    struct vxc_request scan = vxc_request(VXC_CALL_MAP_SCAN);
    struct vxc_reply page = {0}, before = {0};
    struct vxc_bytes name, price;
    int count = 0;

    scan.name = vxc_text("prices");
    scan.what = VXC_ROWS_ENTRIES;
    scan.limit_rows = 2; /* page size; 0 = the server's default */
    do {
        scan.cursor = before.next;
        if (vxc_client_call(client, &scan, &page) != VXC_OK) {
            count = -1;
        }
        while (count >= 0 && vxc_rows_next(&page.rows, &name, &price)) {
            printf("%.*s: %.*s\n", (int)name.size, (const char *)name.data, (int)price.size,
                   (const char *)price.data);
            count++;
        }
        vxc_reply_free(&before); /* it owned the cursor */
        before = page;
    } while (count >= 0 && before.next.data != NULL);
    vxc_reply_free(&before);
    return count;
}

int main(int argc, char **argv)
{
    struct vxc_client *client;
    int count = -1;

    if (vxc_connect(argc > 1 ? argv[1] : NULL, &client) == VXC_OK && put_prices(client) == VXC_OK) {
        count = print_prices(client);
    }
    if (count < 0) {
        fprintf(stderr, "%s\n", vxc_client_message(client));
    }
    vxc_client_free(client);
    return count == PRICES ? 0 : 1;
}
