/* Is all well? The worst finding stands on top, each with what to do. */

const SOON_MS = 14 * 86400e3; // before a certificate ends
const BEHIND = 100000; // entries: more than a member lacks that follows

/* "Node 1", "Nodes 1, 2 and 3" */
const nodes = (ids) => (ids.length > 1 ? "Nodes " : "Node ") + ids.join(", ").replace(/, (?=\d+$)/, " and ");
const lostOf = (members) => members.filter((m) => m.role === "unreachable").map((m) => m.id);

function majorityOf(members) {
    const voters = members.filter((m) => m.voter);
    const alive = voters.filter((m) => m.role !== "unreachable").length;
    const need = Math.floor(voters.length / 2) + 1;
    return { voters: voters.length, alive, need, spare: alive - need };
}

// ---- the cluster ----

function withoutPrimary(members, sites) {
    const { voters, alive, need } = majorityOf(members);
    const lost = lostOf(members.filter((m) => m.voter));
    const target = failoverTarget(sites);
    if (alive >= need) {
        const text = "A leader election is in progress. Writes resume when it completes.";
        return { look: "bad", title: "No primary", text };
    }
    const remedy = target
        ? "If they are lost, and not merely cut off from this node, fail over to the standby site:"
        : "If the data is lost, see docs/recovery.md, Quorum loss.";
    const text =
        `Reachable voters: ${alive} of ${voters}; a quorum needs ${need}. ` +
        `Restart ${nodes(lost).toLowerCase()}. ${remedy}`;
    const run = target && "vxc site failover " + target.name;
    // Seen from a standby site, a broken link looks the same, and the active site may still accept writes.
    const active = sites.find((site) => site.role === "active" && isLostSite(site));
    const title = active ? `Active site ${active.name} is unreachable` : "No quorum: writes are rejected";
    return { look: "bad", title, text, run };
}

function lostMembers(members) {
    const { spare } = majorityOf(members);
    const lost = lostOf(members);
    const risk = spare > 0 ? `and tolerates ${several(spare, "more failure")}.` : "but one more failure stops writes.";
    const rest = members.some((m) => m.voter && lost.includes(m.id)) ? risk : "and standbys do not affect its quorum.";
    const them = lost.length > 1 ? "them" : "it";
    return {
        look: "warn",
        title: nodes(lost) + (lost.length > 1 ? " are unreachable" : " is unreachable"),
        text: `The cluster is available, ${rest} Restart ${them}. To replace a lost node, start with:`,
        run: "vxc member remove " + lost[0],
    };
}

function missingVoters(topology) {
    if (!topology?.missing_voters) return [];
    const lacking = topology.sites.filter((site) => site.missing_voters > 0 && site.name !== "default");
    const where = lacking.length > 0 ? " in site " + lacking.map((site) => site.name).join(", ") : "";
    const text = `It tolerates fewer failures than intended. Start or add a node${where}, or promote a standby. See:`;
    const title = `The cluster has ${topology.voters - topology.missing_voters} of its ${topology.voters} voters`;
    return [{ look: "warn", title, text, run: "vxc check" }];
}

// ---- one member ----

function diskTroubles(what, f) {
    if (f.no_space) {
        const text = `${bytes(f.disk_free_bytes)} left. Free disk space; the node then resumes automatically.`;
        return [{ look: "bad", title: what + " is out of disk space", text }];
    }
    if (f.flush_slow_ms > 0) {
        // Set for a slow Raft log and for a stalled state file alike; `trouble` describes which.
        const text = `${f.trouble ? `It reports: ${f.trouble}. ` : ""}To diagnose it, run this on its host:`;
        return [{ look: "warn", title: what + " has a slow or unresponsive disk", text, run: "vxc doctor" }];
    }
    return f.trouble ? [{ look: "warn", title: `${what}: ${f.trouble}`, text: "See its server log for details." }] : [];
}

function certificateTroubles(what, f) {
    const left = Date.parse(f.certificate_until ?? "") - Date.now();
    if (!(left < SOON_MS)) return []; // nor without a certificate
    const expiry = left < 0 ? "has expired" : "expires in " + duration(left);
    return [
        {
            look: left < 0 ? "bad" : "warn",
            title: `The certificate of ${what.toLowerCase()} ${expiry}`,
            text: "Install a new one in its TLS directory; the node reloads it within a minute:",
            run: "vxc cert issue DIR NAME",
        },
    ];
}

