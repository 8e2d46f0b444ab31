#include "async_output.h"

#include "base/limits.h"
#include "base/system/clock.h"
#include "base/system/thread.h"

#include <errno.h>
#include <poll.h>
#include <pthread.h>
#include <stdatomic.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

enum {
    LINGER_MS = 200,       /* idle time before the thread exits */
    EXIT_TIMEOUT_MS = 1000 /* wait at exit for a stalled reader */
};

/* Bytes of the ring up to which each kind of line may fill it. */
enum fill_limit {
    FILL_ORDINARY = VXC_ASYNC_OUTPUT_QUEUE_SIZE,
    FILL_AUDIT = FILL_ORDINARY + VXC_ASYNC_OUTPUT_AUDIT_SIZE,
    FILL_OPERATOR = FILL_AUDIT + VXC_ASYNC_OUTPUT_OPERATOR_SIZE,
    FILL_FATAL = FILL_OPERATOR + VXC_ASYNC_OUTPUT_SIZE_MAX,
    RING_SIZE = FILL_FATAL
};

/* Replaces the newline of an audit line in the ring. No line contains this byte. */
enum { AUDIT_END = '\0' };

struct line_counts {
    uint64_t lines;
    uint64_t audit_lines; /* included in `lines` */
};

struct stream {
    const int descriptor;
    pthread_mutex_t lock;
    pthread_cond_t has_work;     /* signaled on new output or a stop request */
    pthread_cond_t has_progress; /* signaled after a write and when the thread exits */
    /* protected by the lock: */
    char *const ring; /* RING_SIZE bytes */
    size_t head, used;
    uint64_t consumed_bytes;    /* total bytes written or discarded */
    struct line_counts dropped; /* dropped lines not yet reported */
    vxc_async_output_dropped_cb on_dropped;
    /* ordinary lines are dropped until the queue is empty, so that the log has one gap instead of
     * many */
    bool full;
    bool failed;  /* the last write failed */
    bool writing; /* a batch taken from the ring is being written */
    bool running;
    bool joinable; /* a thread is running or has yet to be joined */
    pthread_t thread;
    bool stopping; /* the thread must exit without lingering */
};

/* outside `streams`, whose initializer would make them take space in the executable */
static char rings[2][RING_SIZE];

#define STREAM(number)                                                                             \
    {.descriptor = (number),                                                                       \
     .ring = rings[(number) == STDERR_FILENO],                                                     \
     .lock = PTHREAD_MUTEX_INITIALIZER,                                                            \
     .has_work = PTHREAD_COND_INITIALIZER,                                                         \
     .has_progress = PTHREAD_COND_INITIALIZER}

/* Process-wide, like stdout and stderr themselves. */
static struct stream streams[] = {STREAM(STDOUT_FILENO), STREAM(STDERR_FILENO)};

static struct stream *stream_of(int descriptor)
{
    return &streams[descriptor == STDERR_FILENO];
}

/* ---- the ring, under the lock ---- */

static void ring_push(struct stream *s, const char *bytes, size_t size)
{
    const size_t tail = (s->head + s->used) % RING_SIZE;
    const size_t first = size < RING_SIZE - tail ? size : RING_SIZE - tail;

    memcpy(s->ring + tail, bytes, first);
    memcpy(s->ring, bytes + first, size - first);
    s->used += size;
}

/* Takes as many whole lines as one atomic write can carry, so that other programs' output cannot
 * interleave. */
static size_t ring_pop_lines(struct stream *s, char batch[VXC_ASYNC_OUTPUT_SIZE_MAX])
{
    size_t size = s->used < VXC_ASYNC_OUTPUT_SIZE_MAX ? s->used : VXC_ASYNC_OUTPUT_SIZE_MAX;
    const size_t first = size < RING_SIZE - s->head ? size : RING_SIZE - s->head;

    memcpy(batch, s->ring + s->head, first);
    memcpy(batch + first, s->ring, size - first);
    while (size > 0 && batch[size - 1] != '\n' && batch[size - 1] != AUDIT_END) {
        size--;
    }
    s->used -= size;
    /* an empty ring restarts at 0, so that light use touches only its first pages */
    s->head = s->used == 0 ? 0 : (s->head + size) % RING_SIZE;
    return size;
}

/* Counts the lines of a batch, and gives audit lines their newlines back. */
static struct line_counts restore_newlines(char *bytes, size_t size)
{
    struct line_counts count = {0};

    for (size_t i = 0; i < size; i++) {
        if (bytes[i] == AUDIT_END) {
            bytes[i] = '\n';
            count.audit_lines++;
        }
        count.lines += bytes[i] == '\n';
    }
    return count;
}

/* ---- the thread ---- */

/* Blocks on a slow reader. Returns false on a write error. */
static bool write_all(int descriptor, const char *bytes, size_t size)
{
    while (size > 0) {
        const ssize_t written = write(descriptor, bytes, size);

        if (written > 0) {
            bytes += written;
            size -= (size_t)written;
        } else if (written < 0 && errno == EAGAIN) { /* another process set O_NONBLOCK */
            struct pollfd poller = {.fd = descriptor, .events = POLLOUT};
            (void)poll(&poller, 1, -1);
        } else if (written == 0 || errno != EINTR) {
            return false;
        }
    }
    return true;
}

