/* The view of singletons and locks. The node lists those with waiters first. */

function queueOf({ waiting = 0, queue = [] }) {
    const rest = waiting - queue.length;
    const places = queue.map((waiter) => make("li", "", ...who(waiter)));
    if (rest > 0) places.push(make("li", "rest", number(rest) + (places.length > 0 ? " more" : " waiting")));
    return waiting > 0 ? [make("ol", "queue", ...places)] : [];
}

function lockCells(l, now) {
    const held = longDuration(now - l.since_ms);
    return [
        cell(0, () => [name(l.name ?? ""), l.namespace ? sub("in ", name(l.namespace)) : ""]),
        cell([l.owner, l.session], () => who({ ...l, name: "" })),
        cell([held, l.since_ms], () => [held, sub("since " + dateOf(l.since_ms ?? 0))]),
        String(l.token ?? "–"),
        cell([l.waiting, l.queue], () => queueOf(l)),
    ];
}

views.locks = {
    everyMs: (route) => (route.prefix ? 5000 : 1000), // a search reads many locks
    load: ({ prefix, cursor }) => collect({ what: "locks", prefix, cursor }),
    show({ rows, next }, data, route) {
        /* A lock that has just lost its last waiter can be listed twice. */
        const locks = new Map(rows.map((l) => [JSON.stringify([l.namespace, l.name, l.token]), l]));
        fill(
            "locks",
            [...locks].map(([key, l]) => ({ key, cells: lockCells(l, data.cluster_ms) })),
        );
        say("locks-count", `${number(data.locks_held)} held, ${number(data.locks_waiting)} waiting`);
        const empty = rows.length === 0 && emptyNote("held locks", route, next);
        setNote("locks-note", empty, ...pageLinks(route, next));
    },
};
