/* Drives the browser for page.sh: page.js MEMBERS.json PRIMARY. Prints a line per check. */
"use strict";

const { execFileSync } = require("node:child_process");
const fs = require("node:fs");
const { PATIENCE_MS, accessibility, address, check, complaints, drive, equal } = require("./browser.js");
const { Clients, open, picture, says, strangers, until, visit } = require("./browser.js");
const views = require("./views.js");

const SIZE_MAX = 70000; // bytes of the page with its style and script
const ANSWER_SIZE_MAX = 100000; // bytes once a second, however much there is

const members = JSON.parse(fs.readFileSync(process.argv[2]));
const primary = members.find((m) => m.id === Number(process.argv[3]));
const other = members.find((m) => m !== primary); // whose page is looked at

function measure(name, value) {
    if (process.env.VXC_MEASUREMENTS) fs.appendFileSync(process.env.VXC_MEASUREMENTS, `${name} ${value}\n`);
}

// ---- the browser ----

const queueIs = (page, holder, waiters) =>
    until(
        page,
        ([first, rest]) => {
            const row = [...document.querySelectorAll("#locks tbody tr")].find(
                (r) => r.cells[0].textContent === "orders",
            );
            const queue = [...(row?.querySelectorAll(".queue li") ?? [])].map((li) => li.textContent);
            return row?.cells[1].textContent === first && JSON.stringify(queue) === JSON.stringify(rest);
        },
        [holder, waiters],
    );

// ---- the checks ----

async function locksAndNames(page, clients) {
    await visit(page, "#/locks");
    await check("a queue is shown in its order, and shrinks so", async () => {
        for (const name of ["first", "second", "third", "fourth"]) {
            await clients.tell("session", name);
            await clients.tell("lock", name, "orders");
        }
        await queueIs(page, "first", ["second", "third", "fourth"]);
        await clients.tell("close", "first");
        await queueIs(page, "second", ["third", "fourth"]);
        await clients.tell("close", "third"); // who waits may go too
        await queueIs(page, "second", ["fourth"]);
        await clients.tell("close", "second");
        await queueIs(page, "fourth", []);
    });
    await check("names of users stay text, and what nobody sees is shown", async () => {
        const markup = "<img src=x onerror=\"document.title='taken'\"><script>document.title='taken'</script>";
        const hidden = "a\u001b[31m\u202eb\u0000";
        await clients.tell("session", markup);
        await clients.tell("lock", markup, hidden);
        await clients.tell("lock", markup, markup);
        await until(page, (text) => document.getElementById("locks").textContent.includes(text), markup);
        await until(
            page,
            (text) => document.getElementById("locks").textContent.includes(text),
            "a\\u001b[31m\\u202eb\\u0000",
        );
        equal(await page.evaluate(() => document.querySelectorAll("main img, main script").length), 0);
        equal(await page.title(), "The cluster is healthy – vertx-cluster");
        await clients.tell("close", markup);
    });
    await visit(page, "#/");
}

async function size(page) {
    await check("the page has less than 70 kB, and says what it may do", async () => {
        let total = 0;
        for (const file of ["", "page.css", "page.js"]) {
            const answer = await page.request.get(address(other) + file);
            total += (await answer.body()).length;
            equal(/unsafe|\*/.test(answer.headers()["content-security-policy"] ?? "unsafe"), false);
        }
        if (total >= SIZE_MAX) throw new Error(total + " bytes");
    });
}

