// A person in Chromium. Usage: browser.mjs URL NAME PASSWORD HZ
// Each line of input is a step in JSON. "done" is printed after signing in, and after each step.
import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { extname, join } from "node:path";
import { createInterface } from "node:readline";
import { withAudioDevices } from "../../../web/e2e/audioDevices.mjs";
import { Browser, say, signIn } from "../../../web/e2e/harness.mjs";

const PATIENCE_MS = Number(process.env.E2E_PATIENCE_MS ?? 180_000);
const LISTENING_MS = 1_500;
const TOLERANCE_HZ = 15;
const WIDE = { width: 1366, height: 768 };
const NARROW = { width: 390, height: 780 };

const [url, name, password, hz] = process.argv.slice(2);
const { E2E_BUILD: build, RINGING_LOOK: screenshots } = process.env;

async function prepare(context) {
    if (Number(hz)) await withAudioDevices({ hz: Number(hz) }).prepare(context);
    if (!build) return;

    // Chromium takes a page that comes from no address for one from the internet.
    await context.grantPermissions(["local-network-access"]);
    await context.route(new RegExp(`^${url}/(?![_.])`), (route) => {
        const request = route.request();
        const path = join(build, request.isNavigationRequest() ? "index.html" : new URL(request.url()).pathname);
        return extname(path) && existsSync(path) ? route.fulfill({ path }) : route.continue();
    });
}

const browser = await Browser.start({ serviceWorker: false, overloads: true, flags: ["--ignore-certificate-errors"] });
const page = await browser.visit({ url }, { ...WIDE, prepare });
page.setDefaultTimeout(PATIENCE_MS);
page.on("console", (message) => message.type() === "error" && console.error(message.text(), message.location().url));

const isNear = (one, other) => Math.abs(one - other) < TOLERANCE_HZ;
const playedPitches = () => page.evaluate(() => globalThis.played.map((one) => Math.round(one.hz)));
// The list of chats has the text, too, but cuts it off.
const visible = (text, on = page) => on.getByText(text).and(on.locator(":visible:not(.side *)")).first();

/** Waits until the speakers play all `wanted` pitches, and no `unwanted` one. */
async function hears(wanted, unwanted) {
    let played;
    for (const end = Date.now() + PATIENCE_MS; Date.now() < end; ) {
        const before = (await playedPitches()).length;
        await page.waitForTimeout(LISTENING_MS);
        played = [...new Set((await playedPitches()).slice(before))];

        const isPlayed = (pitch) => played.some((one) => isNear(one, pitch));
        if (wanted.every(isPlayed) && !unwanted.some(isPlayed)) return;
    }
    assert.fail(`expected ${wanted} Hz, found ${played}`);
}

async function look(title, on = page) {
    for (const size of screenshots ? [NARROW, WIDE] : []) {
        await on.setViewportSize(size);
        await on.screenshot({ path: `${screenshots}/${name}-${title}-${size.width}.png` });
    }
}

const steps = {
    alerted: (title) => page.getByRole("alertdialog", { name: title }).waitFor(),
    opens: (path) => page.goto(new URL(path, url).href),
    presses: (label) => page.getByRole("button", { name: label }).last().click(),
    clicks: (role, label) => page.getByRole(role, { name: label }).last().click(),
    fills: (label, text) => page.getByLabel(label).fill(text),
    writes: (text) => say(page, text),
    reads: (text) => visible(text).waitFor(),
    hears,
    looks: look,
    "passes the lobby": async () => {
        await page.click(".dlg footer button");
        await page.waitForSelector('.call[data-status="joined"]');
    },
    "presses for": (person, label) =>
        page.locator(".call-people li", { hasText: person }).getByRole("button", { name: label }).click(),
    "sees no": (selector) => page.locator(selector).first().waitFor({ state: "hidden" }),
    "forgets sounds": () => page.evaluate(() => void globalThis.played.splice(0)),
    "has heard": (pitch) =>
        page.waitForFunction(
            ([wanted, tolerance]) => globalThis.played.some((one) => Math.abs(one.hz - wanted) < tolerance),
            [pitch, TOLERANCE_HZ],
        ),
    "has not heard": async (pitch) => assert.ok(!(await playedPitches()).some((one) => isNear(one, pitch))),
    "reads as a guest": async (link, ...texts) => {
        const guest = await browser.visit({ url: link }, { ...WIDE, prepare });
        for (const text of texts) await visible(text, guest).waitFor();

        await look("guest", guest);
        await guest.context().close();
    },
};

await signIn(page, { name, password });
console.log("done");

for await (const line of createInterface({ input: process.stdin })) {
    const [step, ...values] = JSON.parse(line);
    try {
        await steps[step](...values);
    } catch (error) {
        await look("failure");
        throw error;
    }
    console.log("done");
}
await browser.chromium.close();
