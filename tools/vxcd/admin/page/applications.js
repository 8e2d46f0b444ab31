/* The applications view: the nodes of all namespaces, and their event bus addresses. */

const SEARCHED_NAMESPACES_MAX = 20; // each costs a request

async function loadApplications({ namespace, key, prefix, cursor, from }) {
    const nodes = await collect({ what: "nodes", namespace, cursor: from }, 2 * ROWS_MAX);
    const refs = namespace === undefined ? nodes.rows.map((n) => n.namespace_ref) : [namespace];
    const spaces = [...new Set(refs)].filter((ref) => ref !== undefined);
    const lists = [];
    for (const ref of spaces.slice(0, SEARCHED_NAMESPACES_MAX)) {
        const parameters = { what: "addresses", namespace: ref, key, prefix, cursor };
        lists.push({ ref, ...(await collect(parameters, ROWS_MAX, spaces.length > 1 ? 1 : 5)) });
    }
    return { nodes, lists, isPartial: spaces.length > lists.length || nodes.next !== undefined };
}

const namespaceLink = (ref, text) =>
    cell(0, () => [ref === undefined ? namespaceName(text) : link({ namespace: ref }, namespaceName(text))]);

function nodeCells(n) {
    const consumers = several(n.registrations ?? 0, "consumer");
    const hasLink = n.registrations && n.namespace_ref !== undefined && n.ref !== undefined;
    const host = n.bus_host?.includes(":") ? `[${n.bus_host}]` : n.bus_host;
    return [
        cell(0, () => who(n)),
        namespaceLink(n.namespace_ref, n.namespace),
        cell([host, n.bus_port], () => [host ? name(`${host}:${n.bus_port}`) : "–"]),
        cell(n.node, () => [name(n.node)]),
        cell(consumers, () => [hasLink ? link({ namespace: n.namespace_ref, key: n.ref }, consumers) : consumers]),
    ];
}

function consumersOf(address, findNode) {
    const named = Object.entries(address.nodes);
    const rest = named.reduce((left, [, count]) => left - count, address.consumers ?? 0);
    const items = named.map(([id, count]) =>
        make("li", "", ...who(findNode(id) ?? { node: id }), count > 1 ? " ×" + number(count) : ""),
    );
    if (rest > 0) items.push(make("li", "rest", number(rest) + " more"));
    return [make("ul", "queue", ...items)];
}

function showAddresses({ nodes, lists, isPartial }, route) {
    const byId = new Map(nodes.rows.map((n) => [n.namespace_ref + " " + n.node, n]));
    const rows = lists.flatMap(({ ref, rows }) =>
        rows.map((a, i) => ({
            key: [ref, i, a.name].join(" "),
            cells: [
                cell(0, () => [name(a.name ?? "")]),
                namespaceLink(ref, plain(ref)),
                cell([a.nodes, a.consumers], () => consumersOf(a, (id) => byId.get(ref + " " + id))),
            ],
        })),
    );
    const isOne = route.namespace !== undefined;
    const next = lists.find((list) => list.next)?.next;
    const only = route.key && (nodes.rows.find((n) => n.ref === route.key) ?? { node: plain(route.key) });
    fill("addresses", rows);
    setNote("addresses-scope", ...(only ? ["of ", who(only)[0], link({ ...route, key: undefined }, "Show all")] : []));
    setNote(
        "addresses-note",
        rows.length === 0 && emptyNote("addresses", route, next),
        !isOne && (next || isPartial) && "This list is incomplete. Select a namespace to see all of its addresses.",
        ...(isOne ? pageLinks(route, next) : []),
    );
}

views.applications = {
    everyMs: () => 5000,
    load: loadApplications,
    show(state, data, route) {
        const { rows, next } = state.nodes;
        const scope = ["in namespace ", namespaceName(plain(route.namespace)), link({}, "Show all")];
        fill(
            "nodes",
            rows.map((n) => ({ key: n.id, cells: nodeCells(n) })),
        );
        setNote("nodes-scope", ...(route.namespace === undefined ? [several(rows.length, "node")] : scope));
        setNote(
            "nodes-note",
            rows.length === 0 && emptyNote("application nodes", {}, next),
            ...pageLinks(route, next, "from"),
        );
        showAddresses(state, route);
    },
};
