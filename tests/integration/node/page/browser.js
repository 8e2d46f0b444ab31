/* What the tests of the web UI share: checks, and a browser that watches the page's requests and errors. */
"use strict";

const { spawn } = require("node:child_process");
const fs = require("node:fs");
const path = require("node:path");
const readline = require("node:readline");
const { chromium } = require("playwright-core");

const PATIENCE_MS = 60000;

const address = (member) => `http://127.0.0.1:${member.admin}/`;
let failed = 0;

async function check(name, run) {
    try {
        await run();
        console.log("ok " + name);
    } catch (error) {
        failed++;
        console.log("not ok " + name + "\n" + String(error.stack).replace(/^/gm, "#   "));
    }
}

function equal(actual, expected) {
    const [a, b] = [JSON.stringify(actual), JSON.stringify(expected)];
    if (a !== b) throw new Error(`expected: ${b}\nactual:   ${a}`);
}

/* Runs clients.py. */
class Clients {
    constructor(member) {
        this.process = spawn("python3", [path.join(__dirname, "clients.py"), `127.0.0.1:${member.port}`], {
            stdio: ["pipe", "pipe", "inherit"],
        });
        this.answers = readline.createInterface({ input: this.process.stdout })[Symbol.asyncIterator]();
    }

    async tell(...command) {
        this.process.stdin.write(JSON.stringify(command) + "\n");
        if ((await this.answers.next()).done) throw new Error("the clients have ended at " + command);
    }

    end() {
        this.process.stdin.end();
    }
}

const strangers = []; // requests to anybody else
const complaints = [];

async function open(browser, member) {
    const page = await browser.newPage({ viewport: { width: 1280, height: 900 } });
    page.on("request", (request) => {
        if (!request.url().startsWith(address(member)) && !request.url().startsWith("data:"))
            strangers.push(request.url());
    });
    page.on("console", (message) => complaints.push(message.text()));
    page.on("pageerror", (error) => complaints.push(String(error)));
    page.setDefaultTimeout(PATIENCE_MS);
    await page.goto(address(member));
    return page;
}

const until = (page, condition, argument) =>
    page.waitForFunction(condition, argument, { timeout: PATIENCE_MS, polling: 20 });
const says = (page, title) =>
    until(page, (text) => document.getElementById("verdict-title").textContent === text, title);

/* Opens a fragment, and waits until the page has handled it. */
const visit = (page, fragment) =>
    page.evaluate(
        (hash) =>
            new Promise((resolve) => {
                if (location.hash === hash) resolve();
                addEventListener("hashchange", () => resolve(), { once: true });
                location.hash = hash;
            }),
        fragment,
    );

async function picture(page, name) {
    const folder = process.env.PAGE_PICTURES;
    if (folder) await page.screenshot({ path: path.join(folder, name + ".png"), fullPage: true });
}

async function isAccessible(page) {
    await page.evaluate(fs.readFileSync(require.resolve("axe-core/axe.min.js"), "utf8") + ";0");
    const { violations } = await page.evaluate(() => axe.run());
    equal(
        violations.map((v) => [v.id, v.nodes.map((n) => n.html + " " + n.failureSummary)]),
        [],
    );
}

async function accessibility(page, state) {
    for (const [name, { colorScheme, width }] of [
        ["light", { colorScheme: "light", width: 1280 }],
        ["dark", { colorScheme: "dark", width: 1280 }],
        ["phone", { colorScheme: "dark", width: 360 }],
    ]) {
        await check(`axe finds nothing: ${state}, ${name}`, async () => {
            await page.emulateMedia({ colorScheme });
            await page.setViewportSize({ width, height: 900 });
            await picture(page, `${state}-${name}`);
            await isAccessible(page);
            equal(await page.evaluate(() => document.documentElement.scrollWidth <= innerWidth), true);
        });
    }
    await page.setViewportSize({ width: 1280, height: 900 });
}

/* Runs `test` with a browser, and sets the exit status. */
function drive(test) {
    run(test).catch((error) => {
        console.log("not ok the browser is driven to the end\n" + String(error.stack).replace(/^/gm, "#   "));
        process.exit(1);
    });
}

async function run(test) {
    const browser = await chromium.launch({
        executablePath: process.env.CHROMIUM,
        args: [
            "--disable-gpu",
            "--disable-quic",
            "--no-first-run",
            "--disable-background-networking",
            "--disable-component-update",
            "--disable-sync",
        ],
    });
    await test(browser);
    await browser.close();
    process.exitCode = failed > 0 ? 1 : 0;
}

module.exports = {
    Clients,
    PATIENCE_MS,
    accessibility,
    address,
    check,
    complaints,
    drive,
    equal,
    open,
    picture,
    says,
    strangers,
    until,
    visit,
};
