/* The members of the cluster, and their backups. */

/* The primary knows best how long a member has been silent. */
function membersOf(data) {
    const primary = data.members.find((m) => m.id === data.primary_id)?.figures;
    return data.members.map((m) => ({
        ...m,
        role: m.lost ? "unreachable" : (m.figures?.role ?? m.role),
        silent_ms: primary?.members?.find((other) => other.id === m.id)?.silent_ms ?? m.silent_ms,
    }));
}

function roleOf(m) {
    const usual = { primary: ["★ primary", "primary"], backup: ["follower", ""], standby: ["standby", ""] };
    if (m.role !== "unreachable") return usual[m.role] ?? [m.role, "warn"];
    return [m.silent_ms >= 1000 ? "unreachable for " + duration(m.silent_ms) : "unreachable", "bad"];
}

function memberCells(m, isOwn, hasSites) {
    const f = m.figures ?? {};
    const [role, look] = roleOf(m);
    const why = m.figures || m.role === "unreachable" ? "" : "Status unavailable: " + m.why;
    const where = hasSites ? `site ${m.site}, ${m.address}` : m.address;
    const who = () => [
        make("strong", "", "Node " + m.id),
        make("small", "", isOwn ? " this node" : ""),
        make("span", "sub", where),
        make("span", "sub", why),
    ];
    return [
        [where + why, who],
        [role, () => [make("span", "role " + look, role)]],
        m.behind === null ? "–" : number(m.behind),
        short(f.flush_us_recent || f.flush_us_last),
        bytes(f.disk_free_bytes),
        duration(f.uptime_ms),
        f.version ?? "–",
    ];
}

function showMembers(data, members, hasSites) {
    const rows = members.map((m) => ({ key: m.id, cells: memberCells(m, m.id === data.node_id, hasSites) }));
    fill("members", rows);
}

// ---- backups ----

/* Members take turns: the newest backup counts, whoever made it, and what keeps any from the next. */
function backupOf(data) {
    const all = [data.backup, ...data.members.map((m) => m.figures?.backup)].filter(Boolean);
    if (all.length === 0) return undefined;
    const newest = all.reduce((a, b) => (b.last_unix_ms > a.last_unix_ms ? b : a));
    return {
        ...newest,
        trouble: all.find((b) => b.trouble)?.trouble ?? "",
        age_ms: data.now_ms - newest.last_unix_ms,
    };
}

function showBackup(backup) {
    const isThere = backup?.last_unix_ms > 0;
    const none = backup ? "The first backup is pending." : "Enable scheduled backups with vxcd --backup DIR.";
    say("backup", isThere ? duration(backup.age_ms) + " ago" : "none");
    say("backup-note", backup?.trouble || (isThere ? bytes(backup.last_bytes) + ", verified" : none));
}
