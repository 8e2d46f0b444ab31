/* The lease and grace rules of docs/reference/leases.md, for one client that holds a lock.
 *
 * Time is discrete, and the clocks do not drift: the simulator covers that. By default, any step
 * can be delayed indefinitely, which includes pauses and partitions; connections are reset or time
 * out, and the primary is deposed. With SHORT_OUTAGE, every step is immediate, except during one
 * disk stall or packet loss of less than half the timeout. With BACKLOG in addition, the outage
 * instead delays responses for any time, but not unrequested renewals. variants.txt lists the other
 * macros. */

#define TIMEOUT      8
#define TIMEOUT_SAFE 7 /* the client's share of it */
#define GRACE        2
#define GRACE_SAFE   1
#define PING         (TIMEOUT / 8)
#define SILENCE      (TIMEOUT / 4)
#define OUTAGE_MAX   (TIMEOUT / 2 - 1)
#define BACKOFF_MAX  2
#define CONNECTIONS  3 /* each is used once, in order */
#define NONE         255

mtype = { CURRENT, PARKED, CLOSED, IDLE, HELLO, HELLO_REPLY, REQUEST, RECEIVED, RESPONSE, ASKED,
          CONFIRMED };

/* Connections. Each carries a hello, a resume, and then pings. A follower's reply to a hello changes
 * no state, so a connection that is kept during an election is one whose hello is answered later. */
mtype socket[CONNECTIONS]; /* the client's end */
mtype message[CONNECTIONS] = IDLE;
bool is_open[CONNECTIONS];    /* the server's end */
bool is_resumed[CONNECTIONS];
byte serial[CONNECTIONS];     /* the order of the first hellos that a primary answered */
byte used = 1, next_serial = 1;
byte first_of_term;           /* connections with a lower serial lead to a deposed primary */

/* The client. Timers count down. */
byte client_lease = TIMEOUT_SAFE, client_grace = NONE, backoff;
byte request_age;
byte silence; /* since a request was sent or a renewal arrived; only with BACKLOG */

/* An unrequested renewal on the latest connection. The client can only overestimate its age, so the
 * true age is the worst case for exclusion. */
mtype renewal = IDLE;
byte renewal_age;

/* The current primary. */
byte server_lease = TIMEOUT, server_grace = NONE;
byte bound; /* the session's latest connection */
bool expired;

byte stall, loss;
bool backlog, had_outage;

#define latest        (used - 1)
#define is_deposed(c) (serial[c] < first_of_term)
#define believes      (client_lease > 0 && client_grace > 0)
#define is_silent     ((BACKLOG -> silence : request_age) >= SILENCE)

inline count_down(timer) {
    timer = (timer == 0 || timer == NONE -> timer : timer - 1)
}

inline forget_renewal() {
    renewal = IDLE;
    renewal_age = 0
}

inline client_closes(c) {
    socket[c] = CLOSED;
    client_grace = (client_grace == NONE -> GRACE_SAFE : client_grace)
}

inline server_closes(c, by_peer) {
    is_open[c] = false;
    message[c] = (message[c] == RESPONSE -> RESPONSE : IDLE);
    server_grace = (by_peer && c == bound && !is_deposed(c) -> GRACE : server_grace)
}

inline renew_on_client(c, age) {
    client_lease = (TIMEOUT_SAFE - age > client_lease -> TIMEOUT_SAFE - age : client_lease);
    client_grace = NONE;
    silence = 0;
    for (i : 0 .. c - 1) {
        socket[i] = CLOSED
    }
    i = 0
}

inline assign_serial(c) {
    serial[c] = next_serial;
    next_serial++
}

inline respond(c) {
    /* A second hello, with the credentials, is sent together with the resume. */
    if
    :: DATED_BY_ANY_HELLO && !is_resumed[c] && !is_deposed(c) -> assign_serial(c)
    :: else
    fi;
    if
    :: is_resumed[c] && (!is_deposed(c) || PONG_WITHOUT_QUORUM) -> message[c] = RESPONSE
    :: !is_resumed[c] && !is_deposed(c) && (serial[c] > serial[bound] || STALE_RESUME_ACCEPTED) ->
        is_resumed[c] = true;
        bound = c;
        server_lease = TIMEOUT;
        server_grace = NONE;
        message[c] = RESPONSE
    :: else -> server_closes(c, false)
    fi
}