async function crowd(page) {
    const id = await page.evaluate(
        () => document.querySelector("#members .primary").closest("tr").cells[0].textContent,
    );
    const clients = new Clients(members.find((m) => id.startsWith("Node " + m.id)));
    await check("of 10,000 locks and sessions the first hundred are shown, and how many there are", async () => {
        await clients.tell("many", 10000);
        await visit(page, "#/clients");
        await until(page, () => /^100 of 10,0\d\d/.test(document.getElementById("sessions-note").textContent));
        equal(await page.locator("#sessions tbody tr").count(), 100);
        await visit(page, "#/locks");
        await until(page, () => /^10,0\d\d held/.test(document.getElementById("locks-count").textContent));
        equal(await page.locator("#locks tbody tr").count(), 100);
        const { length } = await (await page.request.get(address(other) + "v1/page")).body();
        if (length >= ANSWER_SIZE_MAX) throw new Error(length + " bytes a second");
    });
    await check("a lock that somebody waits for is shown, wherever it stands", async () => {
        await clients.tell("session", "late");
        await clients.tell("lock", "late", "lock-02999");
        await until(
            page,
            () =>
                document.querySelector("#locks tbody tr").textContent.startsWith("lock-02999") &&
                document.querySelector("#locks .queue").textContent === "late",
        );
        await clients.tell("close", "late");
        await until(page, () => !document.getElementById("locks").textContent.includes("lock-02999"));
    });
    await check("the other locks are on further pages, and a search finds them", async () => {
        await page.getByRole("link", { name: "Next page" }).click();
        await page.getByRole("cell", { name: "lock-00150" }).waitFor();
        await page.getByRole("searchbox").fill("lock-0999");
        await page.keyboard.press("Enter");
        await page.getByRole("cell", { name: "lock-09999" }).waitFor();
        equal(await page.locator("#locks tbody tr").count(), 10);
        clients.end();
    });
    await visit(page, "#/");
}

async function keyboard(page) {
    await check("the keyboard reaches every view and link", async () => {
        const seen = [];
        await page.reload();
        for (let i = 0; i < 10 && seen.at(-1) !== "v1/status"; i++) {
            await page.keyboard.press("Tab");
            seen.push(await page.evaluate(() => document.activeElement.getAttribute("href")));
        }
        equal(
            seen.filter(Boolean).join(" "),
            "#/ #/applications #/locks #/clients #/data metrics readyz?verbose v1/status",
        );
    });
}

/* The banner renders what the server found; findings.sh covers the rules. */
async function troubles(page) {
    await check("findings are shown in the server's order, and a notice is no alarm", async () => {
        const shown = await page.evaluate(() => {
            const finding = (level, members, title) => ({ level, members, title, why: "w", advice: "a", command: "c" });
            const banner = (...findings) => bannerOf({ members: [{}], findings }).map((f) => f.look + ": " + f.title);
            return [
                banner(finding("critical", "", "no primary"), finding("warning", "1, 2", "unreachable")),
                banner(finding("notice", "", "the clocks differ")),
            ];
        });
        equal(shown, [
            ["bad: No primary", "warn: Nodes 1 and 2: unreachable"],
            ["well: The cluster is healthy", "well: The clocks differ"],
        ]);
    });
}

async function tenantLimit(page) {
    const vxc = (...words) => execFileSync("vxc", ["-e", `127.0.0.1:${primary.port}`, ...words], { stdio: "pipe" });
    await check("a namespace whose writes are rejected at its limit is in the banner", async () => {
        vxc("-n", "<shop>", "map", "put", "m", "k", "v".repeat(2000));
        vxc("limit", "set", "namespace-bytes", "<shop>", "1000");
        await says(page, 'Namespace "<shop>" has reached its limit');
    });
    await check("until the limit is raised", async () => {
        vxc("limit", "set", "namespace-bytes", "<shop>", "1MiB");
        await says(page, "The cluster is healthy");
    });
}

async function failover(page) {
    await check("the primary is killed, and the page shows the next one", async () => {
        const shown = (id) => {
            const row = document.querySelector("#members .primary")?.closest("tr");
            return row !== undefined && row !== null && !row.cells[0].textContent.startsWith("Node " + id);
        };
        equal(await page.evaluate(shown, primary.id), false);
        process.kill(primary.pid, "SIGKILL");
        const began = Date.now();
        await until(page, shown, primary.id);
        measure("page.failover_ms", Date.now() - began);
    });
    await check("it says who is missing", () => says(page, `Node ${primary.id}: unreachable`));
}

