/* Locks and sessions. In what the node tells of them, all that is empty or 0 is left out. */

const NAMES_MAX = 3; // locks of a session that are named
const BUSY = "Unavailable while the node is busy.";

const asLock = (l) => ({ name: "", namespace: "", owner: "", waiting: 0, queue: [], ...l });
const nothingOwned = { idle_ms: 0, locks: 0, waiting: 0, registrations: 0, watches: 0 };
const asSession = (s) => ({ name: "", node: "", address: "", ...nothingOwned, ...s });
const ownerOf = (o) => (o.owner ? name(o.owner) : "session " + o.session);

// ---- locks ----

/* Those that somebody waits for stand first. The node may tell of one twice, as of one of the first
 * and as of one with a queue. */
function locksOf(data) {
    const locks = new Map();
    for (const lock of data.locks ?? []) {
        const key = JSON.stringify([lock.namespace, lock.name]);
        locks.set(key, { ...asLock(lock), key });
    }
    return [...locks.values()].sort((a, b) => b.waiting - a.waiting);
}

function queueOf(lock) {
    const rest = lock.waiting - lock.queue.length;
    const places = lock.queue.map((waiter) => make("li", "", ownerOf(waiter)));
    if (rest > 0) places.push(make("li", "rest", number(rest) + (places.length > 0 ? " more" : " waiting")));
    return lock.waiting > 0 ? [make("ol", "queue", ...places)] : [];
}

function lockCells(l, now) {
    const where = l.namespace ? make("span", "sub", "in ", name(l.namespace)) : "";
    return [
        [l.key, () => [name(l.name), where]],
        l.held ? [l.owner + "\n" + l.session, () => [ownerOf(l)]] : "free",
        l.token ? String(l.token) : "–",
        l.held ? duration(now - l.since_ms) : "–",
        [JSON.stringify([l.waiting, l.queue]), () => queueOf(l)],
    ];
}

function showLocks(data, locks, now) {
    const isPart = data.total_locks > locks.length;
    const part = `${locks.length} of ${number(data.total_locks)} shown. To inspect another lock: vxc lock info NAME`;
    fill(
        "locks",
        locks.map((l) => ({ key: l.key, cells: lockCells(l, now) })),
    );
    say("locks-count", `${number(data.locks_held)} held, ${number(data.locks_waiting)} waiting`);
    say("locks-note", !data.locks ? BUSY : isPart ? part : locks.length === 0 ? "No locks are held." : "");
}

// ---- sessions ----

/* What a session owns is gone as soon as it ends. */
function ownedBy(s, locks) {
    const held = locks.filter((l) => l.held && l.session === s.id).slice(0, NAMES_MAX);
    const rest = s.locks - held.length;
    const more = [
        rest > 0 && (held.length > 0 ? number(rest) + " more" : several(rest, "lock")),
        s.waiting > 0 && several(s.waiting, "pending lock request"),
        s.registrations > 0 && several(s.registrations, "registration"),
        s.node && "node entry",
        s.watches > 0 && several(s.watches, "watch", "watches"),
    ].filter(Boolean);
    const nodes = () => {
        const parts = [...held.map((l) => name(l.name)), ...more].flatMap((part) => [", ", part]).slice(1);
        return held.length > 0 ? [s.locks > 1 ? "locks " : "lock ", ...parts] : parts;
    };
    return held.length + more.length === 0 ? "nothing" : [JSON.stringify([held.map((l) => l.name), more]), nodes];
}

function stateOf(s, isKnown) {
    if (s.connected) return s.idle_ms > s.lease_ms / 2 ? "idle for " + duration(s.idle_ms) : "connected";
    return isKnown ? "disconnected for " + duration(s.idle_ms) : "open";
}

function sessionCells(s, locks, isKnown) {
    const node = s.name && s.node && s.name !== s.node ? name(s.node) : "";
    const who = s.name || s.node ? name(s.name || s.node) : "session " + s.id;
    return [
        [[s.name, s.node, s.address].join("\n"), () => [who, make("span", "sub", node, node && " ", s.address)]],
        stateOf(s, isKnown),
        duration(s.lease_ms),
        ownedBy(s, locks),
    ];
}

/* Every member knows the sessions, and the primary alone who is connected. */
function showSessions(data, locks) {
    const told = data.members.find((m) => m.id === data.primary_id)?.sessions;
    const sessions = (told ?? data.sessions ?? []).map(asSession);
    const isKnown = told !== undefined || data.node_id === data.primary_id;
    const total = number(data.total_sessions);
    let note = isKnown ? "" : `For connection states, open the web UI of the primary (node ${data.primary_id}).`;
    if (!told && !data.sessions) note = BUSY;
    else if (sessions.length === 0) note = "No open sessions.";
    else if (data.total_sessions > sessions.length) {
        note = `${sessions.length} of ${total} shown. To list all: vxc session list`;
    }
    fill(
        "sessions",
        sessions.map((s) => ({ key: s.id, cells: sessionCells(s, locks, isKnown) })),
    );
    say("sessions-count", total);
    say("sessions-note", note);
}
