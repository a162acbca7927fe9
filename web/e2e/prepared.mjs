// Prepared accounts: a starting point that many tests share is built once in a run, and copied for each of them.
//
// The first test that needs one builds it through the client, as users would. Then the server's data folder and the
// storage of each browser are saved in the folder E2E_PREPARED, which lasts for one run. Every test, also the first,
// starts from a copy. That is like opening the browser again: it skips signing in, creating keys and creating rooms.
import { cpSync, existsSync, lstatSync, mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { allowCopies, readStorage } from "./browserStorage.mjs";
import { settled } from "./signs.mjs";
import { trafficOf } from "./traffic.mjs";
import { until } from "./until.mjs";

/**
 * @typedef {{ server: import("./harness.mjs").Server, browser: import("./harness.mjs").Browser }} World
 * @typedef {Record<string, object | undefined>} Devices The options of `Browser.visit`, by the name of the page.
 * @typedef {(world: World, devices: Devices) => Promise<Record<string, unknown>>} Build Returns pages, and plain data.
 */

/**
 * Returns a function with the result of `build`. A page is ready when it shows the selector `ready`.
 *
 * Call that function before anything else changes the server, because it replaces the data. On a server that has
 * accounts or settings of its own, and outside of `npm run e2e`, it calls `build`.
 * @param {string} name
 * @param {string} ready
 * @param {Build} build
 * @returns {(world: World, devices?: Devices) => ReturnType<Build>}
 */
export function prepared(name, ready, build) {
    return async (world, devices = {}) => {
        const { E2E_PREPARED: all } = process.env;
        if (!all || !world.server.isBlank) return build(world, devices);

        const folder = join(all, `${name}-${world.server.registration}`);
        if (!existsSync(folder)) await save(world, build, folder);
        return open(world, folder, ready, devices);
    };
}

/**
 * @param {World} world
 * @param {Build} build
 * @param {string} folder
 * @returns {Promise<void>}
 */
async function save({ server, browser }, build, folder) {
    const visit = (at, options) => browser.visit(at, { ...options, serviceWorkers: "block", prepare: allowCopies });
    const built = Object.entries(await build({ server, browser: { visit } }, {}));
    const pages = built.filter(([, value]) => value.goto);
    const saved = { values: Object.fromEntries(built.filter(([, value]) => !value.goto)), pages: {} };

    // A new account goes on creating its keys after the sign-in.
    for (const [, page] of pages) await settled(server, page);
    for (const [name, page] of pages) {
        saved.pages[name] = { path: new URL(page.url()).pathname, storage: await readStorage(page) };
        await page.context().close();
    }

    const draft = mkdtempSync(`${folder}-`);
    await server.kill("SIGTERM");
    cpSync(join(server.folder, "data"), join(draft, "data"), {
        recursive: true,
        filter: (path) => !lstatSync(path).isSocket(),
    });
    writeFileSync(join(draft, "browsers.json"), JSON.stringify(saved));

    try {
        renameSync(draft, folder);
    } catch (error) {
        // Another worker may have been faster.
        if (error.code !== "ENOTEMPTY") throw error;
    }
}

/**
 * @param {World} world
 * @param {string} folder
 * @param {string} ready
 * @param {Devices} devices
 * @returns {ReturnType<Build>}
 */
async function open({ server, browser }, folder, ready, devices) {
    await server.kill();
    rmSync(join(server.folder, "data"), { recursive: true });
    cpSync(join(folder, "data"), join(server.folder, "data"), { recursive: true });
    server.isBlank = false;
    await server.up();

    const { values, pages } = JSON.parse(readFileSync(join(folder, "browsers.json"), "utf8"));
    const visits = Object.entries(pages).map(async ([name, copy]) => {
        const page = await browser.visit(server, { ...devices[name], ...copy });
        // The client shows what it has stored before it has started.
        await Promise.all([page.waitForSelector(ready), until("the page has synced", () => trafficOf(page).syncs > 1)]);
        return [name, page];
    });
    return { ...values, ...Object.fromEntries(await Promise.all(visits)) };
}