async function rest(page) {
    await check("while no page is open, no other member is asked", async () => {
        const third = members.find((m) => m !== primary && m !== other);
        const connections = async () =>
            (await (await page.request.get(address(third) + "v1/status")).json()).connections;
        const before = await connections();
        await page.goto("about:blank");
        const end = Date.now() + PATIENCE_MS;
        while ((await connections()) >= before && Date.now() < end)
            await new Promise((resolve) => setTimeout(resolve, 100));
        equal(await connections(), before - 1);
        await page.goto(address(other));
    });
}

/* The node's own 401 and 403: the page's requests get a header, as if a proxy added it. */
async function denial(page) {
    for (const [headers, title] of [
        [{ authorization: "Bearer revoked." + "A".repeat(43) }, "Authentication failed"],
        [{ host: "elsewhere.example" }, "Permission denied"],
    ]) {
        await check(`a refused page says "${title}"`, async () => {
            await page.route("**/v1/page", async (route) =>
                route.fulfill({ response: await route.fetch({ headers }) }),
            );
            await says(page, title);
            await page.unroute("**/v1/page");
            await page.reload();
            await until(page, () => document.getElementById("live").textContent.trim() === "live");
        });
    }
}

/* The first primary is dead, so the quorum is lost with one more member. */
async function quorumLoss(page) {
    const third = members.find((m) => m !== primary && m !== other);
    const warning = page.getByText(/has no quorum or knows no primary.*may be outdated/);
    await check("without a quorum, every view says that its data may be outdated", async () => {
        process.kill(third.pid, "SIGSTOP");
        await says(page, "No quorum: writes are rejected");
        equal(await page.locator("#live").textContent(), "no primary");
        for (const view of ["applications", "data", "locks", "clients"]) {
            await visit(page, "#/" + view);
            equal([view, await warning.isVisible()], [view, true]);
        }
    });
    await check("and the sessions do not refer to a primary", async () => {
        await until(page, () => !lastData.primary_id);
        const note = await page.evaluate(() => {
            showSessions({ ...lastData, total_sessions: 1, sessions: [{ id: 1 }] });
            return document.getElementById("sessions-note").textContent;
        });
        equal(note, "Connection states are unknown without a primary.");
    });
    await visit(page, "#/locks");
    await accessibility(page, "no-quorum");
    await check("with a quorum, the page is live again", async () => {
        process.kill(third.pid, "SIGCONT");
        await until(page, () => document.getElementById("live").textContent === "live");
        await warning.waitFor({ state: "hidden" });
    });
    await visit(page, "#/");
}

async function silence(page) {
    await check("when its node ends, the page says so", async () => {
        process.kill(other.pid, "SIGKILL");
        await says(page, "This node is not responding");
        await picture(page, "silent");
        await visit(page, "#/data");
        equal(await page.getByText("This node is not responding").isVisible(), true);
        await page.getByText("Cannot load this view: the node is not responding.").waitFor();
    });
}

async function main(browser) {
    const clients = new Clients(primary);
    const page = await open(browser, other);
    await check("the page shows that all is well", () => says(page, "The cluster is healthy"));
    await check("a cluster without sites shows none", async () => {
        equal(await page.locator("#sites-section").isVisible(), false);
        equal(/site/i.test(await page.locator("#verdict, #members").allInnerTexts()), false);
    });
    await size(page);
    await troubles(page);
    await tenantLimit(page);
    await locksAndNames(page, clients);
    await accessibility(page, "well");
    await views(browser, other, primary, clients);
    clients.end();
    await failover(page);
    await accessibility(page, "trouble");
    await crowd(page);
    await keyboard(page);
    await check("no request goes elsewhere, and the browser has nothing to complain of", () =>
        equal([strangers, complaints], [[], []]),
    );
    await rest(page);
    await denial(page);
    await quorumLoss(page);
    await silence(page);
}

drive(main);
