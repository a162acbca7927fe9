// `PASSWORD=… node e2e/in-the-morning.mjs URL [FOLDER]`: two people use a server that is under load, and may restart.
// They sign in, chat until a critical alert arrives, answer it, and chat again. FOLDER receives the screenshots.
// The accounts visitor1 and visitor2 have to be members of the rooms "Team 0" and "Everybody".
import assert from "node:assert/strict";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { Browser, until } from "./harness.mjs";
import { openRoom, reads } from "./shifts.mjs";

const ALERT_WAIT_MS = 60 * 60_000;
const PAUSE_MS = 3_000;
const VISITORS = [
    { name: "visitor1", width: 390, height: 844 },
    { name: "visitor2", width: 1366, height: 768 },
];
const ALERT = "dialog.al-full";

const [url, folder = fileURLToPath(new URL("../test-results/morning", import.meta.url))] = process.argv.slice(2);
const password = process.env.PASSWORD;
if (!url || !password) {
    console.error("usage: PASSWORD=… node e2e/in-the-morning.mjs URL [FOLDER]");
    process.exit(2);
}

const log = (text) => console.log(`${new Date().toISOString()} ${text}`);
const photograph = ({ name, page }, moment) => page.screenshot({ path: join(folder, `${name}-${moment}.png`) });

/** Presses a button until `isDone`, as people do when the server was away. */
async function insist(page, button, what, isDone) {
    let pressedAt = 0;

    await until(what, async () => {
        if (await isDone()) return true;
        if (Date.now() - pressedAt < PAUSE_MS) return false;

        await page.click(button, { timeout: PAUSE_MS });
        if (pressedAt > 0) log(`pressed again: ${what}`);
        pressedAt = Date.now();
    });
}

async function arrive(browser, visitor) {
    const { name, width, height } = visitor;
    await until("the server answers", async () => (await fetch(url)).ok);
    const page = await browser.visit({ url }, { width, height });
    visitor.page = page;

    await page.fill('input[name="user"]', name);
    await page.fill('input[name="password"]', password);
    const startedAt = Date.now();
    await insist(page, 'form:has([name="user"]) [type="submit"]', `${name} signs in`, async () => {
        // The generator has registered these accounts with the password itself.
        await (await page.$('button:has-text("Send my password")'))?.click();
        return page.$(".side, .tabs");
    });

    await page.waitForSelector('.rrow:has-text("Team 0")');
    log(`${name} has signed in after ${Date.now() - startedAt} ms`);
}

async function answerAlert(visitor) {
    const { name, page } = visitor;
    await page.waitForSelector(ALERT, { timeout: ALERT_WAIT_MS });
    log(`${name} sees the alert`);
    await photograph(visitor, "alert");

    const isAnswer = (response) => response.url().endsWith("/answer") && response.ok();
    await Promise.all([
        page.waitForResponse(isAnswer),
        insist(page, `${ALERT} [data-digit="1"]`, `${name} answers`, () => page.isHidden(ALERT)),
    ]);

    log(`${name} has answered the alert`);
    visitor.hasAnswered = true;
}

/** The alert can take the keyboard at any moment. */
function fill(page, field, text) {
    return until(`"${text}" is typed`, async () => {
        await page.fill(field, text);
        return (await page.inputValue(field)) === text;
    });
}

async function openChat([phone, desk]) {
    await desk.page.click('button[aria-label="New chat"]');
    await fill(desk.page, 'input[name="person"]', phone.name);
    await insist(desk.page, '.dlg footer button:has-text("Start")', "the chat starts", () =>
        desk.page.$(".cmp textarea"),
    );

    // Only where strangers can register does a chat have to be accepted.
    const row = `.rrow:has-text("${desk.name}")`;
    const entrance = `${row} button:has-text("Accept"), ${row}:not(.invitation)`;
    await insist(phone.page, entrance, "the chat opens", () => phone.page.$(".cmp textarea"));
}

/** Returns the time from pressing Send until the other person sees the text. */
async function deliver(from, to, text) {
    await fill(from.page, ".cmp textarea", text);
    await from.page.click('.cmp button[aria-label="Send"]');
    const sentAt = Date.now();

    const isShown = (words) => document.querySelector(".tl")?.textContent.includes(words) && Date.now();
    const shownAt = await to.page.waitForFunction(isShown, text);
    const tookMs = (await shownAt.jsonValue()) - sentAt;

    await reads(from.page, text);
    assert.equal(await to.page.locator(".msg", { hasText: text }).count(), 1, `"${text}" is shown once`);
    log(`${from.name} to ${to.name}: ${tookMs} ms`);

    return tookMs;
}

async function chat(visitors) {
    await openChat(visitors);

    const times = [];
    const exchange = async () => {
        for (const [from, to] of [visitors, visitors.toReversed()]) {
            await sleep(PAUSE_MS);
            times.push(await deliver(from, to, `Message ${times.length + 1} of this morning`));
        }
    };

    while (!visitors.every(({ hasAnswered }) => hasAnswered)) await exchange();
    await exchange();

    times.sort((one, other) => one - other);
    log(`${times.length} messages: median ${times[Math.floor(times.length / 2)]} ms, longest ${times.at(-1)} ms`);
}

async function lookAround(visitors) {
    for (const visitor of visitors) await photograph(visitor, "chat");

    const [, desk] = visitors;
    for (const room of ["Team 0", "Everybody"]) {
        await openRoom(desk.page, room);
        await sleep(PAUSE_MS);
        await photograph(desk, room.toLowerCase().replace(" ", "-"));
    }
}

const browser = await Browser.start({ shell: true });
try {
    await Promise.all(VISITORS.map((visitor) => arrive(browser, visitor)));
    await Promise.all([chat(VISITORS), ...VISITORS.map(answerAlert)]);
    await lookAround(VISITORS);

    assert.deepEqual(browser.faults, []);
    log(`passed; screenshots are in ${folder}`);
} catch (error) {
    await Promise.allSettled(VISITORS.filter(({ page }) => page).map((visitor) => photograph(visitor, "failure")));
    throw error;
} finally {
    await browser.stop();
}
