/* Common requests for the gateway tests. The map operations use the map "m". */
#ifndef TESTS_UNIT_GATEWAY_REQUEST_FIXTURE_H
#define TESTS_UNIT_GATEWAY_REQUEST_FIXTURE_H

#include "gateway_fixture.h"

struct vxc_message put_of(const char *key, const char *value);
struct vxc_message get_of(const char *key);
uint32_t put(struct client *c, const char *key, const char *value);
uint32_t get(struct client *c, const char *key);
void expect_read(struct client *c, uint32_t request_id, const char *value);
void store(struct world *w, struct client *c, const char *key, const char *value);
uint32_t hello(struct client *c, const char *namespace_name);
uint32_t resume(struct client *c, const struct vxc_msg_session_reply *s, uint64_t last_index);

#endif
