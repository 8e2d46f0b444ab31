/* Runs the scripts in tests/scenarios, which the Java client runs too. */
#include "unit/client/peer_session.h"

#include <glob.h>

enum { CALLS_MAX = 16, REQUESTS_MAX = 4200, WORDS_MAX = 6, SCENARIOS_MAX = 256, SESSION = 42 };
enum { LOAD_VALUE_SIZE = 16 * 1024, LOAD_TIMEOUT_MS = 5000 };
enum { RENEWAL_MS = 500, SERVER_CLOCK_OFFSET_MS = 7000000 };

struct scenario {
    const char *path;
    char name[96];
    unsigned line; /* of its heading */
};

struct call {
    char label[16];
    uint64_t sequence;
    struct outcome outcome;
};

struct request {
    struct vxc_frame frame; /* its payload is not valid */
    char label[16];         /* empty unless it is a labelled put, get or acquire */
};

/* The outcomes of the puts that have no label. */
struct tally {
    unsigned ok, busy, unknown;
};

static const uint8_t zeros[VXC_CLIENT_WINDOW_BYTES_FIRST];

struct run {
    struct peer peer;
    struct session_done done;
    uint32_t timeout_ms;
    uint64_t parked, token;
    struct vxc_msg_event_renewal renewal;
    struct call calls[CALLS_MAX];
    size_t call_count;
    struct tally tally;
    struct request requests[REQUESTS_MAX]; /* outstanding */
    size_t request_count;
};

static bool is(const char *word, const char *text)
{
    return strcmp(word, text) == 0;
}

static uint32_t number(const char *word)
{
    return (uint32_t)strtoul(word, NULL, 10);
}

static int code_of(const char *name)
{
    for (int code = -1; code >= VXC_EDENIED; code--) {
        if (is(vxc_error_name(code), name)) {
            return code;
        }
    }
    fail_msg("unknown error %s", name);
    return 0;
}

static struct call *call_of(struct run *r, const char *label)
{
    size_t i = 0;

    while (i < r->call_count && !is(r->calls[i].label, label)) {
        i++;
    }
    assert_true(i < r->call_count);
    return &r->calls[i];
}

/* ---- the driver ---- */

/* Drops the connection if the core has returned an error, and sends the output. */
static void settle(struct run *r, int rv)
{
    struct vxc_core *core = r->peer.core;
    struct vxc_message m;

    if (rv != 0) {
        if (vxc_core_may_keep_abandoned_open(core, rv)) {
            r->parked++;
        } else if (vxc_core_close_may_start_grace(core)) {
            vxc_core_on_closed(core, r->peer.now_ms);
        }
        vxc_core_on_disconnected(core, "scripted");
        r->request_count = 0;
    }
    r->parked = vxc_core_needs_abandoned_open(core) ? r->parked : 0;
    while (peer_next(&r->peer, &r->requests[r->request_count].frame, &m)) {
        const struct vxc_slice label = m.kind == VXC_KIND_MAP_PUT        ? m.map_put.key
                                       : m.kind == VXC_KIND_MAP_GET      ? m.map_get.key
                                       : m.kind == VXC_KIND_LOCK_ACQUIRE ? m.lock_acquire.lock
                                                                         : vxc_slice_of_string("");
        struct request *request = &r->requests[r->request_count++];

        (void)snprintf(request->label, sizeof request->label, "%.*s", (int)label.size,
                       (const char *)label.data);
        assert_true(r->request_count < REQUESTS_MAX);
    }
}

/* ---- the server ---- */

/* Returns request_count if there is none. */
static size_t find_request(const struct run *r, const char *kind)
{
    size_t i = 0;

    while (i < r->request_count && !is(vxc_message_schema(r->requests[i].frame.kind)->name, kind)) {
        i++;
    }
    return i;
}

static void renew(struct run *r, uint64_t age_ms)
{
    struct vxc_message m = {.kind = VXC_KIND_EVENT_RENEWAL, .event_renewal = r->renewal};

    m.event_renewal.session = SESSION;
    m.event_renewal.contact_ms = SERVER_CLOCK_OFFSET_MS + r->peer.now_ms - age_ms;
    settle(r, peer_send(&r->peer, &m, VXC_FRAME_EVENT, 0));
}