/* Returns false on timeout. */
static bool wait_for(pthread_cond_t *condition, pthread_mutex_t *lock, unsigned wait_ms)
{
    return vxc_thread_wait(condition, lock, vxc_clock_now_ms() + wait_ms);
}

/* Called with the lock, which is released during the write. */
static void write_batch(struct stream *s, const char *batch, size_t size, struct line_counts count)
{
    bool written;

    s->writing = true;
    (void)pthread_mutex_unlock(&s->lock);
    written = write_all(s->descriptor, batch, size);
    (void)pthread_mutex_lock(&s->lock);
    s->writing = false;
    s->failed = !written;
    if (!written) {
        s->dropped.lines += count.lines;
        s->dropped.audit_lines += count.audit_lines;
    }
    s->consumed_bytes += size;
    (void)pthread_cond_broadcast(&s->has_progress);
}

/* Writes the count of dropped lines where they are missing from the output: after the lines queued
 * before them or, after a write error, before the next line. */
static void report_dropped(struct stream *s, char batch[VXC_ASYNC_OUTPUT_SIZE_MAX])
{
    const struct line_counts count = s->dropped;

    s->dropped = (struct line_counts){0};
    s->full = false;
    if (s->on_dropped != NULL) {
        write_batch(s, batch,
                    s->on_dropped(batch, VXC_ASYNC_OUTPUT_SIZE_MAX, count.lines, count.audit_lines),
                    count);
    }
}

static void *run_writer(void *data)
{
    struct stream *s = data;
    char batch[VXC_ASYNC_OUTPUT_SIZE_MAX];

    (void)pthread_setname_np(pthread_self(), "vxc-say");
    (void)pthread_mutex_lock(&s->lock);
    for (;;) {
        if (s->dropped.lines > 0 && (s->failed ? s->used > 0 : s->used == 0)) {
            report_dropped(s, batch);
        }
        if (s->used > 0) {
            const size_t size = ring_pop_lines(s, batch);
            write_batch(s, batch, size, restore_newlines(batch, size));
        } else if (s->failed || s->dropped.lines == 0) {
            s->full = false;
            if (s->stopping || (!wait_for(&s->has_work, &s->lock, LINGER_MS) && s->used == 0)) {
                break;
            }
        }
    }
    s->running = false;
    (void)pthread_cond_broadcast(&s->has_progress);
    (void)pthread_mutex_unlock(&s->lock);
    return NULL;
}

/* Called with the lock. If no thread can start, the next line retries. */
static void wake_or_start_writer(struct stream *s)
{
    if (!s->running) {
        if (s->joinable) {
            (void)pthread_join(s->thread, NULL); /* already exiting */
        }
        s->joinable = s->running = vxc_thread_create(&s->thread, run_writer, s) == 0;
    }
    (void)pthread_cond_signal(&s->has_work);
}

/* ---- fork: the child inherits the queue, but not the thread ---- */

static void before_fork(void)
{
    (void)pthread_mutex_lock(&streams[0].lock);
    (void)pthread_mutex_lock(&streams[1].lock);
}

static void after_fork(void)
{
    (void)pthread_mutex_unlock(&streams[1].lock);
    (void)pthread_mutex_unlock(&streams[0].lock);
}

static void after_fork_in_child(void)
{
    for (size_t i = 0; i < sizeof streams / sizeof streams[0]; i++) {
        struct stream *s = &streams[i];

        s->head = s->used = 0; /* the parent writes the queued lines */
        s->dropped = (struct line_counts){0};
        s->full = s->failed = s->writing = s->running = s->joinable = false;
        (void)pthread_cond_init(&s->has_work, NULL); /* the child has no waiters */
        (void)pthread_cond_init(&s->has_progress, NULL);
    }
    after_fork();
}

static void register_fork_handlers(void)
{
    /* on failure, children print nothing */
    (void)pthread_atfork(before_fork, after_fork, after_fork_in_child);
}

/* ---- interface ---- */

static void enqueue(struct stream *s, const char *lines, size_t size, enum fill_limit fill,
                    vxc_async_output_dropped_cb on_dropped)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    const bool is_audit = fill == FILL_AUDIT || fill == FILL_OPERATOR;

    (void)pthread_once(&once, register_fork_handlers);
    (void)pthread_mutex_lock(&s->lock);
    s->on_dropped = on_dropped != NULL ? on_dropped : s->on_dropped;
    if (size > VXC_ASYNC_OUTPUT_SIZE_MAX || s->used + size > (size_t)fill ||
        (s->full && fill == FILL_ORDINARY)) {
        s->full = true;
        for (size_t i = 0; i < size; i++) {
            s->dropped.lines += lines[i] == '\n';
        }
        s->dropped.audit_lines += is_audit;
    } else if (is_audit) {
        ring_push(s, lines, size - 1);
        ring_push(s, &(char){AUDIT_END}, 1);
    } else {
        ring_push(s, lines, size);
    }
    wake_or_start_writer(s);
    (void)pthread_mutex_unlock(&s->lock);
}

