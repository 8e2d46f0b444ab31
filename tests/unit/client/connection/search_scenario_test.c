/* Runs the scripts in tests/scenarios/search, which also drive the Java client. */
#include "unit/client/network.h"

#include <glob.h>
#include <inttypes.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "lib/environment.h"

enum { SCENARIOS_MAX = 128, WORDS_MAX = 8, RESTORE_MS = 100 };
enum { SLACK_MS = 8 }; /* each turn of the client or a node takes 1 ms */

struct scenario {
    char name[96];
    const char *path;
    unsigned line;
};

struct run {
    struct network *network;
    size_t cursor;     /* the first event that an expectation can match */
    uint64_t since_ms; /* of the last matched event or other step */
    char problem[96];
};

struct range {
    uint64_t min, max;
};

static uint64_t seed;

/* ---- words ---- */

static bool is(const char *word, const char *text)
{
    return strcmp(word, text) == 0;
}

/* The position of the word in a list that ends with NULL. */
static unsigned choice(const char *word, const char *const *choices)
{
    unsigned i = 0;

    while (choices[i] != NULL && !is(word, choices[i])) {
        i++;
    }
    if (choices[i] == NULL) {
        fail_msg("unknown word \"%s\"", word);
    }
    return i;
}

static unsigned number(const char *word)
{
    return (unsigned)strtoul(word, NULL, 10); /* "none" is 0 */
}

static struct range range_of(const char *word)
{
    const char *dots = strstr(word, "..");

    return (struct range){number(word), number(dots != NULL ? dots + 2 : word)};
}

/* A bit for each node in a list such as "1,3". */
static unsigned nodes_of(const char *word)
{
    unsigned nodes = 0;

    for (unsigned n = 1; n <= NODES_MAX; n++) {
        nodes |= strchr(word, (int)('0' + n)) != NULL ? 1u << n : 0;
    }
    return nodes;
}

static enum event_kind kind_of(const char *word)
{
    static const char *const kinds[] = {"connect", "hello", "report", "members",
                                        "ready",   "down",  NULL};

    return (enum event_kind)choice(word, kinds);
}

/* ---- expectations ---- */

static void skip_events(struct run *r)
{
    r->cursor = r->network->event_count;
    r->since_ms = r->network->now_ms;
}

static bool expect_event(struct run *r, enum event_kind kind, unsigned nodes, struct range ms,
                         bool skips_other_nodes)
{
    const struct network *network = r->network;

    while (r->cursor < network->event_count || network->now_ms <= r->since_ms + ms.max + SLACK_MS) {
        if (r->cursor == network->event_count) {
            network_pass(1);
            continue;
        }
        const struct event *event = &network->events[r->cursor++];
        const bool is_wanted = (nodes >> event->node & 1) != 0;
        const uint64_t took_ms = event->at_ms - r->since_ms;

        if (event->kind == kind && (is_wanted || !skips_other_nodes)) {
            (void)snprintf(r->problem, sizeof r->problem, "node %u after %" PRIu64 " ms",
                           event->node, took_ms);
            r->since_ms = event->at_ms;
            return is_wanted && took_ms + SLACK_MS >= ms.min && took_ms <= ms.max + SLACK_MS;
        }
    }
    (void)snprintf(r->problem, sizeof r->problem, "no such event in time");
    return false;
}

static bool expect_count(struct run *r, enum event_kind kind, unsigned nodes, struct range wanted,
                         uint64_t ms)
{
    uint64_t count = 0;

    network_pass(ms);
    for (size_t i = r->cursor; i < r->network->event_count; i++) {
        const struct event *event = &r->network->events[i];

        count += event->kind == kind && (nodes >> event->node & 1) != 0;
    }
    skip_events(r);
    (void)snprintf(r->problem, sizeof r->problem, "%" PRIu64 " events", count);
    return count >= wanted.min && count <= wanted.max;
}

static bool expect(struct run *r, const char *const *w)
{
    if (is(w[0], "next") || is(w[0], "later")) {
        return expect_event(r, kind_of(w[1]), nodes_of(w[2]), range_of(w[3]), is(w[0], "later"));
    }
    return is(w[0], "count") && is(w[4], "in") &&
           expect_count(r, kind_of(w[1]), nodes_of(w[2]), range_of(w[3]), number(w[5]));
}

/* ---- steps ---- */