static void send_fragments(struct run *r, const struct vxc_message *m, uint32_t id, bool corrupt)
{
    struct vxc_buffer whole = {0}, part = {0};

    assert_int_equal(vxc_message_frame(m, VXC_FRAME_RESPONSE, id, &whole), 0);
    whole.data[VXC_FRAME_HEADER_SIZE] ^= corrupt;
    for (size_t i = 0; i < whole.size; i++) {
        renew(r, 0);
        assert_int_equal(vxc_frame_put_fragment_header(&part, 1, i + 1 < whole.size), 0);
        assert_int_equal(vxc_buffer_append(&part, whole.data + i, 1), 0);
        settle(r, vxc_core_input(r->peer.core, vxc_buffer_slice(&part), r->peer.now_ms, NULL));
        vxc_buffer_free(&part);
    }
    vxc_buffer_free(&whole);
}

static bool reply(struct run *r, const char *kind, const char *result)
{
    const size_t i = find_request(r, kind);
    const struct vxc_frame request = r->requests[i].frame;
    struct vxc_message m;

    if (i == r->request_count) {
        return false;
    }
    r->request_count--;
    memmove(&r->requests[i], &r->requests[i + 1], (r->request_count - i) * sizeof r->requests[0]);
    if (result[0] == 'E') {
        settle(r, peer_fail(&r->peer, request.request_id, code_of(result)));
        return true;
    }
    memset(&m, 0, sizeof m);
    m.kind = vxc_message_schema(request.kind)->reply;
    if (m.kind == VXC_KIND_SESSION_REPLY) {
        m.session_reply.session = SESSION;
        m.session_reply.timeout_ms = r->timeout_ms;
    } else if (m.kind == VXC_KIND_LOCK_REPLY && is(result, "queued")) {
        m.lock_reply.queue_position = 1;
    } else if (m.kind == VXC_KIND_LOCK_REPLY) {
        m.lock_reply.acquired = true;
        m.lock_reply.token = ++r->token;
    } else if (is(result, "large")) {
        m.value_reply.value.present = true;
        m.value_reply.value.bytes = vxc_slice(zeros, sizeof zeros / 2);
    }
    if (is(result, "fragments") || is(result, "corrupt-fragments")) {
        send_fragments(r, &m, request.request_id, !is(result, "fragments"));
    } else {
        settle(r, peer_reply(&r->peer, &m, request.request_id));
    }
    return true;
}

static void send_event(struct run *r, const struct vxc_message *m)
{
    settle(r, peer_send(&r->peer, m, VXC_FRAME_EVENT, 0));
}

static void advance(struct run *r, uint64_t ms, bool answers_pings)
{
    for (uint64_t i = 0; i < ms; i++) {
        r->peer.now_ms++;
        if (vxc_core_due_ms(r->peer.core) <= r->peer.now_ms) {
            settle(r, vxc_core_tick(r->peer.core, r->peer.now_ms, NULL));
        }
        if (answers_pings) {
            (void)reply(r, "ping", "ok"); /* if there is one */
        }
    }
}

static void read_input(struct run *r)
{
    if (r->renewal.received_bytes != r->peer.sent_bytes) {
        r->renewal.received_bytes = r->peer.sent_bytes;
        r->renewal.received_ms = SERVER_CLOCK_OFFSET_MS + r->peer.now_ms;
    }
}

static void delay(struct run *r, uint64_t ms, bool paused)
{
    r->renewal.paused = paused;
    for (uint64_t i = 0; i < ms && vxc_core_state(r->peer.core) != VXC_CORE_DOWN; i += RENEWAL_MS) {
        advance(r, RENEWAL_MS, false);
        if (!paused) {
            read_input(r);
        }
        renew(r, paused ? 0 : SERVER_CLOCK_OFFSET_MS + r->peer.now_ms - r->renewal.received_ms);
    }
}

/* ---- the application ---- */

