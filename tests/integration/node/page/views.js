/* The checks of the applications, locks, clients and data views, which page.js runs on a follower. */
"use strict";

const { execFileSync, spawn } = require("node:child_process");
const http = require("node:http");
const { accessibility, address, check, complaints, equal, open, until, visit } = require("./browser.js");

const MARKUP = "<img src=x onerror=document.title='taken'>&#=?/%zz+";
const HOST = "checkout-7d9f8b6c5d-x2x7q.prod";
const LONG = "W".repeat(300);

/* Waits until a row of the table matches; its cells are separated by "|". */
const hasRow = (page, table, pattern) =>
    until(
        page,
        ([id, source]) =>
            [...document.getElementById(id).tBodies[0].rows].some((row) =>
                new RegExp(source).test([...row.cells].map((c) => c.textContent.replace(/\s+/g, " ")).join("|")),
            ),
        [table, pattern.source],
    );
const rowCount = (page, table) => page.locator(`#${table} tbody tr`).count();
const follow = (page, name) => page.getByRole("link", { name, exact: true }).first().click();

async function search(page, text) {
    await page.getByRole("searchbox").fill(text);
    await page.keyboard.press("Enter");
}

async function applications(page, clients) {
    await clients.tell("application", "shop.jar", "shop", 4101, "orders.new", "orders.new", "prices");
    await clients.tell("application", "com.example.Worker", "shop", 4102, "orders.new", LONG);
    await clients.tell("application", MARKUP, MARKUP, 4103, MARKUP, "orders.\u202ebilled");
    await check("applications have their process, event bus and addresses", async () => {
        await follow(page, "Applications");
        await hasRow(page, "nodes", /^shop.jar web-1 pid 4101\|shop\|10.0.0.7:4101\|00004101-.*\|3 consumers$/);
        await hasRow(page, "addresses", /^orders.new\|shop\|shop.jar web-1 pid 4101 ×2com.example.Worker web-1/);
        await hasRow(page, "addresses", /^orders.\\u202ebilled\|<img/);
    });
    await accessibility(page, "applications");
    await check("addresses are searched in all namespaces, or listed for one node", async () => {
        await search(page, "orders");
        await hasRow(page, "addresses", /^orders.new/);
        equal(await rowCount(page, "addresses"), 2);
        await follow(page, "3\u00a0consumers");
        await hasRow(page, "addresses", /^prices/);
        equal([await rowCount(page, "nodes"), await rowCount(page, "addresses")], [2, 2]);
    });
    await check("a lock has the process of its holder and of its waiters", async () => {
        await clients.tell("lock", "shop.jar", "scheduler");
        await clients.tell("lock", "com.example.Worker", "scheduler");
        await clients.tell("lock", MARKUP, LONG);
        await follow(page, "Singletons & Locks");
        await hasRow(
            page,
            "locks",
            /^schedulerin shop\|shop.jar web-1 pid 4101\|[\d mins]+since 2.*UTC\|\d+\|com.*4102$/,
        );
        await hasRow(page, "locks", /^W+…/);
    });
    await accessibility(page, "locks");
}

async function load(page, primary) {
    const options = ["--op", "map-get", "--connections", "1", "--pipeline", "1", "--keys", "10", "--seconds", "600"];
    const bench = spawn("vxc", ["-e", `127.0.0.1:${primary.port}`, "bench", ...options], { stdio: "ignore" });
    await check("the client that causes the load is first, although it has no session", async () => {
        await follow(page, "Clients");
        const isFirst = (pid) => document.querySelector("#clients tbody td")?.textContent.endsWith("\u00a0" + pid);
        await until(page, isFirst, bench.pid);
        await follow(page, "Sort by traffic");
        await page.getByText("most traffic first").waitFor();
        await until(page, isFirst, bench.pid);
    });
    bench.kill();
    await check("the connections of the web UI are labeled, and those of vxc status are not", async () => {
        await hasRow(page, "clients", /^Web UI status poller vxcd /);
        const label = await page.evaluate(() => {
            const [[, nodes]] = connectionCells({ name: "vxc status", process: { program: "vxc" } });
            return make("p", "", ...nodes()).textContent.trim();
        });
        equal(label, "vxc vxc status");
    });
    await accessibility(page, "clients");
}

/* A function that runs vxc; its first word is the namespace. */
const vxcAt = (member) => (words, input) =>
    execFileSync("vxc", ["-q", "-e", `127.0.0.1:${member.port}`, "-n", ...words], { stdio: "pipe", input });

