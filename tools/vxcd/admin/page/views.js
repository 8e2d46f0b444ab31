/* Navigation between the views, and their requests to v1/view.
 *
 * The fragment holds all state, as in #/data?namespace=shop&type=map&name=carts. Its parameters stay
 * percent-encoded, like the "ref" and "next" of a response, because a name need not be valid UTF-8.
 *
 * A view has load(route, data), which fetches its state, and show(state, data, route), which runs after each
 * response of v1/page (data). It is loaded again every everyMs(route, state), or else only on navigation. */

const ROWS_MAX = 100; // of a table
const PARAMETERS = /^(namespace|type|name|key|prefix|cursor|from|order)=(.*)$/;

const views = { overview: {} };
let current; // { view, route, state, loadedAt, isLoading }; replaced by each navigation
let lastData;

const queryOf = (parameters) =>
    Object.entries(parameters)
        .filter(([, value]) => value !== undefined)
        .map((pair) => pair.join("="))
        .join("&");

function plain(encoded = "") {
    try {
        return decodeURIComponent(encoded);
    } catch {
        return encoded; // not UTF-8
    }
}

const fragmentOf = (route) => `#/${current.view}?${queryOf(route)}`.replace(/\?$/, "");

/* A link within the current view. */
function link(route, ...children) {
    const element = make("a", "", ...children);
    element.href = fragmentOf(route);
    return element;
}

const pageLinks = (route, next, parameter = "cursor") => [
    route[parameter] && link({ ...route, [parameter]: undefined }, "First page"),
    next && link({ ...route, [parameter]: next }, "Next page"),
];

/* What a list without rows means. */
function emptyNote(what, route, next) {
    if (next) return `No ${what} on this page. `;
    const which = route.cursor ? `No more ${what}` : `No ${what}`;
    return route.prefix ? `${which} start with “${plain(route.prefix)}”. ` : which + ". ";
}

// ---- requests ----

/* With X-Requested-With, a 401 opens no password dialog. */
async function fetchView(parameters, headers = { "X-Requested-With": "fetch" }) {
    const signal = headers["X-Requested-With"] && AbortSignal.timeout(PATIENCE_MS);
    const response = await fetch("v1/view?" + queryOf(parameters), { cache: "no-store", headers, signal }).catch(() => {
        throw new Error("the node is not responding");
    });
    if (response.ok) return response.json();
    throw Object.assign(new Error((await response.text()).trim()), { status: response.status });
}

/* Follows the pages of a list until it has `rowsMin` rows. A page can be empty and still have a successor. */
async function collect(parameters, rowsMin = ROWS_MAX, requestsMax = 5) {
    const owner = current;
    const list = { rows: [], next: parameters.cursor, requests: 0 };
    do {
        const page = await fetchView({ ...parameters, cursor: list.next });
        list.rows.push(...page.rows);
        list.next = page.next;
        list.requests++;
    } while (list.next && list.rows.length < rowsMin && list.requests < requestsMax && owner === current);
    return list;
}

// ---- showing ----

/* Empties all views but the overview. */
function clearView(note) {
    for (const part of document.querySelectorAll("[data-view]:not([data-view=overview])")) {
        part.querySelectorAll("table").forEach((table) => fill(table.id, []));
        part.querySelectorAll("[id$=-note]").forEach((element) => say(element, note));
    }
}

function showProblem(error) {
    const needsLogin = error?.status === 401;
    const login = "This node shows application data only to operators. Log in with a token as the password.";
    at("problem").hidden = !error;
    at("login").hidden = !needsLogin;
    say("problem-text", needsLogin ? login : error ? `Cannot load this view: ${error.message}.` : "");
}

function showView() {
    const { view, route, state } = current;
    if (state || views[view].showsWithoutState) views[view].show?.(state, lastData, route);
    arrange();
}

async function loadView() {
    const owner = current;
    let error;
    owner.isLoading = true;
    try {
        owner.state = await views[owner.view].load?.(owner.route, lastData);
    } catch (caught) {
        error = caught;
    }
    owner.isLoading = false;
    owner.isRefused = error?.status < 404; // a retry would fail too, and a denial is audited
    owner.hasFailed = error !== undefined && error.status !== 404;
    if (owner !== current) return;
    if (error?.status === 404) owner.state = undefined; // the rows were removed
    if (error && !owner.state) clearView("");
    showProblem(error);
    showView();
}

function updateView(data) {
    const everyMs = views[current.view].everyMs?.(current.route, current.state);
    const isDue = performance.now() - current.loadedAt > everyMs - EVERY_MS / 2;
    lastData = data;
    showView();
    if (current.isLoading || current.isRefused) return;
    if (current.loadedAt === undefined || current.hasFailed || isDue) {
        current.loadedAt = performance.now();
        loadView();
    }
}

function openView() {
    const [, path, query] = /^#?\/?([^?]*)\??(.*)$/.exec(location.hash);
    const view = Object.hasOwn(views, path) ? path : "overview";
    const pairs = query.split("&").map((pair) => PARAMETERS.exec(pair)?.slice(1));
    current = { view, route: Object.fromEntries(pairs.filter(Boolean)) };
    document.body.className = view === "overview" ? "" : "elsewhere";
    for (const anchor of at("views").children) {
        anchor.ariaCurrent = (anchor.hash.slice(2) || "overview") === view ? "page" : null;
    }
    for (const part of document.querySelectorAll("[data-view]")) {
        part.hidden = part.dataset.view !== view;
        part.querySelectorAll("input").forEach((input) => (input.value = plain(current.route.prefix)));
    }
    clearView("Loading …");
    views[view].open?.(current.route);
    showProblem();
    arrange();
    if (lastData) updateView(lastData);
}

function labelSearch(form, what) {
    form.firstChild.placeholder = what + " starts with …";
    form.firstChild.ariaLabel = what + " prefix";
}

for (const form of document.forms) {
    const input = Object.assign(make("input"), { type: "search", spellcheck: false, autocapitalize: "none" });
    form.append(input, make("button", "", "Search"));
    labelSearch(form, form.dataset.search);
    form.addEventListener("submit", (event) => {
        const prefix = encodeURIComponent(input.value) || undefined;
        event.preventDefault();
        window.history.pushState(null, "", fragmentOf({ ...current.route, prefix, cursor: undefined }));
        openView();
    });
}
at("login").addEventListener("click", () => fetchView({ what: "locks" }, {}).then(openView, showProblem));
addEventListener("hashchange", () => {
    openView();
    scrollTo(0, 0);
});