static bool open_scripted_session(struct run *r, uint32_t timeout_ms, uint32_t grace_ms)
{
    r->timeout_ms = timeout_ms;
    vxc_core_set_close_grace(r->peer.core, grace_ms);
    assert_int_equal(vxc_core_establish_session(r->peer.core, 0, vxc_slice(NULL, 0), 1, timeout_ms,
                                                vxc_slice(NULL, 0), &r->done, on_session_done),
                     0);
    peer_hello(&r->peer);
    settle(r, 0);
    return reply(r, "session_open", "ok");
}

static bool submit(struct run *r, const char *label, const char *what, const char *argument)
{
    const uint64_t deadline_ms =
        r->peer.now_ms + (number(argument) != 0 ? number(argument) : 600000);
    struct vxc_request request = vxc_request(VXC_CALL_MAP_PUT);
    struct call *call = &r->calls[r->call_count++];

    assert_true(r->call_count < CALLS_MAX);
    (void)snprintf(call->label, sizeof call->label, "%s", label);
    call->sequence = vxc_core_next_sequence(r->peer.core);
    request.name = request.key = request.value = vxc_text(label);
    if (is(what, "close")) {
        return vxc_core_close_session(r->peer.core, r->peer.now_ms, deadline_ms, &call->outcome,
                                      on_outcome) == 0;
    }
    if (is(what, "get") || is(what, "stale-get")) {
        request.operation = VXC_CALL_MAP_GET;
        request.flags = is(what, "get") ? 0 : VXC_REQUEST_STALE;
    } else if (is(what, "members")) {
        request.operation = VXC_CALL_MEMBER_LIST;
    } else if (is(what, "acquire")) {
        request.operation = VXC_CALL_LOCK_ACQUIRE;
        request.number = -1;
    } else if (is(what, "release")) {
        request.operation = VXC_CALL_LOCK_RELEASE;
        request.name = vxc_text(argument);
        request.id = call_of(r, argument)->outcome.token;
    } else if (is(what, "large-put")) {
        request.value = vxc_bytes(zeros, sizeof zeros);
    } else if (!is(what, "put")) {
        return false;
    }
    return vxc_core_submit(r->peer.core, &request, r->peer.now_ms, deadline_ms, &call->outcome,
                           on_outcome, NULL) == 0;
}

static void on_load_reply(void *data, const struct vxc_reply *reply)
{
    struct tally *tally = data;

    tally->ok += reply->code == 0;
    tally->busy += reply->code == VXC_EBUSY;
    tally->unknown += reply->code != 0 && reply->code != VXC_EBUSY;
}

static void burst(struct run *r, unsigned count, bool reads)
{
    struct vxc_request request = vxc_request(reads ? VXC_CALL_MAP_GET : VXC_CALL_MAP_PUT);

    request.name = vxc_text("load");
    request.key = vxc_text("");
    request.value = vxc_bytes(zeros, LOAD_VALUE_SIZE);
    for (unsigned i = 0; i < count; i++) {
        assert_int_equal(vxc_core_submit(r->peer.core, &request, r->peer.now_ms,
                                         r->peer.now_ms + LOAD_TIMEOUT_MS, &r->tally, on_load_reply,
                                         NULL),
                         0);
    }
    settle(r, 0);
}

static void load(struct run *r, uint64_t ms, uint64_t calls_per_s, uint64_t responses_per_s)
{
    for (uint64_t i = 0; i < ms; i++) {
        burst(r, (unsigned)((i + 1) * calls_per_s / 1000 - i * calls_per_s / 1000), false);
        advance(r, 1, true);
        if ((i + 1) * responses_per_s / 1000 > i * responses_per_s / 1000) {
            (void)reply(r, "map_put", "ok"); /* if there is one */
        }
    }
}

/* Commits all outstanding puts at once, again and again. */
static void commit_batches(struct run *r, uint64_t ms, uint64_t commit_ms, uint64_t puts_per_s)
{
    const uint64_t end_ms = r->peer.now_ms + ms;

    while (r->peer.now_ms < end_ms) {
        advance(r, 1, true);
        const size_t count = r->request_count;

        advance(r, commit_ms + count * 1000 / puts_per_s, true);
        for (size_t i = 0; i < count; i++) {
            (void)reply(r, "map_put", "ok");
        }
    }
    advance(r, 1, true);
}

