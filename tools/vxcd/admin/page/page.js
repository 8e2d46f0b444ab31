/* The page asks its node once a second for v1/page (web_ui/web_ui.c says what is in it) and shows that. Its
 * addresses are relative: a proxy may have it below a path of its own. */

const EVERY_MS = 1000;
const PATIENCE_MS = 4000; // an answer that takes longer does not come

// ---- events ----

let newest = "";

/* "2026-03-01T12:00:00.000Z warn member_silent node=1 …" */
function eventItem([level, line]) {
    const [, time, event, rest] = /^\S*T([\d:]{8})\S* \S+ (\S+) ?(.*)$/s.exec(line) ?? [, "", line, ""];
    const text = name(rest.replace(/^node=\d+ /, ""));
    return make("li", level, make("time", "", time), make("span", "", make("b", "", name(event)), " ", text));
}

function showEvents(data) {
    const key = data.events.length + (data.events[0]?.[1] ?? "");
    say("events-of", "of node " + data.node_id + ", UTC");
    if (key === newest) return;
    newest = key;
    at("events").replaceChildren(...data.events.map(eventItem));
}

// ---- once a second ----

let timer, heard;

function show(data) {
    const members = membersOf(data);
    const own = members.find((m) => m.id === data.node_id);
    const sites = sitesOf(data, members);
    const backup = backupOf(data);
    data.cluster_ms = Math.max(...members.map((m) => m.figures?.cluster_time_ms ?? 0)); // the primary's clock
    const epochMs = data.now_ms - data.cluster_ms;
    if (Math.abs(epochMs - clusterEpochMs) > 5000) clusterEpochMs = epochMs; // or dates would flicker
    const among = sites.length > 0 ? "in site " + own?.site : "of " + members.length;
    say("who", `node ${data.node_id} ${among}, ${own?.address ?? ""}`);
    showVerdict(bannerOf(data));
    record(members, performance.now());
    showFigures();
    showBackup(backup);
    showSites(data, sites);
    showMembers(data, members, sites.length > 0);
    showEvents(data);
    updateView(data);
}

function showLife(look, text) {
    at("live").className = look;
    say(at("live").firstElementChild, text);
}

/* What is shown stays there when the node falls silent, with its age. */
function showSilence(why) {
    const kept = heard ? "The data below is from its last response. " : "";
    const text = `${why} ${kept}Try the web UI of another member.`;
    showLife("old", heard ? duration(Date.now() - heard) + " old" : "no response");
    showVerdict([{ look: "bad", title: "This node is not responding", text }]);
}

/* Asking again would only fill the audit log, so the page stops until it is reloaded. */
function showDenial(status, why) {
    const title = status === 401 ? "Authentication failed" : "Permission denied";
    const remedy = status === 401 ? "Reload the page to enter a valid token." : "Reload it and log in as an operator.";
    showLife("old", "not updated");
    showVerdict([{ look: "bad", title, text: `${why} The page is no longer updated. ${remedy}` }]);
}

/* What there is to show, or why there is nothing. */
async function look() {
    try {
        const headers = { "X-Requested-With": "fetch" }; // a 401 then opens no password dialog
        const answer = await fetch("v1/page", { cache: "no-store", headers, signal: AbortSignal.timeout(PATIENCE_MS) });
        if (answer.ok) return { data: await answer.json() };
        const said = (await answer.text()).trim().split("\n");
        return { why: `Error: ${said.at(-1)}.`, status: answer.status };
    } catch {
        return { why: "It is down or unreachable." };
    }
}

async function ask() {
    const began = performance.now();
    const { data, why, status } = await look();
    clearTimeout(timer);
    if (status === 401 || status === 403) return showDenial(status, why);
    if (!document.hidden) timer = setTimeout(ask, Math.max(0, EVERY_MS - (performance.now() - began)));
    if (data) {
        heard = Date.now();
        const isCurrent = hasPrimary(data);
        showLife(isCurrent ? "" : "old", isCurrent ? "live" : "no primary");
        at("outdated").hidden = isCurrent;
        show(data);
    } else {
        showSilence(why);
    }
}

/* A page that nobody sees asks nothing. */
document.addEventListener("visibilitychange", () => {
    clearTimeout(timer);
    if (!document.hidden) ask();
});

addEventListener("resize", arrange);
remember();
openView();
ask();
