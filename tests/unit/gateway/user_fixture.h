/* Users and the usual requests, for the tests of permissions. */
#ifndef TESTS_UNIT_GATEWAY_USER_FIXTURE_H
#define TESTS_UNIT_GATEWAY_USER_FIXTURE_H

#include "gateway_fixture.h"

#include "base/permission.h"

#define SECRET "AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8"
#define OTHER  "BAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8"

struct granted {
    enum vxc_level level;
    const char *space, *prefix;
};

#define SET_USER(w, name, ...)                                                                     \
    set_user(w, name, (const struct granted[]){__VA_ARGS__},                                       \
             sizeof((const struct granted[]){__VA_ARGS__}) / sizeof(struct granted), SECRET)

void put_item(struct vxc_buffer *list, struct vxc_slice item);
uint32_t ask_user(struct client *c, const char *name, const struct granted *grants, unsigned count,
                  const char *secret);
void set_user(struct world *w, const char *name, const struct granted *grants, unsigned count,
              const char *secret);
uint32_t send_hello(struct client *c, const char *space, const char *token);
void say_hello(struct client *c, const char *space, const char *token);
void enter(struct world *w, struct client *c, const char *space, const char *token);
uint32_t send_put(struct client *c, const char *map);
void expect_put(struct client *c, const char *map);
uint32_t send_get(struct client *c, const char *map);
void expect_get(struct client *c, const char *map, bool there);
uint32_t send_kind(struct client *c, uint16_t kind);
void expect_denied(struct client *c, uint32_t id, const char *part);

#endif
