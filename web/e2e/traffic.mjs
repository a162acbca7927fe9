// What each page asks its server, for the waits that depend on it.

/**
 * `open` and `started` leave out the requests that wait for news, because one of them is always open.
 * @typedef {import("playwright-core").Request} Request
 * @typedef {{ open: Set<Request>, started: number, syncs: number, lastSync?: Request, token?: string }} Traffic
 */

/** @type {WeakMap<import("playwright-core").Page, Traffic>} */
const traffics = new WeakMap();

/**
 * Returns the record of a page's requests, which begins with the first call.
 * @param {import("playwright-core").Page} page
 * @returns {Traffic}
 */
export function trafficOf(page) {
    if (traffics.has(page)) return traffics.get(page);

    const traffic = { open: new Set(), started: 0, syncs: 0 };
    traffics.set(page, traffic);

    page.on("request", (request) => note(traffic, request));
    for (const end of ["requestfinished", "requestfailed"]) page.on(end, (request) => traffic.open.delete(request));
    return traffic;
}

/**
 * @param {Traffic} traffic
 * @param {Request} request
 */
function note(traffic, request) {
    const { authorization } = request.headers();
    if (authorization) traffic.token = authorization.slice("Bearer ".length);

    // The browser reports no end for the requests of the previous document.
    if (request.isNavigationRequest()) traffic.open.clear();

    if (/\/sync\?/.test(request.url())) {
        traffic.lastSync = request;
        traffic.syncs += 1;
    } else {
        traffic.open.add(request);
        traffic.started += 1;
    }
}
