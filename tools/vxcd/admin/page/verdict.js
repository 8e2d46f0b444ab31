/* The banner shows the findings of the server's health rules, which come most severe first. */

/* "Node 1", "Nodes 1, 2 and 3" */
const nodes = (ids) => (ids.length > 1 ? "Nodes " : "Node ") + ids.join(", ").replace(/, (?=\d+$)/, " and ");
const capitalized = (text) => text.charAt(0).toUpperCase() + text.slice(1);

/* A member can still name a primary after the quorum is lost. */
const hasPrimary = (data) => data.primary_id > 0 && !data.findings.some((f) => f.name === "no_primary");

function bannerItem(f) {
    const cause = f.why === f.title ? "" : capitalized(f.why) + ". ";
    return {
        look: { critical: "bad", warning: "warn", notice: "well" }[f.level],
        title: f.members ? `${nodes(f.members.split(", "))}: ${f.title}` : capitalized(f.title),
        text: `${cause}${capitalized(f.advice)}:`,
        run: f.command,
    };
}

/* Notices follow the statement that the cluster is healthy. */
function bannerOf(data) {
    const items = data.findings.map(bannerItem);
    const text =
        data.members.length === 1
            ? "Single-node cluster: there is no failover."
            : `All ${data.members.length} members are reachable, and node ${data.primary_id} is the primary. ` +
              `The cluster tolerates ${several((data.members.filter((m) => m.voter).length - 1) >> 1, "failure")}.`;
    const healthy = { look: "well", title: "The cluster is healthy", text };
    return items.every((item) => item.look === "well") ? [healthy, ...items] : items;
}

function showMore(found) {
    const items = found.map((f) =>
        make("li", "", make("strong", "", f.title), ` – ${f.text} `, f.run && make("code", "", f.run)),
    );
    const shown = at("verdict-more");
    if (shown.textContent !== items.map((item) => item.textContent).join("")) shown.replaceChildren(...items);
    shown.hidden = items.length === 0;
}

function showVerdict(found) {
    const first = found[0];
    at("verdict").className = first.look;
    at("sign").setAttribute("d", first.look === "well" ? "m7 12.5 3.5 3.5L17 9" : "M12 6.5v6.5m0 4v.1");
    say("verdict-title", first.title);
    say("verdict-text", first.text);
    say(at("verdict-run").firstChild, first.run ?? "");
    at("verdict-run").hidden = !first.run;
    showMore(found.slice(1));
    document.title = (first.look === "well" ? "" : "⚠ ") + first.title + " – vertx-cluster";
}
