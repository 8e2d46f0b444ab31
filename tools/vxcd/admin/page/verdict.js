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

function withoutPrimary(members) {
    const { voters, alive, need } = majorityOf(members);
    const lost = lostOf(members);
    if (alive >= need) {
        const text = "The members elect one. Writes wait for it, for a moment.";
        return { look: "bad", title: "There is no primary", text };
    }
    const text =
        `Of ${voters} members ${alive} can be reached, and ${need} are needed. ` +
        `Start ${nodes(lost).toLowerCase()} again. When the disks are lost, docs/recovery.md says what to do.`;
    return { look: "bad", title: "There is no primary: writes are refused", text };
}

function lostMembers(members) {
    const { spare } = majorityOf(members);
    const lost = lostOf(members);
    const rest = spare > 0 ? `and ${spare > 1 ? spare : "one"} more may fail.` : "but if one more fails, writes stop.";
    const them = lost.length > 1 ? "them" : "it";
    return {
        look: "warn",
        title: nodes(lost) + (lost.length > 1 ? " do not answer" : " does not answer"),
        text: `The cluster goes on, ${rest} Start ${them} again. If a disk is lost, remove its node and add another:`,
        run: "vxc member remove " + lost[0],
    };
}

// ---- one member ----

function diskTroubles(what, f) {
    if (f.no_space) {
        const text = `${bytes(f.disk_free_bytes)} are free where its data lie. Writes that need room wait for more.`;
        return [{ look: "bad", title: what + " has no room on its disk", text }];
    }
    if (f.flush_slow_ms > 0) {
        // Set for a slow Raft log and for a stalled state file alike; `trouble` describes which.
        const text = `${f.trouble ? `It reports: ${f.trouble}. ` : ""}To diagnose it, run this on its host:`;
        return [{ look: "warn", title: what + " has a slow or unresponsive disk", text, run: "vxc doctor" }];
    }
    return f.trouble ? [{ look: "warn", title: `${what}: ${f.trouble}`, text: "Its log says more." }] : [];
}

function certificateTroubles(what, f) {
    const left = Date.parse(f.certificate_until ?? "") - Date.now();
    if (!(left < SOON_MS)) return []; // nor without a certificate
    return [
        {
            look: left < 0 ? "bad" : "warn",
            title: `The certificate of ${what.toLowerCase()} ${left < 0 ? "has ended" : "ends in " + duration(left)}`,
            text: "Put a new one into its folder; it is read within a minute:",
            run: "vxc cert issue DIR NAME",
        },
    ];
}

function troublesOf(m) {
    const f = m.figures ?? {};
    const what = nodes([m.id]);
    const found = [...diskTroubles(what, f), ...certificateTroubles(what, f)];
    if (f.full) {
        const text = `${f.full.percent} % of its ${f.full.bound} are taken. Beyond that clients are refused.`;
        found.push({ look: f.full.percent >= 100 ? "bad" : "warn", title: what + " is nearly full", text });
    }
    if (m.role === "repairing") {
        const text = "It gets it from another member, and serves again when it has it.";
        found.push({ look: "warn", title: what + " repairs its state", text });
    }
    if (m.behind > BEHIND && m.role !== "unreachable") {
        const text = `It lacks ${number(m.behind)} entries. Until it has them it cannot take over.`;
        found.push({ look: "warn", title: what + " is behind", text });
    }
    return found;
}

// ---- all of it ----

function backupTroubles(backup) {
    if (backup?.trouble) return [{ look: "warn", title: "The last backup failed", text: backup.trouble }];
    if (!backup?.last_unix_ms || !backup.every_ms || backup.age_ms < 2 * backup.every_ms) return [];
    const due = `one is due every ${duration(backup.every_ms)}`;
    const text = `The newest is ${duration(backup.age_ms)} old, and ${due}. The logs of the members say why.`;
    return [{ look: "warn", title: "Backups are late", text }];
}

function findings(data, members, backup) {
    const found = [...members.flatMap(troublesOf), ...backupTroubles(backup)];
    if (!data.primary_id) found.unshift(withoutPrimary(members));
    else if (lostOf(members).length > 0) found.unshift(lostMembers(members));
    return [...found.filter((f) => f.look === "bad"), ...found.filter((f) => f.look !== "bad")];
}

function wellness(data, members) {
    const { voters, spare } = majorityOf(members);
    if (members.length === 1) return "One node alone. While it is down, no other takes over.";
    const rest =
        spare > 0
            ? (spare > 1 ? spare : "One") + " may fail, and writes go on."
            : `With ${voters} voters none may fail: add a third.`;
    return `All ${members.length} members answer, and node ${data.primary_id} is the primary. ${rest}`;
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
    const first = found[0] ?? { look: "well", title: "All is well", text: well };
    at("verdict").className = first.look;
    at("sign").setAttribute("d", first.look === "well" ? "m7 12.5 3.5 3.5L17 9" : "M12 6.5v6.5m0 4v.1");
    say("verdict-title", first.title);
    say("verdict-text", first.text);
    say(at("verdict-run").firstChild, first.run ?? "");
    at("verdict-run").hidden = !first.run;
    showMore(found.slice(1));
    document.title = (first.look === "well" ? "" : "⚠ ") + first.title + " – vertx-cluster";
}
