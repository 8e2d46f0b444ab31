/* Texts and tables. What did not change is left alone, so that text can be selected and a screen
 * reader is not disturbed. Names are whatever clients chose: they become text nodes, never markup. */
"use strict";

const at = (id) => document.getElementById(id);

// ---- text; "–" stands for what a node does not tell ----

const UNITS = [
    [86400e3, "d"],
    [3600e3, "h"],
    [60e3, "min"],
    [1e3, "s"],
];

function duration(ms) {
    if (ms === undefined) return "–";
    const [size, unit] = UNITS.find(([size]) => ms >= size) ?? [1e3, "s"];
    return Math.floor(Math.max(ms, 0) / size) + " " + unit;
}

function short(us) {
    if (us === undefined) return "–";
    return us < 1e3 ? us + " µs" : us < 1e6 ? +(us / 1e3).toPrecision(2) + " ms" : +(us / 1e6).toPrecision(2) + " s";
}

function bytes(count) {
    if (count === undefined) return "–";
    const units = ["B", "kB", "MB", "GB", "TB", "PB"];
    let i = 0;
    while (count >= 999.5 && i < units.length - 1) {
        count /= 1000;
        i++;
    }
    return +count.toPrecision(3) + " " + units[i];
}

const number = (n) => Math.round(n).toLocaleString("en");
const several = (n, one, many = one + "s") => number(n) + "\u00a0" + (n === 1 ? one : many);

function make(tag, className, ...children) {
    const element = document.createElement(tag);
    if (className) element.className = className;
    element.append(...children.filter((child) => child !== "" && child !== undefined));
    return element;
}

/* They match whole runs, because the layout of an element per character takes seconds for a large value. */
const INVISIBLE = /([\p{Cc}\p{Cf}\p{Cn}\p{Co}\p{Zl}\p{Zp}]+)/u;
const INVISIBLE_EXCEPT_NEWLINE = /((?:(?!\n)[\p{Cc}\p{Cf}\p{Cn}\p{Co}\p{Zl}\p{Zp}])+)/u;

/* A name as its client wrote it, on its own: its direction does not reach what is beside it, and
 * characters that nobody sees are shown by their number. */
function name(text, invisible = INVISIBLE) {
    const escaped = (character) => "\\u" + character.codePointAt(0).toString(16).padStart(4, "0");
    const shown = make("bdi", "name");
    for (const part of text.split(invisible)) {
        shown.append(invisible.test(part) ? make("i", "", [...part].map(escaped).join("")) : part);
    }
    return shown;
}

const sub = (...parts) => make("span", "sub", ...parts);

/* Cluster time does not count from 1970, so the date is an estimate from the node's clock. */
let clusterEpochMs = 0;
const dateOf = (ms) => new Date(Math.min(clusterEpochMs + ms, 8e15)).toISOString().replace(/T(.{5}).*/, " $1 UTC");

/* "1 h 29 min" */
function longDuration(ms) {
    const [size] = UNITS.find(([size]) => ms >= size) ?? [1e3];
    const next = UNITS.find(([smaller]) => smaller < size)?.[0];
    return duration(ms) + (ms % size >= next ? " " + duration(ms % size) : "");
}

const namespaceName = (text) => (text ? name(text) : make("em", "", "default"));

/* A table cell whose nodes are rebuilt when `value` changes. */
const cell = (value, nodes) => [JSON.stringify(value), nodes];

/* The program, host and pid of a client. One that reports no process has only a name. */
function who({ process: p, owner, name: clientName, node, session }, withName) {
    const fallback = owner || clientName || node;
    if (!p) return [fallback ? name(fallback) : session ? "session " + session : "unnamed"];
    const alias = withName && clientName && clientName !== p.program ? make("small", "", " ", name(clientName)) : "";
    const where = sub(name(p.host ?? ""), p.pid ? ` pid\u00a0${p.pid}` : "");
    return [make("b", "", name(p.program ?? "?")), alias, " ", where];
}

