/* The clients view: connections and sessions, both from v1/page. Members that are empty or 0 are absent. */

const NAMES_MAX = 3; // locks of a session that are named
const BUSY = "Unavailable while the node is busy.";

const namespaceCell = (text) => cell(text ?? "", () => [namespaceName(text)]);

// ---- connections ----

/* A member that serves the web UI polls the others under the name of that command (admin/web_ui/poller.c). */
const isPoller = (c) => c.name === "vxc status" && c.process?.program === "vxcd";

function connectionCells(c) {
    const user = c.user && !c.user.startsWith("(") ? [", user ", name(c.user)] : [];
    return [
        cell([c.process, c.name], () => (isPoller(c) ? ["Web UI status poller ", ...who(c)] : who(c, true))),
        cell([c.address, c.user], () => [name(c.address ?? ""), sub("to node " + c.member, ...user)]),
        namespaceCell(c.namespace),
        number(c.requests_per_second ?? 0),
        bytes(c.bytes_per_second ?? 0),
        number(c.requests ?? 0),
        duration(c.age_ms ?? 0),
    ];
}

function whyNoConnections(m) {
    if (!m.figures) return `Node ${m.id} does not respond, so its connections are missing. `;
    if (m.clients) return "";
    const denied = "it denied access. Open its own web UI, log in with a token, or run vxc top. ";
    return `The connections of node ${m.id} are missing: ${m.clients_error === "denied" ? denied : "it is busy. "}`;
}

function showConnections(data, byBytes) {
    const rate = (c) => (byBytes ? c.bytes_per_second : c.requests_per_second) ?? 0;
    const all = data.members.flatMap((m) => (m.clients ?? []).map((c) => ({ ...c, member: m.id })));
    const total = data.members.reduce((sum, m) => sum + (m.clients ? m.figures.connections : 0), 0);
    const isPart = total > all.length + data.members.length; // the status and the list differ in age
    all.sort((a, b) => rate(b) - rate(a) || a.member - b.member || a.id - b.id);
    fill(
        "clients",
        all.map((c) => ({ key: c.member + " " + c.id, cells: connectionCells(c) })),
    );
    const other = byBytes ? link({}, "Sort by requests") : link({ order: "bytes" }, "Sort by traffic");
    setNote("clients-order", `most ${byBytes ? "traffic" : "requests"} first `, other);
    if (data.restricted) return say("clients-note", "");
    setNote(
        "clients-note",
        ...data.members.map(whyNoConnections),
        all.length === 0 ? "No connections." : isPart && `${all.length} of ${number(total)} are shown.`,
    );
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
        const parts = [...held.map((l) => name(l.name ?? "")), ...more].flatMap((part) => [", ", part]).slice(1);
        return held.length > 0 ? [s.locks > 1 ? "locks " : "lock ", ...parts] : parts;
    };
    return held.length + more.length === 0 ? "nothing" : cell([held.map((l) => l.name), more], nodes);
}

function stateOf(s, isKnown) {
    if (s.connected) return s.idle_ms > s.lease_ms / 2 ? "idle for " + duration(s.idle_ms) : "connected";
    return isKnown ? "disconnected for " + duration(s.idle_ms) : "open";
}

function sessionCells(s, locks, isKnown) {
    return [
        cell([s.process, s.name, s.address], () => [...who({ ...s, session: s.id }, true), sub(s.address)]),
        namespaceCell(s.namespace),
        stateOf(s, isKnown),
        duration(s.lease_ms),
        ownedBy(s, locks),
    ];
}

/* Every member knows the sessions, but only the primary knows which are connected. */
function showSessions(data) {
    const ofPrimary = data.members.find((m) => m.id === data.primary_id)?.sessions;
    const sessions = (ofPrimary ?? data.sessions ?? []).map((s) => ({ idle_ms: 0, locks: 0, ...s }));
    const isKnown = ofPrimary !== undefined || data.node_id === data.primary_id;
    const total = number(data.total_sessions);
    let note = isKnown ? "" : `For connection states, open the web UI of the primary (node ${data.primary_id}).`;
    if (!isKnown && !hasPrimary(data)) note = "Connection states are unknown without a primary.";
    if (!ofPrimary && !data.sessions) note = BUSY;
    else if (sessions.length === 0) note = "No open sessions.";
    else if (data.total_sessions > sessions.length) {
        note = `${sessions.length} of ${total} shown. To list all: vxc session list`;
    }
    fill(
        "sessions",
        sessions.map((s) => ({ key: s.id, cells: sessionCells(s, data.locks ?? [], isKnown) })),
    );
    say("sessions-count", total);
    say("sessions-note", note);
}

views.clients = {
    /* Only a request for a view makes the browser ask for credentials. */
    load: async (route, data) => data.restricted && fetchView({ what: "locks" }),
    show(state, data, route) {
        showConnections(data, route.order === "bytes");
        showSessions(data);
    },
    showsWithoutState: true,
};
