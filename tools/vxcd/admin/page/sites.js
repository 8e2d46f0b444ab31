/* Sites, the epoch and the last failover. A cluster without sites shows none of this. */

const lagText = (ms) => (ms === null ? "unknown" : ms < 1000 ? ms + " ms" : duration(ms));

function sitesOf(data, members) {
    const sites = data.sites ?? [];
    if (!data.last_failover && sites.every((site) => site.name === "default")) return [];
    return sites.map((site) => {
        const own = members.filter((m) => m.site === site.name);
        return { ...site, ...data.site_lags[site.name], members: own, lost: own.filter((m) => m.lost) };
    });
}

const isLostSite = (site) => site.lost.length === site.members.length;

function siteCells(site) {
    const ids = nodes(site.members.map((m) => m.id));
    const look = isLostSite(site) ? "bad" : site.role === "active" ? "primary" : "";
    const role = site.role + (isLostSite(site) ? ", unreachable" : "");
    const lag = site.role === "active" ? "–" : lagText(site.lag_ms);
    return [
        [ids, () => [make("strong", "", name(site.name)), make("span", "sub", ids)]],
        [role, () => [make("span", "role " + look, role)]],
        `${site.members.length - site.lost.length} of ${site.members.length}`,
        number(site.voters),
        [lag + site.lagging, () => [make("span", site.lagging ? "role warn" : "", lag)]],
    ];
}

function failoverText(failover) {
    if (!failover) return "No failover has occurred.";
    const time = new Date(failover.unix_ms).toISOString().slice(0, 19).replace("T", " ");
    const loss =
        failover.lag_ms === null
            ? "How many writes were lost is unknown."
            : `Writes from at most the last ${number(failover.lag_ms)} ms before it may have been lost.`;
    return `Last failover: to site ${failover.site} at ${time} UTC, after log index ${failover.index}. ${loss}`;
}

function showSites(data, sites) {
    at("sites-section").hidden = sites.length === 0;
    fill(
        "sites",
        sites.map((site) => ({ key: site.name, cells: siteCells(site) })),
    );
    say("sites-epoch", "epoch " + data.epoch);
    say("sites-note", failoverText(data.last_failover));
}