/* Replaces the contents of an element with text and nodes; empty parts are skipped. */
function setNote(id, ...parts) {
    const next = make("p", "", ...parts.filter(Boolean));
    if (at(id).innerHTML === next.innerHTML) return;
    const focused = at(id).querySelector(":focus")?.text;
    at(id).replaceChildren(...next.childNodes);
    [...at(id).querySelectorAll("a")].find((a) => a.text === focused)?.focus({ preventScroll: true });
}

function say(id, text) {
    const element = typeof id === "string" ? at(id) : id;
    if (element.textContent !== text) element.textContent = text;
}

// ---- tables ----

/* Explicit roles, because the layout for phones would remove the implicit ones. */
const withRole = (role, element) => (element.setAttribute("role", role), element);

for (const table of document.querySelectorAll("table")) {
    const heads = table.dataset.columns.split("|").map((column) => {
        const look = { "#": "number", "*": "wide" }[column[0]];
        return withRole("columnheader", make("th", look, column.slice(look ? 1 : 0)));
    });
    const head = make("thead", "", withRole("row", make("tr", "", ...heads)));
    withRole("table", table).append(withRole("rowgroup", head), withRole("rowgroup", make("tbody")));
    table.hidden = true;
}

function newRow(table, key) {
    const row = withRole("row", make("tr"));
    row.key = key;
    for (const label of table.tHead.rows[0].cells) {
        const cell = withRole("cell", make("td", label.className));
        cell.label = label.textContent;
        row.append(cell);
    }
    return row;
}

/* `content`: a text, or [text that changes with it, function that makes its nodes]. */
function fillCell(cell, content) {
    const [value, nodes] = Array.isArray(content) ? content : [content, () => [content]];
    if (cell.shown === value) return;
    cell.shown = value;
    cell.replaceChildren(...nodes().filter((node) => node !== ""));
    if (cell.cellIndex > 0 && cell.hasChildNodes()) cell.dataset.label = cell.label;
}

/* Makes the rows of a table those of `rows`, each with its key and its cells. */
function fill(id, rows) {
    const table = at(id);
    const body = table.tBodies[0];
    const old = new Map([...body.rows].map((row) => [row.key, row]));
    const keys = new Set(rows.map((row) => row.key));
    const focused = body.querySelector(":focus");
    /* Removals come first, because a row that is moved loses its focus and scroll position. */
    for (const row of [...body.rows]) if (!keys.has(row.key)) row.remove();
    rows.forEach(({ key, cells }, i) => {
        const row = old.get(key) ?? newRow(table, key);
        old.delete(key);
        cells.forEach((content, column) => fillCell(row.cells[column], content));
        if (body.rows[i] !== row) body.insertBefore(row, body.rows[i] ?? null);
    });
    while (body.rows.length > rows.length) body.lastChild.remove(); // of a key that was listed twice
    focused?.focus({ preventScroll: true });
    table.hidden = rows.length === 0;
}

const PHONE = matchMedia("(max-width: 680px)");

/* Rows become cards on a phone, and wherever the table is too wide for its section. The width that did not fit is
 * remembered, because trying the table layout again would move the scroll position. */
function fit(table) {
    const spacePx = table.parentNode.firstElementChild.offsetWidth;
    if (table.hidden) table.neededPx = 0;
    table.classList.toggle("cards", PHONE.matches || spacePx < table.neededPx);
    if (table.offsetWidth <= spacePx) return;
    table.neededPx = table.offsetWidth;
    table.classList.add("cards");
}

/* What scrolls in itself has a place in the order of the keyboard, and nothing else has. */
function reach() {
    for (const box of document.querySelectorAll("#events, .value")) {
        if (box.scrollHeight > box.clientHeight + 1) box.tabIndex = 0;
        else box.removeAttribute("tabindex");
    }
}

/* Runs after the contents or the window have changed. */
function arrange() {
    document.querySelectorAll("table").forEach(fit);
    reach();
}
