/* Writes per second, and how long they took, of the cluster over two minutes. The nodes count since
 * their start, and the page takes differences: nothing is kept where nobody looks. */

const HISTORY = 120; // points of a line, one a second
const WINDOW = 10; // points that a p99 is taken of

const STEPS_US = [100, 250, 500, 1e3, 2500, 5e3, 1e4, 25e3, 5e4, 1e5, 25e4, 1e6]; // src/base/stats/latency.h
const last = new Map(); // of each member: its counts, and when
let history = []; // of { t, rate, counts }

/* Writes of all members since they were last asked: who was the primary meanwhile has some. */
function record(members, now) {
    const counts = new Array(STEPS_US.length + 1).fill(0);
    let rate = 0,
        asked = 0;
    for (const { id, figures } of members) {
        const before = last.get(id);
        if (!figures?.writes) continue;
        last.set(id, figures);
        const ms = figures.uptime_ms - before?.uptime_ms;
        if (!(ms > 0)) continue; // the first look, or a node that began anew
        asked++;
        const added = figures.writes.map((count, i) => count - before.writes[i]);
        added.forEach((count, i) => (counts[i] += count));
        rate += (added.reduce((sum, count) => sum + count, 0) * 1000) / ms;
    }
    if (asked > 0) history.push({ t: now, rate, counts });
    history = history.filter((point) => now - point.t < HISTORY * EVERY_MS).slice(-HISTORY);
}

/* Within its step a write is taken to be anywhere. */
function p99(points) {
    const counts = STEPS_US.map((_, i) => points.reduce((sum, point) => sum + point.counts[i], 0));
    const total = points.reduce((sum, point) => sum + point.counts.reduce((a, b) => a + b, 0), 0);
    let left = total * 0.99;
    for (let i = 0; i < counts.length; i++) {
        if (left <= counts[i] && counts[i] > 0) {
            const from = STEPS_US[i - 1] ?? 0;
            return Math.round(from + ((STEPS_US[i] - from) * left) / counts[i]);
        }
        left -= counts[i];
    }
    return total > 0 ? STEPS_US.at(-1) : undefined;
}

/* Where there is no value the line is broken. */
function draw(id, values, words) {
    const top = Math.max(...values.map((v) => v ?? 0), 1e-9) * 1.08;
    const x = (i) => (120 - ((values.length - 1 - i) * 120) / (HISTORY - 1)).toFixed(1);
    const runs = [];
    values.forEach((v, i) => {
        if (v === undefined) return;
        if (i === 0 || values[i - 1] === undefined) runs.push([]);
        runs.at(-1).push([x(i), (35 - (34 * v) / top).toFixed(1)]);
    });
    const path = (run) => run.map((point) => point.join(" ")).join("L");
    const [area, line] = at(id).children;
    line.setAttribute("d", runs.map((run) => "M" + path(run)).join(""));
    area.setAttribute("d", runs.map((run) => `M${run[0][0]} 36L${path(run)}L${run.at(-1)[0]} 36Z`).join(""));
    at(id).setAttribute("aria-label", words);
}

function showFigures() {
    const rates = history.map((point) => point.rate);
    const times = history.map((_, i) => p99(history.slice(Math.max(0, i + 1 - WINDOW), i + 1)));
    if (history.length < 2) return;
    say("rate", number(rates.at(-1)));
    draw("rate-line", rates, "last two minutes, maximum " + number(Math.max(...rates)));
    say("p99", short(times.at(-1)));
    draw("p99-line", times, "last two minutes, maximum " + short(Math.max(0, ...times.filter(Boolean))));
}

/* A page that is loaded anew goes on with its lines. */
function remember() {
    addEventListener("pagehide", () => {
        const then = Date.now() - performance.now();
        sessionStorage.setItem("history", JSON.stringify(history.map((point) => ({ ...point, t: point.t + then }))));
    });
    try {
        const then = Date.now() - performance.now();
        history = JSON.parse(sessionStorage.getItem("history") ?? "[]").map((point) => ({
            ...point,
            t: point.t - then,
        }));
    } catch {
        history = []; // of another release
    }
}