proctype connection(byte c) provided (!expired)
{
    byte i;

end:
    do
    /* The client. */
    :: d_step { socket[c] == CURRENT && message[c] == IDLE && is_open[c] &&
                client_lease <= TIMEOUT_SAFE - PING ->
                message[c] = REQUEST; request_age = 0 }
    :: d_step { socket[c] == CURRENT && message[c] == RESPONSE && loss == 0 && !backlog ->
                message[c] = IDLE; renew_on_client(c, request_age); request_age = 0 }
    :: d_step { socket[c] == CURRENT && renewal == CONFIRMED && loss == 0 &&
                !(backlog && RENEWAL_WAITS_FOR_DATA) ->
                renewal_age = (RENEWAL_COUNTS_FROM_ARRIVAL -> 0 : renewal_age);
                renew_on_client(c, renewal_age); forget_renewal() }
    :: atomic { socket[c] == CURRENT && is_silent ->
                request_age = 0; silence = 0; forget_renewal();
                select (backoff : 0 .. BACKOFF_MAX);
                if
                :: SILENT_CONNECTION_CLOSED -> client_closes(c)
                :: else -> socket[c] = PARKED
                fi }
    :: d_step { (socket[c] == CURRENT || socket[c] == PARKED) && !is_open[c] && loss == 0 ->
                client_closes(c) }
    :: d_step { c == used && socket[latest] != CURRENT && backoff == 0 && loss == 0 ->
                used++; socket[c] = CURRENT; is_open[c] = true; forget_renewal();
                message[c] = HELLO; request_age = 0 }
    :: d_step { socket[c] == CURRENT && message[c] == HELLO_REPLY && loss == 0 ->
                message[c] = REQUEST; request_age = 0 }

    /* The server. */
    :: d_step { is_open[c] && message[c] == HELLO && loss == 0 ->
                assign_serial(c);
                message[c] = (RESUME_BEFORE_HELLO_REPLY -> REQUEST : HELLO_REPLY) }
    :: d_step { is_open[c] && message[c] == REQUEST && loss == 0 ->
                message[c] = RECEIVED;
                server_lease = (c == bound && !is_deposed(c) -> TIMEOUT : server_lease) }
    :: d_step { is_open[c] && message[c] == RECEIVED && stall == 0 -> respond(c) }
    :: d_step { is_open[c] && socket[c] == CLOSED && loss == 0 -> server_closes(c, true) }

    /* The server counts a delayed connection as contact, and then asks for a round. */
    :: d_step { RENEWALS && socket[c] == CURRENT && is_open[c] && is_resumed[c] &&
                renewal == IDLE && (!SHORT_OUTAGE || silence > 0) ->
                renewal = ASKED;
                server_lease = (is_deposed(c) -> server_lease : TIMEOUT) }
    :: d_step { socket[c] == CURRENT && is_open[c] && renewal == ASKED &&
                (!is_deposed(c) || RENEWAL_WITHOUT_QUORUM) ->
                renewal = CONFIRMED }

#if !SHORT_OUTAGE
    /* A keepalive timeout, and a reset. */
    :: d_step { is_open[c] -> server_closes(c, TIMEOUT_COUNTS_AS_CLOSE) }
    :: d_step { is_open[c] && socket[c] != CLOSED ->
                server_closes(c, true);
                if
                :: ONE_SIDED_CLOSE
                :: else -> client_closes(c)
                fi }
#endif
    od
}

inline tick() {
    count_down(client_lease);
    count_down(client_grace);
    count_down(backoff);
    count_down(server_lease);
    count_down(server_grace);
    count_down(stall);
    count_down(loss);
    renewal_age = renewal_age + (renewal != IDLE && renewal_age < TIMEOUT_SAFE);
    silence = silence + (BACKLOG && socket[latest] == CURRENT && message[latest] != IDLE);
    request_age = request_age +
        (socket[latest] == CURRENT && message[latest] != IDLE && request_age < TIMEOUT_SAFE)
}

init
{
    bool exclusion = true, no_needless_expiry = true;

    atomic {
        socket[0] = CURRENT;
        is_open[0] = true;
        is_resumed[0] = true;
        run connection(0);
        run connection(1);
        run connection(2)
    }
end:
    do
    /* Another client can get the lock as soon as the session has expired. A response that is still
     * in transit must not revive the belief either. */
    :: atomic { server_lease == 0 || server_grace == 0 ->
                expired = true;
                exclusion = !believes && !(socket[latest] == CURRENT &&
                    (message[latest] == RESPONSE && request_age < TIMEOUT_SAFE ||
                     renewal == CONFIRMED && renewal_age < TIMEOUT_SAFE));
                assert(exclusion);
                no_needless_expiry = !SHORT_OUTAGE;
                assert(no_needless_expiry);
                break }
#if SHORT_OUTAGE
    /* Promela's timeout: no other step is possible. */
    :: atomic { timeout ->
                tick();
                no_needless_expiry = believes && (!BACKLOG || used == 1);
                assert(no_needless_expiry);
                if
                :: BACKLOG -> backlog = !backlog
                :: !BACKLOG && !had_outage -> had_outage = true; select (stall : 1 .. OUTAGE_MAX)
                :: !BACKLOG && !had_outage -> had_outage = true; select (loss : 1 .. OUTAGE_MAX)
                :: true
                fi }
#else
    :: d_step { tick() }
    /* An election. */
    :: d_step { first_of_term < next_serial ->
                first_of_term = next_serial; server_lease = TIMEOUT; server_grace = NONE }
    /* The resume of another session postpones the expiry of an inherited one. */
    :: d_step { is_deposed(bound) && (server_lease < TIMEOUT / 2 || POSTPONEMENT_REPLACES_LEASE) ->
                server_lease = TIMEOUT / 2 }
#endif
    od
}
