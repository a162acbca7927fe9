// Assertions that retry, and signs that a page has got past a point.
//
// A slow page satisfies "nothing has happened" after any pause. So a test first waits for something that comes later than
// what it rules out: best a sign of its own subject, and otherwise one of these.
import { randomUUID } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { expect as base } from "@playwright/test";
import { PATIENCE_MS, until } from "./until.mjs";
import { trafficOf } from "./traffic.mjs";

/** @typedef {import("playwright-core").Page} Page */

/** The account data that `settled` sends through a page's sync. */
const MARKER = "org.example.marker";

export const expect = base.configure({ timeout: PATIENCE_MS });

/**
 * Pauses where the time itself is the input, such as a long press or the length of an outage. It proves nothing.
 * @type {(ms: number) => Promise<void>}
 */
export const letTimePass = sleep;

/**
 * Waits until the page has drawn its state. The first frame can have been planned before the last change.
 * @param {Page} page
 * @returns {Promise<void>}
 */
export function drawn(page) {
    return page.evaluate(() => new Promise((resolve) => requestAnimationFrame(() => requestAnimationFrame(resolve))));
}

/**
 * Waits until the page can be closed without a warning, because it has stored its drafts and unsent messages.
 * @param {Page} page
 * @returns {Promise<void>}
 */
export async function saved(page) {
    await until("the page has nothing unsaved", () =>
        page.evaluate(() => dispatchEvent(new Event("beforeunload", { cancelable: true }))),
    );
}

/**
 * Waits until the page has handled all that the server has for it, and needs no further request to show it. That says
 * nothing about work which waits for a timer.
 * @param {import("./harness.mjs").Server} server
 * @param {Page} page
 * @returns {Promise<void>}
 */
export async function settled(server, page) {
    const traffic = trafficOf(page);

    await until("the page makes no further request", async () => {
        const [wasQuiet, started] = [traffic.open.size === 0, traffic.started];
        await passMarker(server, page);
        await drawn(page);
        return wasQuiet && traffic.started === started;
    });
}

/**
 * The client syncs again when it has handled a response. So its next request shows that it has got past the marker.
 * @param {import("./harness.mjs").Server} server
 * @param {Page} page
 * @returns {Promise<void>}
 */
async function passMarker(server, page) {
    const headers = { Authorization: `Bearer ${await server.watcherToken(page)}` };
    const ask = async (method, path, body) => {
        const response = await fetch(`${server.api}/_matrix/client/v3${path}`, { method, headers, body });
        if (!response.ok) throw new Error(`${path}: ${response.status} ${await response.text()}`);
        return response.json();
    };
    const { user_id: user } = await ask("GET", "/account/whoami");

    const marker = randomUUID();
    const [response] = await Promise.all([
        page.waitForResponse(async (one) => /\/sync\?/.test(one.url()) && (await textOf(one)).includes(marker)),
        ask("PUT", `/user/${encodeURIComponent(user)}/account_data/${MARKER}`, JSON.stringify({ marker })),
    ]);

    await until("the page syncs again", () => trafficOf(page).lastSync !== response.request());
}

/**
 * A request that the page has given up has no body.
 * @param {import("playwright-core").Response} response
 * @returns {Promise<string>}
 */
function textOf(response) {
    return response.text().catch(() => "");
}