/* `range` is N or MIN..MAX. */
static bool is_in_range(size_t count, const char *range)
{
    const char *dots = strstr(range, "..");

    return count >= number(range) && count <= number(dots != NULL ? dots + 2 : range);
}

static bool has_outstanding(const struct run *r, const char *labels)
{
    char actual[CALLS_MAX * sizeof r->calls[0].label] = "";

    for (size_t i = 0, at = 0; i < r->request_count && at < sizeof actual; i++) {
        if (r->requests[i].label[0] != '\0') {
            at += (size_t)snprintf(actual + at, sizeof actual - at, "%s%s", at == 0 ? "" : ",",
                                   r->requests[i].label);
        }
    }
    return is(labels, actual[0] == '\0' ? "none" : actual);
}

static bool has_result(const struct outcome *o, const char *result)
{
    if (is(result, "pending") || o->count != 1) {
        return is(result, "pending") && o->count == 0;
    }
    if (is(result, "unknown")) {
        return o->code == VXC_EUNKNOWN || o->code == VXC_ETIMEOUT;
    }
    return is(result, "failed") ? o->code != 0
                                : o->code == (is(result, "ok") ? 0 : code_of(result));
}

static bool holds(struct run *r, const char *what, const char *subject, const char *value)
{
    const struct peer *p = &r->peer;

    if (is(what, "result")) {
        return has_result(&call_of(r, subject)->outcome, value);
    }
    if (is(what, "held")) {
        return is(value, vxc_core_holds_lock(p->core, vxc_slice_of_string(subject), p->now_ms)
                             ? "yes"
                             : "no");
    }
    if (is(what, "lost")) {
        return is(value, strstr(p->lost_names, subject) != NULL ? "yes" : "no");
    }
    if (is(what, "connection")) {
        return is(subject, vxc_core_state(p->core) == VXC_CORE_DOWN ? "down" : "up");
    }
    if (is(what, "floor")) {
        const size_t i = find_request(r, subject);

        return i < r->request_count && r->requests[i].frame.floor == number(value);
    }
    if (is(what, "outstanding")) {
        return has_outstanding(r, subject);
    }
    if (is(what, "requests")) {
        return is_in_range(r->request_count, subject);
    }
    if (is(what, "load")) {
        return is_in_range(is(subject, "ok")     ? r->tally.ok
                           : is(subject, "busy") ? r->tally.busy
                                                 : r->tally.unknown,
                           value);
    }
    if (is(what, "parked")) {
        return r->parked == number(subject);
    }
    if (is(what, "doubts")) {
        return peer_notices(p, VXC_NOTICE_SESSION_DOUBTFUL) == number(subject);
    }
    return is(what, find_request(r, subject) < r->request_count ? "sent" : "unsent");
}

/* ---- scripts ---- */

