/* Sites, the epoch and the last failover. A cluster without sites shows none of this. */

const SITE_LAG_MS = 10000; // VXC_HEALTH_SITE_LAG_MS in src/base/limits.h

const lagText = (ms) => (ms === Infinity ? "unknown" : ms < 1000 ? ms + " ms" : duration(ms));

/* Any majority of a site can take over, so the site's lag is that of its majority-th freshest member. It is
 * computed here because no node knows it while the active site is down. */
function siteLag(members) {
    const lags = members.map((m) => m.lag_ms).sort((a, b) => a - b);
    return lags[Math.floor(lags.length / 2)] ?? Infinity;
}

function sitesOf(data, members) {
    const sites = data.sites ?? [];
    if (!data.last_failover && sites.every((site) => site.name === "default")) return [];
    return sites.map((site) => {
        const own = members.filter((m) => m.site === site.name);
        const hasPrimary = own.some((m) => m.role === "primary");
        return { ...site, members: own, lost: lostOf(own), lag_ms: hasPrimary ? 0 : siteLag(own) };
    });
}

const isLostSite = (site) => site.lost.length === site.members.length;
const isLaggingSite = (site) => site.role === "standby" && site.lag_ms > SITE_LAG_MS;

// ---- the table ----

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
        [lag + isLaggingSite(site), () => [make("span", isLaggingSite(site) ? "role warn" : "", lag)]],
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

// ---- findings for the banner ----

function epochTroubles(members) {
    const found = [];
    const epoch = Math.max(...members.map((m) => m.figures?.epoch ?? 0));
    const stale = members.filter((m) => m.figures?.epoch < epoch).map((m) => m.id);
    const interrupted = members.find((m) => m.figures?.failover_incomplete);
    if (interrupted) {
        found.push({
            look: "bad",
            title: `The failover to site ${interrupted.site} is incomplete`,
            text: "If this persists, the failover was interrupted. Repeat it:",
            run: "vxc site failover " + interrupted.site,
        });
    } else if (stale.length > 0) {
        found.push({
            look: "bad",
            title: `${nodes(stale)} missed the failover to epoch ${epoch}`,
            text: "Writes that the old active site accepts are lost. Stop its nodes; see docs/sites.md, Failover.",
        });
    }
    return found;
}

function standbySiteTroubles(site) {
    const lag = `Its replication lag is ${lagText(site.lag_ms)}; a failover would lose the writes that it lacks.`;
    if (isLostSite(site)) {
        const text = `The active site is not affected. ${lag} Check its nodes and the link.`;
        return [{ look: "warn", title: `Standby site ${site.name} is unreachable`, text }];
    }
    const text = `${lag} Check its nodes, their disks and the link.`;
    return isLaggingSite(site) ? [{ look: "warn", title: `Standby site ${site.name} is lagging`, text }] : [];
}

/* Only while there is a primary: without one, every site lags. */
function siteTroubles(sites) {
    const found = sites.filter((site) => site.role === "standby").flatMap(standbySiteTroubles);
    const voting = sites.filter((site) => site.voters > 0).map((site) => site.name);
    if (voting.length === 2) {
        found.push({
            look: "warn",
            title: `The voters are spread over sites ${voting.join(" and ")}`,
            text: "Unless a switchover is running, resume or reverse it by naming the site that should be active:",
            run: "vxc site switchover NAME",
        });
    }
    return found;
}

/* The reachable standby site that would lose least in a failover, if there is one. */
function failoverTarget(sites) {
    return sites.filter((site) => site.role === "standby" && !isLostSite(site)).sort((a, b) => a.lag_ms - b.lag_ms)[0];
}
