/* The retry rules of docs/reference/leases.md, for one acquire and up to three attempts.
 *
 * The client can abandon an attempt at any time and send another on a new connection. The server
 * can refuse any attempt for lack of space, and a proposed one commits or is truncated at any later
 * time. The model does not rely on the server to recognize a retry that it refuses. */

#define ATTEMPTS 3

mtype = { SENT, PROPOSED, GRANTED, REFUSED, DROPPED, PENDING, SUCCESS, DEFINITE, UNKNOWN };

mtype attempt[ATTEMPTS];
byte sent;
mtype result = PENDING;
bool applied, held;
bool canceling, canceled;

active [ATTEMPTS] proctype server()
{
end:
    do
    :: d_step { attempt[_pid] == SENT -> attempt[_pid] = PROPOSED }
    :: d_step { attempt[_pid] == SENT -> attempt[_pid] = REFUSED }
    :: d_step { attempt[_pid] == PROPOSED -> attempt[_pid] = DROPPED }
    /* A duplicate gets the stored response. No attempt follows the cancel in the log, because a
     * resume closes the session's earlier connections. */
    :: d_step { attempt[_pid] == PROPOSED && !canceled ->
                held = held || !applied; applied = true; attempt[_pid] = GRANTED }
    od
}

inline fail_unknown() {
    result = UNKNOWN;
    canceling = !FAILED_ACQUIRE_KEPT
}

active proctype client()
{
end:
    do
    :: d_step { result == PENDING && sent < ATTEMPTS -> attempt[sent] = SENT; sent++ }
    :: d_step { result == PENDING && sent > 0 && attempt[sent - 1] == GRANTED -> result = SUCCESS }
    :: d_step { result == PENDING && sent > 0 && attempt[sent - 1] == REFUSED ->
                if
                :: sent == 1 || REFUSED_RETRY_FAILS -> result = DEFINITE
                :: else -> fail_unknown()
                fi }
    /* The deadline passes. */
    :: d_step { result == PENDING && sent > 0 -> fail_unknown() }
    /* The cancel is retried until it commits. */
    :: d_step { canceling -> canceling = false; canceled = true; held = false }
    od
}

/* Runs once, in any state. */
active proctype monitor()
{
    bool definite_error, failed_acquire_released;

    atomic {
        definite_error = !(result == DEFINITE && applied);
        assert(definite_error);
        failed_acquire_released = !(result == UNKNOWN && !canceling && held);
        assert(failed_acquire_released)
    }
}
