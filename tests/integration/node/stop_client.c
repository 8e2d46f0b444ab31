/* Adds 1 to the counter c, with 200 additions under way and no session, until the file in its
 * second argument is there: stop_client ENDPOINTS FILE. Prints how many took effect, how many were
 * refused, and of how many it does not know. */
#include "vxc/client.h"

#include <stdio.h>
#include <unistd.h>

enum { UNDER_WAY = 200 };

static struct vxc_client *client;
static const char *end;
static unsigned done, refused, unknown;

static void on_reply(void *data, const struct vxc_reply *reply);

static void add(void)
{
    struct vxc_request request = vxc_request(VXC_CALL_COUNTER_ADD);

    request.name = vxc_text("c");
    request.number = 1;
    request.timeout_ms = 30000;
    refused += vxc_client_submit(client, &request, NULL, on_reply) != VXC_OK;
}

static void on_reply(void *data, const struct vxc_reply *reply)
{
    (void)data;
    done += reply->code == VXC_OK;
    unknown += reply->code == VXC_EUNKNOWN || reply->code == VXC_ETIMEOUT;
    refused += reply->code != VXC_OK && reply->code != VXC_EUNKNOWN && reply->code != VXC_ETIMEOUT;
    if (access(end, F_OK) != 0) {
        add();
    }
}

int main(int argc, char **argv)
{
    struct vxc_client_options options = vxc_client_options();

    if (argc != 3) {
        return 2;
    }
    options.endpoints = argv[1];
    options.timeout_ms = 60000; /* spans a restart on a loaded machine */
    end = argv[2];
    if (vxc_client_create(&options, &client) != VXC_OK) {
        return 2;
    }
    for (int i = 0; i < UNDER_WAY; i++) {
        add();
    }
    while (vxc_client_pending(client) > 0) {
        (void)vxc_client_wait(client, 100);
    }
    vxc_client_free(client);
    printf("%u %u %u\n", done, refused, unknown);
    return 0;
}