static bool step(struct run *r, const char *const *w)
{
    if (is(w[0], "session")) {
        return open_scripted_session(r, number(w[1]), number(w[2]));
    }
    if (is(w[0], "call")) {
        return submit(r, w[1], w[2], w[3]);
    }
    if (is(w[0], "reply")) {
        return reply(r, w[1], w[2]);
    }
    if (is(w[0], "expect")) {
        return holds(r, w[1], w[2], w[3]);
    }
    if (is(w[0], "wait") || is(w[0], "idle")) {
        advance(r, number(w[1]), is(w[0], "idle"));
    } else if (is(w[0], "burst")) {
        burst(r, number(w[1]), is(w[2], "gets"));
    } else if (is(w[0], "load")) {
        load(r, number(w[1]), number(w[2]), number(w[3]));
    } else if (is(w[0], "batches")) {
        commit_batches(r, number(w[1]), number(w[2]), number(w[3]));
    } else if (is(w[0], "alone")) {
        vxc_core_set_has_other_servers(r->peer.core, false);
    } else if (is(w[0], "count")) {
        r->tally = (struct tally){0};
    } else if (is(w[0], "pause")) {
        r->peer.now_ms += number(w[1]);
    } else if (is(w[0], "delay")) {
        delay(r, number(w[1]), is(w[2], "paused"));
    } else if (is(w[0], "read")) {
        read_input(r);
    } else if (is(w[0], "renew")) {
        renew(r, number(w[1]));
    } else if (is(w[0], "grant")) {
        send_event(r, &(struct vxc_message){
                          .kind = VXC_KIND_EVENT_LOCK,
                          .event_lock = {.type = 40,
                                         .token = ++r->token,
                                         .acquire_sequence = call_of(r, w[1])->sequence}});
    } else if (is(w[0], "expire")) {
        send_event(r, &(struct vxc_message){.kind = VXC_KIND_EVENT_SESSION,
                                            .event_session = {.type = VXC_NOTICE_SESSION_EXPIRED,
                                                              .session = SESSION}});
    } else if (is(w[0], "closing")) {
        send_event(r, &(struct vxc_message){.kind = VXC_KIND_EVENT_CLOSING});
    } else if (is(w[0], "close")) {
        settle(r, VXC_ECLOSED);
    } else if (is(w[0], "close-parked") && r->parked > 0) {
        r->parked--;
        vxc_core_on_closed(r->peer.core, r->peer.now_ms);
    } else if (is(w[0], "connect")) {
        peer_hello(&r->peer);
    } else {
        return is(w[0], "") || is(w[0], "java:");
    }
    return true;
}

struct line {
    unsigned number;
    char text[256];
    const char *words[WORDS_MAX]; /* missing ones are empty */
};

static bool read_line(FILE *file, struct line *line)
{
    char *rest = NULL;

    if (fgets(line->text, sizeof line->text, file) == NULL) {
        return false;
    }
    line->number++;
    line->text[strcspn(line->text, "#")] = '\0';
    for (size_t i = 0; i < WORDS_MAX; i++) {
        const char *word = strtok_r(i == 0 ? line->text : NULL, " \n", &rest);

        line->words[i] = word != NULL ? word : "";
    }
    return true;
}

static void run_scenario(void **state)
{
    const struct scenario *s = *state;
    FILE *file = fopen(s->path, "re");
    struct line line = {0};
    struct run run = {0};

    assert_non_null(file);
    peer_init(&run.peer);
    vxc_core_set_has_other_servers(run.peer.core, true);
    while (line.number < s->line) {
        assert_true(read_line(file, &line));
    }
    while (read_line(file, &line) && !is(line.words[0], "scenario")) {
        if (!step(&run, line.words + is(line.words[0], "c:"))) {
            fail_msg("%s:%u: this step failed", s->path, line.number);
        }
        settle(&run, 0);
    }
    peer_deinit(&run.peer);
    assert_int_equal(fclose(file), 0);
}

int main(void)
{
    static struct scenario scenarios[SCENARIOS_MAX];
    static struct CMUnitTest tests[SCENARIOS_MAX];
    size_t count = 0;
    glob_t files;
    int failed;

    assert_int_equal(glob(VXC_TESTS_SCENARIOS "/*.txt", 0, NULL, &files), 0);
    for (size_t i = 0; i < files.gl_pathc; i++) {
        FILE *file = fopen(files.gl_pathv[i], "re");
        struct line line = {0};

        assert_non_null(file);
        while (read_line(file, &line)) {
            if (is(line.words[0], "scenario")) {
                struct scenario *s = &scenarios[count];

                assert_true(count < SCENARIOS_MAX);
                *s = (struct scenario){.path = files.gl_pathv[i], .line = line.number};
                (void)snprintf(s->name, sizeof s->name, "%s", line.words[1]);
                tests[count++] = (struct CMUnitTest){
                    .name = s->name, .test_func = run_scenario, .initial_state = s};
            }
        }
        assert_int_equal(fclose(file), 0);
    }
    failed = _cmocka_run_group_tests("scenarios", tests, count, NULL, NULL);
    globfree(&files);
    return failed;
}