void vxc_async_output_write(int stream, const char *lines, size_t size,
                            vxc_async_output_dropped_cb on_dropped)
{
    enqueue(stream_of(stream), lines, size, FILL_ORDINARY, on_dropped);
}

void vxc_async_output_write_audit(const char *line, size_t size, bool is_operator,
                                  vxc_async_output_dropped_cb on_dropped)
{
    enqueue(stream_of(STDERR_FILENO), line, size, is_operator ? FILL_OPERATOR : FILL_AUDIT,
            on_dropped);
}

bool vxc_async_output_flush(int stream, unsigned timeout_ms)
{
    struct stream *s = stream_of(stream);
    bool is_progressing = true;
    bool done;

    (void)pthread_mutex_lock(&s->lock);
    if (s->used > 0) {
        wake_or_start_writer(s); /* an earlier thread creation may have failed */
    }
    while (is_progressing && s->running &&
           (s->used > 0 || s->writing || (s->dropped.lines > 0 && !s->failed))) {
        const uint64_t consumed_bytes = s->consumed_bytes;

        is_progressing =
            wait_for(&s->has_progress, &s->lock, timeout_ms) || s->consumed_bytes != consumed_bytes;
    }
    done = s->used == 0 && !s->writing;
    (void)pthread_mutex_unlock(&s->lock);
    return done;
}

/* Flushes the queue and stops the thread, unless it is blocked on a stalled reader. */
static void stop_stream(struct stream *s)
{
    (void)vxc_async_output_flush(s->descriptor, EXIT_TIMEOUT_MS);
    (void)pthread_mutex_lock(&s->lock);
    s->stopping = true;
    (void)pthread_cond_signal(&s->has_work);
    while (s->running && !s->writing && wait_for(&s->has_progress, &s->lock, EXIT_TIMEOUT_MS)) {
        /* the thread exits promptly */
    }
    if (s->joinable && !s->running) {
        (void)pthread_join(s->thread, NULL); /* already exiting */
        s->joinable = false;
    }
    s->stopping = false;
    (void)pthread_mutex_unlock(&s->lock);
}

static _Atomic(vxc_async_output_format_cb) fatal_formatter;

void vxc_async_output_set_fatal_format(vxc_async_output_format_cb formatter)
{
    atomic_store(&fatal_formatter, formatter);
}

static void enqueue_fatal(struct stream *s, const char *lines, size_t size)
{
    const vxc_async_output_format_cb formatter = atomic_load(&fatal_formatter);
    const char *end;

    if (formatter == NULL) {
        enqueue(s, lines, size, FILL_FATAL, NULL);
        return;
    }
    for (; (end = memchr(lines, '\n', size)) != NULL; lines = end + 1) {
        char line[VXC_ASYNC_OUTPUT_SIZE_MAX];
        const size_t line_size = (size_t)(end - lines);

        enqueue(s, line, formatter(line, sizeof line, lines, line_size), FILL_FATAL, NULL);
        size -= line_size + 1;
    }
}

void vxc_async_output_write_fatal(const char *lines, size_t size)
{
    struct stream *s = stream_of(STDERR_FILENO);
    bool running;

    enqueue_fatal(s, lines, size);
    (void)pthread_mutex_lock(&s->lock);
    running = s->running;
    (void)pthread_mutex_unlock(&s->lock);
    if (!running) { /* no thread could start: write only if that does not block */
        struct pollfd poller = {.fd = STDERR_FILENO, .events = POLLOUT};
        if (poll(&poller, 1, 0) == 1 && (poller.revents & POLLOUT) != 0) {
            (void)!write(STDERR_FILENO, lines, size); /* best effort */
        }
        return;
    }
    stop_stream(s);
}

/* At the end of the process, and before the library is unloaded. */
__attribute__((destructor)) static void flush_at_exit(void)
{
    for (size_t i = 0; i < sizeof streams / sizeof streams[0]; i++) {
        stop_stream(&streams[i]);
    }
}

/* Size of the control character at `s`, or 0: U+0000 to U+001F, U+007F to U+009F, and the line
 * separators and bidi controls U+2028 to U+202E and U+2066 to U+2069. */
static size_t control_character_size(const unsigned char *s)
{
    if (s[0] < 0x20 || s[0] == 0x7f) {
        return 1;
    }
    if (s[0] == 0xc2 && s[1] >= 0x80 && s[1] <= 0x9f) {
        return 2;
    }
    if (s[0] == 0xe2 && ((s[1] == 0x80 && s[2] >= 0xa8 && s[2] <= 0xae) ||
                         (s[1] == 0x81 && s[2] >= 0xa6 && s[2] <= 0xa9))) {
        return 3;
    }
    return 0;
}

void vxc_async_output_sanitize(char *text)
{
    while (*text != '\0') {
        const size_t size = control_character_size((const unsigned char *)text);

        memset(text, '?', size);
        text += size > 0 ? size : 1;
    }
}
