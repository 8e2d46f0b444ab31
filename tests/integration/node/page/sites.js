/* Drives the browser for the two sites of page.sh: sites.js SITES.json. Prints a line per check. */
"use strict";

const { execFileSync } = require("node:child_process");
const fs = require("node:fs");
const { accessibility, check, complaints, drive, equal, open, says, strangers, until } = require("./browser.js");

const cluster = JSON.parse(fs.readFileSync(process.argv[2]));
const signal = (pids, name) => pids.forEach((pid) => process.kill(pid, name));
const vxc = (...words) =>
    execFileSync("vxc", ["-e", cluster.endpoints, "--timeout", "60s", ...words], { stdio: "pipe" });

/* Waits until the text of the element matches; table cells are separated by "|". */
const shows = (page, selector, pattern) =>
    until(
        page,
        ([selector, source]) => {
            const element = document.querySelector(selector);
            const parts = [...(element?.cells ?? [element])].map((part) => part?.textContent);
            return new RegExp(source).test(parts.join("|"));
        },
        [selector, pattern.source],
    );
const row = (number) => `#sites tbody tr:nth-child(${number})`;

drive(async (browser) => {
    const page = await open(browser, cluster);
    await check("two healthy sites are shown with role, members and lag", async () => {
        await shows(page, row(1), /^eastNodes 4, 5 and 6\|active\|3 of 3\|3\|–$/);
        await shows(page, row(2), /^westNodes 7, 8 and 9\|standby\|3 of 3\|0\|\d+ ms$/);
        await shows(page, "#sites-name", /epoch 1$/);
        await says(page, "The cluster is healthy");
    });
    await accessibility(page, "sites-well");

    await check("a site whose majority stalls is lagging", async () => {
        signal(cluster.others, "SIGSTOP");
        await shows(page, "#verdict", /standby does not affect the quorum[^]*Standby site west is lagging/);
        await shows(page, row(2), /\|1 of 3\|0\|\d+ s$/);
    });
    await accessibility(page, "sites-lagging");
    await check("and recovers", async () => {
        signal(cluster.others, "SIGCONT");
        await says(page, "The cluster is healthy");
    });

    await check("without the active site, the page shows the lag and suggests a failover", async () => {
        signal(cluster.east, "SIGKILL");
        await says(page, "No quorum: writes are rejected");
        await shows(page, "#verdict-run", /^vxc site failover west --dry-run$/);
        await shows(page, row(1), /\|active, unreachable\|0 of 3\|/);
        await shows(page, row(2), /\|3 of 3\|0\|\d+ s$/);
    });
    await accessibility(page, "sites-lost");

    await check("after the failover, it shows the new epoch and the report", async () => {
        const report = JSON.parse(vxc("site", "failover", "west", "--yes", "-o", "json"));
        await shows(page, row(1), /^westNodes 7, 8 and 9\|active\|3 of 3\|3\|/);
        await shows(page, "#sites-name", /epoch 2$/);
        await shows(page, "#sites-note", new RegExp(`to site west .* after log index ${report.index}\\.`));
        await says(page, "The cluster is healthy");
    });
    await accessibility(page, "sites-failover");
    await check("a voter that is removed and not replaced is reported", async () => {
        const members = JSON.parse(vxc("member", "list", "-o", "json"));
        vxc("member", "remove", String(members.find((m) => m.role === "backup" && m.id !== 7).id), "--yes");
        await says(page, "The cluster has 2 of its 3 voters");
    });
    await check("no request goes elsewhere, and the browser reports no error", () =>
        equal([strangers, complaints], [[], []]),
    );
});
