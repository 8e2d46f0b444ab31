/* The data view: namespaces, then their objects, then the keys of one. The node decodes keys and values. */

const SORTED_MAX = 10000; // rows that are fetched to find the largest ones
const SORTED_REQUESTS_MAX = 20;
const REFRESH_MS = 5000; // per request of the last load, so a long list adds no more load than a short one

const levelOf = (route) => (route.namespace === undefined ? "namespaces" : route.name ? "keys" : "objects");

/* A name that is too long for a URL has no ref. */
const refLink = (row, route, text) => (row.ref === undefined ? text : link(route, text));

/* An open value and the focus stay with their row when others are added or removed. */
const rowKey = (row, i) => (row.ref === undefined ? i : row.type + " " + row.ref);

function sizeCell(size = 0, largest) {
    return cell([size, largest], () => {
        const bar = make("span", "bar");
        bar.style.width = (140 * size) / (largest || 1) + "px";
        return [bar, make("span", "size", bytes(size))];
    });
}

// ---- values ----

function valueNodes({ rows, more }) {
    const nodes = rows.flatMap(({ type, text }) => [sub(type), make("pre", "", name(text, INVISIBLE_EXCEPT_NEWLINE))]);
    return more ? [...nodes, sub("Only the first values are shown.")] : nodes;
}

/* Only these buttons request a value, so it is shown with the time of the request. */
function valueCell(parameters) {
    return cell(0, () => {
        const [value, time] = [make("div", "value"), sub()];
        const [read, hide] = [make("button"), make("button", "", "Hide")];
        const failure = (error) => [sub(capitalized(error.message) + ".")];
        const show = (nodes) => {
            value.replaceChildren(...nodes);
            hide.hidden = nodes.length === 0;
            say(time, hide.hidden ? "" : `Read at ${new Date().toISOString().slice(11, 19)} UTC`);
            say(read, hide.hidden ? "Show value" : "Refresh");
        };
        read.addEventListener("click", async () => {
            show(await fetchView({ what: "value", ...parameters }).then(valueNodes, failure));
            arrange();
        });
        hide.addEventListener("click", () => {
            show([]);
            read.focus();
        });
        show([]);
        return [value, time, read, hide];
    });
}

// ---- tables ----

function sumByName(rows) {
    const sums = new Map();
    for (const row of rows) {
        const sum = sums.get(row.ref ?? row.name) ?? { ...row, objects: 0, entries: 0, bytes: 0 };
        for (const field of ["objects", "entries", "bytes"]) sum[field] += row[field] ?? 0;
        sums.set(row.ref ?? row.name, sum);
    }
    return [...sums.values()];
}

const namespaceCells = (n, largest) => [
    cell(n.name, () => [refLink(n, { namespace: n.ref }, namespaceName(n.name))]),
    number(n.objects),
    number(n.entries),
    sizeCell(n.bytes, largest),
];

function objectCells(o, largest, { namespace }) {
    const target = { namespace, type: o.type, name: o.ref };
    const label = name(o.name ?? "");
    if (o.type === "counter") return [cell(o.name, () => [label]), o.type, "", "", o.ref ? valueCell(target) : ""];
    const sizes = [number(o.entries ?? 0), sizeCell(o.bytes, largest)];
    return [cell(o.name, () => [refLink(o, target, label)]), o.type, ...sizes, ""];
}

function keyCells(k, now, { namespace, type, name: object }) {
    const key = cell([k.text, k.type], () => [name(k.text), sub(k.type)]);
    const value =
        k.ref === undefined ? "The key is too long." : valueCell({ namespace, type, name: object, key: k.ref });
    const left = k.expires_ms > now ? "in " + longDuration(k.expires_ms - now) : "expired";
    const expiry = k.expires_ms ? cell([left, k.expires_ms], () => [left, sub(dateOf(k.expires_ms))]) : "never";
    return { map: [key, expiry, bytes(k.bytes ?? 0), value], multimap: [key, value], set: [key] }[type];
}

function showKeys({ rows, next }, data, route) {
    fill(
        route.type + "-keys",
        rows.map((k, i) => ({ key: rowKey(k, i), cells: keyCells(k, data.cluster_ms, route) })),
    );
    setNote("data-note", rows.length === 0 && emptyNote("keys", route, next), ...pageLinks(route, next));
}

function showLargest({ rows, next }, level, route) {
    const cellsOf = level === "namespaces" ? namespaceCells : objectCells;
    fill(
        level,
        rows.slice(0, ROWS_MAX).map((row, i) => ({ key: rowKey(row, i), cells: cellsOf(row, rows[0].bytes, route) })),
    );
    setNote(
        "data-note",
        rows.length === 0 && emptyNote(level, route, next),
        rows.length > ROWS_MAX && `The ${ROWS_MAX} largest of ${number(rows.length)} are shown. Search for others. `,
        (next || route.cursor) && "The list is too long for one page, so this page has only a part of the data. ",
        ...pageLinks(route, next),
    );
}

views.data = {
    everyMs: (route, state) => REFRESH_MS * (state?.requests ?? 1),
    open(route) {
        const level = levelOf(route);
        const parts = [
            [{}, "Namespaces"],
            [{ namespace: route.namespace }, namespaceName(plain(route.namespace))],
            [route, name(plain(route.name))],
        ].slice(0, ["namespaces", "objects", "keys"].indexOf(level) + 1);
        const last = parts.pop()[1];
        const type = level === "keys" && make("small", "", " " + plain(route.type));
        setNote("path", ...parts.flatMap((part) => [link(...part), " / "]), last, type);
        labelSearch(at("path").nextElementSibling, level === "keys" ? "Key" : "Name");
        say("data-refresh", "");
    },
    async load(route) {
        const what = levelOf(route);
        if (what === "keys") return collect({ what, ...route });
        const { rows, ...rest } = await collect({ what, ...route }, SORTED_MAX, SORTED_REQUESTS_MAX);
        const all = what === "namespaces" ? sumByName(rows) : rows;
        return { rows: all.sort((a, b) => (b.bytes ?? 0) - (a.bytes ?? 0)), ...rest };
    },
    show(state, data, route) {
        const level = levelOf(route);
        if (level === "keys") showKeys(state, data, route);
        else showLargest(state, level, route);
        say("data-refresh", `This list is refreshed every ${longDuration(this.everyMs(route, state))}.`);
    },
};