async function data(page, member, primary) {
    const vxc = vxcAt(primary);
    const requests = [];
    page.on("request", (request) => requests.push(request.url()));
    vxc(["shop", "map", "put", "config", "s:color", "s:blue"]);
    vxc(["shop", "map", "put", "config", "s:cart", 'j:{"id":9007199254740993,"items":["tea"]}', "--ttl", "90m"]);
    vxc(["shop", "map", "put", "config", "s:" + MARKUP, `s:<script>alert(1)</script>\n\u001b[31m${LONG}`]);
    vxc(["shop", "counter", "add", "visits", "42"]);
    vxc(["shop", "set", "add", "tags", "s:new"]);
    vxc(["shop", "multimap", "put", "owners", "s:k", "l:7"]);
    vxc([MARKUP, "map", "put", MARKUP, "plain", "v"]);
    vxc(["shop", "shell"], Array.from({ length: 250 }, (_, i) => `map put big s:key-${1000 + i} s:${LONG}\n`).join(""));

    await check("namespaces and their objects are sorted by size", async () => {
        const last = address(member) + "v1/view?what=value&namespace=shop&type=map&name=big&key=s:key-1249";
        while (!(await page.request.get(last)).ok()); // until the follower has applied it
        await follow(page, "Data");
        await hasRow(page, "namespaces", /^shop\|5\|/);
        equal(await page.locator("#namespaces td").first().textContent(), "shop");
    });
    await accessibility(page, "namespaces");
    await check("the value of a counter is shown on request", async () => {
        await follow(page, "shop");
        await hasRow(page, "objects", /^big\|map\|250\|[\d.]+ kB\|$/);
        equal(await page.locator("#objects td").first().textContent(), "big");
        equal(
            requests.filter((url) => url.includes("what=value")),
            [],
        );
        await page.getByRole("button", { name: "Show value" }).click();
        await hasRow(page, "objects", /^visits\|counter\|\|\|42/);
    });
    await accessibility(page, "objects");
    await check("keys are paged, and the browser's history works", async () => {
        await follow(page, "big");
        await hasRow(page, "map-keys", /^key-1099String/);
        await follow(page, "Next page");
        await hasRow(page, "map-keys", /^key-1100String/);
        equal(await rowCount(page, "map-keys"), 100);
        await page.goBack();
        await hasRow(page, "map-keys", /^key-1000String/);
    });
    await check("a search without the type tag finds a key, its expiry time and its value", async () => {
        await visit(page, "#/data?namespace=shop&type=map&name=config");
        await search(page, "ca");
        await hasRow(page, "map-keys", /^cartString\|in 1 h \d+ min2.* UTC\|\d+ B\|Show value/);
        equal(await rowCount(page, "map-keys"), 1);
        await page.reload();
        await page.getByRole("button", { name: "Show value" }).click();
        await hasRow(page, "map-keys", /\|JsonObject{"id":9007199254740993,"items":\["tea"\]}Read at/);
        await search(page, "nothing");
        await page.getByText("No keys start with “nothing”.").waitFor();
    });
    await check("hostile keys and values stay text", async () => {
        await search(page, "");
        await hasRow(page, "map-keys", /^color/);
        for (const row of await page.locator("#map-keys tbody tr").all()) await row.getByRole("button").click();
        await hasRow(page, "map-keys", /^<img.*\|String<script>alert\(1\)<\/script> \\u001b\[31mW+Read at/);
        equal(await page.locator("main img, main script").count(), 0);
    });
    await accessibility(page, "keys");
    await check("sets, multimaps and objects with hostile names open by their links", async () => {
        await follow(page, "shop");
        await follow(page, "tags");
        await hasRow(page, "set-keys", /^newString$/);
        await page.goBack();
        await follow(page, "owners");
        await page.getByRole("button", { name: "Show value" }).click();
        await hasRow(page, "multimap-keys", /^kString\|Long7/);
        await follow(page, "Namespaces");
        await follow(page, MARKUP);
        await hasRow(page, "objects", /^<img/);
        await page.locator("#objects a").click();
        await hasRow(page, "map-keys", /^plainuntagged\|never/);
        equal(await page.title(), "The cluster is healthy – vertx-cluster");
    });
    await check("a mistyped namespace is reported", async () => {
        await visit(page, "#/data?namespace=shpo");
        await page.getByText("Cannot load this view: this namespace does not exist.").waitFor();
        await visit(page, "#/");
        equal([...new Set(complaints.splice(0).map((text) => /404/.test(text)))], [true]);
    });
}

async function largeValues(page, member, primary) {
    const vxc = vxcAt(primary);
    const puts = Array.from({ length: 100 }, (_, i) => `multimap put many s:k l:${i}\n`);
    vxc(["large", "shell"], puts.join(""));
    vxc(["large", "map", "put", "blank", "s:k", "-"], "s:" + "\n".repeat(100000));
    vxc(["large", "map", "put", "text", "s:k", "-"], "s:" + "twelve bytes".repeat(1e6));
    const last = address(member) + "v1/view?what=value&namespace=large&type=map&name=text&key=s:k";
    while (!(await page.request.get(last)).ok()); // until the follower has applied it
    for (const object of ["multimap&name=many", "map&name=blank", "map&name=text"]) {
        await check(`a large value scrolls in a box that the keyboard reaches: ${object}`, async () => {
            await page.setViewportSize({ width: 390, height: 700 });
            await visit(page, "#/data?namespace=large&type=" + object);
            await page.getByRole("button", { name: "Show value" }).click();
            await page.getByRole("button", { name: "Hide" }).waitFor();
            const { height } = await page.locator("tbody tr:visible").boundingBox();
            if (height > 700) throw new Error(`the row is ${height} px high`);
            await page.keyboard.press("Shift+Tab");
            await page.keyboard.press("End");
            await until(page, () => document.activeElement.scrollTop > 0);
        });
    }
    await accessibility(page, "large-value");
}

async function refresh(page, primary) {
    const vxc = (...words) => vxcAt(primary)(["fresh", ...words]);
    const focused = () => page.evaluate(() => document.activeElement.textContent);
    let valueRequests = 0;
    page.on("request", (request) => (valueRequests += request.url().includes("what=value")));
    vxcAt(primary)(["fresh", "shell"], Array.from({ length: 150 }, (_, i) => `map put m s:k${100 + i} s:v\n`).join(""));
    vxc("map", "put", "m", "s:k150", "s:" + "old\n".repeat(100));
    vxc("map", "put", "small", "s:k", "s:v");
    const last = page.url().replace(/#.*/, "v1/view?what=value&namespace=fresh&type=map&name=small&key=s:k");
    while (!(await page.request.get(last)).ok()); // until the follower has applied it

    await check("objects follow their sizes, and a row that moves keeps the focus", async () => {
        await visit(page, "#/data?namespace=fresh");
        await page.getByRole("link", { name: "small" }).focus();
        vxc("map", "put", "small", "s:more", "s:" + "v".repeat(50000));
        await hasRow(page, "objects", /^small\|map\|2\|/);
        equal(await page.locator("#objects a").allTextContents(), ["small", "m"]);
        equal(await focused(), "small");
    });
    await visit(page, "#/data?namespace=fresh&type=map&name=m");
    const row = page.locator("#map-keys tr", { hasText: "k150" });
    await check("keys are refreshed without disturbing the search text, focus, scrolling or a value", async () => {
        const position = () => row.evaluate((e) => [e.getBoundingClientRect().top, e.querySelector("div").scrollTop]);
        await page.getByRole("searchbox").fill("unsent");
        await page.getByRole("link", { name: "Next page" }).focus();
        await row.getByRole("button").evaluate((button) => button.click());
        await row.getByText("old").first().waitFor();
        await row.evaluate((e) => (e.scrollIntoView(), (e.querySelector("div").scrollTop = 40)));
        const before = (await position()).map(Math.round);
        vxc("map", "put", "m", "s:k150", "s:new");
        vxc("map", "remove", "m", "s:k101");
        await hasRow(page, "map-keys", /^k200/);
        await hasRow(page, "map-keys", /^k150String\|never\|5 B\|Stringold/);
        (await position()).forEach((px, i) => equal(Math.abs(px - before[i]) < 2, true));
        equal([await page.getByRole("searchbox").inputValue(), await focused()], ["unsent", "Next page"]);
        equal(valueRequests, 1);
    });
    await check("a value says when it was read, and is read again on request", async () => {
        await row.getByText(/^Read at \d\d:\d\d:\d\d UTC$/).waitFor();
        await row.getByRole("button", { name: "Refresh" }).click();
        await hasRow(page, "map-keys", /^k150.*\|StringnewRead at/);
        equal([valueRequests, await focused()], [2, "Refresh"]);
    });
    await check("a later page is refreshed in place, with its TTLs", async () => {
        await follow(page, "Next page");
        await hasRow(page, "map-keys", /^k249String\|never/);
        vxc("map", "put", "m", "s:k249", "s:v", "--ttl", "90m");
        await hasRow(page, "map-keys", /^k249String\|in 1 h/);
        equal(await rowCount(page, "map-keys"), 49);
    });
    await check("the keys of a namespace that was removed disappear", async () => {
        execFileSync("vxc", ["-q", "-e", `127.0.0.1:${primary.port}`, "namespace", "remove", "fresh", "--yes"]);
        await page.getByText("this namespace does not exist").waitFor();
        equal(await rowCount(page, "map-keys"), 0);
        await visit(page, "#/");
        equal([...new Set(complaints.splice(0).map((text) => /404/.test(text)))], [true]);
    });
}

/* The widths at which the page, or the contents of a section, are too wide. */
async function overflowingWidths(page) {
    const widths = [];
    for (let width = 1400; width >= 320; width -= 20) {
        await page.setViewportSize({ width, height: 900 });
        const overflows = await page.evaluate(async () => {
            await new Promise(requestAnimationFrame);
            return [...document.querySelectorAll("html, section")].some((e) => e.scrollWidth > e.clientWidth);
        });
        if (overflows) widths.push(width);
    }
    return widths;
}

async function widths(browser, member, clients) {
    const program = "com.example.shop.CheckoutMain";
    const page = await open(browser, member);
    await page.route("**/v1/**", async (route) => {
        const response = await route.fetch();
        await route.fulfill({ response, body: (await response.text()).replaceAll('"web-1"', `"${HOST}"`) });
    });
    await clients.tell("application", program, "checkout-production-europe", 4104, "checkout.payments.authorized");
    await clients.tell("lock", program, "com.example.shop.InvoiceScheduler");
    for (const [fragment, table, pattern] of [
        ["#/", "members", /^Node/],
        ["#/applications", "addresses", /CheckoutMain checkout-/],
        ["#/locks", "locks", /CheckoutMain checkout-/],
        ["#/clients", "sessions", /CheckoutMain.* checkout-/],
        ["#/data", "namespaces", /^shop/],
        ["#/data?namespace=shop", "objects", /^visits/],
        ["#/data?namespace=shop&type=map&name=config", "map-keys", /^cart/],
    ]) {
        await check(`${fragment} fits every width from 320 to 1400 px`, async () => {
            await visit(page, fragment);
            await hasRow(page, table, pattern);
            equal(await overflowingWidths(page), []);
            await page.setViewportSize({ width: 1280, height: 900 });
            await until(page, (id) => getComputedStyle(document.getElementById(id)).display === "table", table);
        });
    }
    await page.unrouteAll({ behavior: "wait" });
    await page.close();
    await clients.tell("close", program);
}

/* Another port of the same host is another origin. */
async function otherOrigin(browser, member) {
    const server = http.createServer((request, response) => response.end("<!doctype html><title>other</title>"));
    await new Promise((resolve) => server.listen(0, "127.0.0.1", resolve));
    const page = await browser.newPage();
    await check("a page of another origin can neither fetch nor include a value", async () => {
        await page.goto(`http://127.0.0.1:${server.address().port}/`);
        const url = address(member) + "v1/view?what=value&namespace=shop&type=map&name=config&key=s:color";
        const results = await page.evaluate((src) => {
            const script = document.head.appendChild(Object.assign(document.createElement("script"), { src }));
            const included = new Promise((onload, onerror) => Object.assign(script, { onload, onerror }));
            return Promise.allSettled([fetch(src), fetch(src, { mode: "no-cors" }), included]).then((all) =>
                all.map((one) => one.status),
            );
        }, url);
        equal(results, ["rejected", "rejected", "rejected"]);
        equal((await (await page.request.get(url)).json()).rows[0].text, "blue");
    });
    await page.close();
    server.close();
}

module.exports = async (browser, member, primary, clients) => {
    const page = await open(browser, member);
    await applications(page, clients);
    await load(page, primary);
    await data(page, member, primary);
    await largeValues(page, member, primary);
    await refresh(page, primary);
    await page.close();
    await widths(browser, member, clients);
    await otherOrigin(browser, member);
    for (const name of ["shop.jar", "com.example.Worker", MARKUP]) await clients.tell("close", name);
};