static void add_members(struct network *network, unsigned count, const char *site)
{
    assert_true(network->node_count + count <= NODES_MAX);
    while (count-- > 0) {
        const unsigned n = ++network->node_count;

        network->nodes[n] =
            (struct node){.backend = n, .is_member = true, .cluster = 1, .epoch = 1};
        (void)snprintf(network->nodes[n].site, sizeof network->nodes[n].site, "%s", site);
    }
}

static bool change_node(struct network *network, unsigned n, const char *const *w)
{
    static const char *const states[] = {"up", "refusing", "dropping", "hung", "mute", NULL};
    struct node *node = &network->nodes[n];

    if (is(w[0], "node")) {
        node->state = (enum node_state)choice(w[2], states);
    } else if (is(w[0], "name")) {
        node->name = is(w[2], "silent")    ? NAME_SILENT
                     : is(w[2], "unknown") ? NAME_UNKNOWN
                                           : NAME_KNOWN;
        node->addresses = nodes_of(w[2]);
    } else if (is(w[0], "forward")) {
        node->backend = number(w[2]);
    } else if (is(w[0], "member")) {
        node->is_member = is(w[2], "yes");
    } else if (is(w[0], "partition")) {
        node->is_partitioned = true;
    } else if (is(w[0], "cluster")) {
        node->cluster = (uint8_t)number(w[2]);
    } else if (is(w[0], "epoch")) {
        node->epoch = number(w[2]);
    } else if (is(w[0], "announce")) {
        network_announce_members(n);
    } else if (is(w[0], "close")) {
        network_close_connections(n);
    } else if (is(w[0], "restore")) {
        for (unsigned i = 0; i < number(w[2]); i++) {
            node->cluster++;
            network_close_connections(n);
            network_pass(RESTORE_MS);
        }
    } else {
        return false;
    }
    return true;
}

static bool change_nodes(struct network *network, const char *const *w)
{
    const unsigned nodes = nodes_of(w[1]);

    for (unsigned n = 1; n <= NODES_MAX; n++) {
        if ((nodes >> n & 1) != 0 && (n > network->node_count || !change_node(network, n, w))) {
            return false;
        }
    }
    return nodes != 0;
}

static bool step(struct run *r, const char *const *w)
{
    r->problem[0] = '\0';
    if (is(w[0], "") || is(w[0], "java:")) {
        return true;
    }
    if (is(w[0], "expect")) {
        return expect(r, w + 1);
    }
    if (is(w[0], "members")) {
        add_members(r->network, number(w[1]), w[2]);
    } else if (is(w[0], "tls")) {
        r->network->uses_tls = true;
    } else if (is(w[0], "client")) {
        network_start_client(w[1], is(w[2], "session"));
        if (is(w[2], "staleness")) {
            network_limit_staleness();
        }
    } else if (is(w[0], "write")) {
        network_submit_write();
    } else if (is(w[0], "read")) {
        network_submit_stale_read();
    } else if (is(w[0], "elect")) {
        r->network->term++;
        r->network->primary = number(w[1]);
    } else if (is(w[0], "wait")) {
        network_pass(number(w[1]));
    } else if (!change_nodes(r->network, w)) {
        return false;
    }
    skip_events(r);
    return true;
}

/* ---- scripts ---- */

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
    struct run run = {.network = network_create(seed)};
    FILE *file = fopen(s->path, "re");
    struct line line = {0};

    assert_non_null(file);
    while (line.number < s->line) {
        assert_true(read_line(file, &line));
    }
    while (read_line(file, &line) && !is(line.words[0], "scenario")) {
        if (!step(&run, line.words + is(line.words[0], "c:"))) {
            fail_msg("%s:%u: this step failed: %s", s->path, line.number, run.problem);
        }
    }
    assert_int_equal(fclose(file), 0);
}

static int teardown(void **state)
{
    (void)state;
    network_free();
    return 0;
}

int main(void)
{
    static struct scenario scenarios[SCENARIOS_MAX];
    static struct CMUnitTest tests[SCENARIOS_MAX];
    size_t count = 0;
    glob_t files;
    int failed;

    seed = test_seed(1);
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
                tests[count++] = (struct CMUnitTest){.name = s->name,
                                                     .test_func = run_scenario,
                                                     .teardown_func = teardown,
                                                     .initial_state = s};
            }
        }
        assert_int_equal(fclose(file), 0);
    }
    failed = _cmocka_run_group_tests("search scenarios", tests, count, NULL, NULL);
    globfree(&files);
    return failed;
}