function troublesOf(m) {
    const f = m.figures ?? {};
    const what = nodes([m.id]);
    const found = [...diskTroubles(what, f), ...certificateTroubles(what, f)];
    if (f.full) {
        const text = `It uses ${f.full.percent}% of its ${f.full.bound} limit. Requests above the limit are rejected.`;
        found.push({ look: f.full.percent >= 100 ? "bad" : "warn", title: what + " is near a limit", text });
    }
    if (m.role === "repairing") {
        const text = "It is fetching a snapshot from another member and will then serve clients again.";
        found.push({ look: "warn", title: what + " is repairing its state", text });
    }
    const isOnlyDistant = !m.voter && m.lag_ms <= SITE_LAG_MS; // its entries are in flight
    if (m.behind > BEHIND && m.role !== "unreachable" && !isOnlyDistant) {
        const text = `It is ${number(m.behind)} entries behind and cannot become primary until it catches up.`;
        found.push({ look: "warn", title: what + " is lagging", text });
    }
    return found;
}

// ---- all of it ----

function backupTroubles(backup) {
    if (backup?.trouble) return [{ look: "warn", title: "The last backup failed", text: backup.trouble }];
    if (!backup?.last_unix_ms || !backup.every_ms || backup.age_ms < 2 * backup.every_ms) return [];
    const due = `the interval is ${duration(backup.every_ms)}`;
    const text = `The latest backup is ${duration(backup.age_ms)} old, but ${due}. Check the server logs.`;
    return [{ look: "warn", title: "Backups are overdue", text }];
}

/* The name is percent-encoded, as in the metrics. */
function limitTrouble({ resource, name, used, limit }) {
    const isNamespace = resource === "namespace-bytes";
    const who = isNamespace ? (name ? `Namespace "${name}"` : "The default namespace") : `User "${name}"`;
    const usage = isNamespace
        ? `${bytes(used)} of ${bytes(limit)}. Writes that do not fit`
        : `${number(used)} of ${number(limit)} ${resource.replace("user-", "")}. Any above the limit`;
    return {
        look: "warn",
        title: `${who} ${used >= limit ? "has reached" : "is near"} its limit`,
        text: `It uses ${usage} are rejected. Reduce the usage, or raise the limit with vxc limit set. See:`,
        run: "vxc limit list",
    };
}

function findings(data, members, backup, sites) {
    const found = epochTroubles(members);
    // A standby site that is lost as a whole is reported once, not member by member.
    const lostSites = sites.filter((site) => site.role === "standby" && isLostSite(site));
    const rest = members.filter((m) => !lostSites.some((site) => site.name === m.site));
    if (!data.primary_id) found.push(withoutPrimary(members, sites));
    else found.push(...(lostOf(rest).length > 0 ? [lostMembers(rest)] : []), ...siteTroubles(sites));
    found.push(...missingVoters(data.topology));
    found.push(...members.flatMap(troublesOf), ...backupTroubles(backup), ...(data.limits ?? []).map(limitTrouble));
    return [...found.filter((f) => f.look === "bad"), ...found.filter((f) => f.look !== "bad")];
}

function wellness(data, members) {
    const { voters, spare } = majorityOf(members);
    if (members.length === 1) return "Single-node cluster: there is no failover.";
    const rest =
        spare > 0
            ? `The cluster tolerates ${several(spare, "failure")}.`
            : `With ${several(voters, "voter")}, no failure is tolerated; use at least three.`;
    return `All ${members.length} members are reachable, and node ${data.primary_id} is the primary. ${rest}`;
}

function showMore(found) {
    const items = found.map((f) =>
        make("li", "", make("strong", "", f.title), ` – ${f.text} `, f.run && make("code", "", f.run)),
    );
    const shown = at("verdict-more");
    if (shown.textContent !== items.map((item) => item.textContent).join("")) shown.replaceChildren(...items);
    shown.hidden = items.length === 0;
}

function showVerdict(found, well) {
    const first = found[0] ?? { look: "well", title: "The cluster is healthy", text: well };
    at("verdict").className = first.look;
    at("sign").setAttribute("d", first.look === "well" ? "m7 12.5 3.5 3.5L17 9" : "M12 6.5v6.5m0 4v.1");
    say("verdict-title", first.title);
    say("verdict-text", first.text);
    say(at("verdict-run").firstChild, first.run ?? "");
    at("verdict-run").hidden = !first.run;
    showMore(found.slice(1));
    document.title = (first.look === "well" ? "" : "⚠ ") + first.title + " – vertx-cluster";
}
