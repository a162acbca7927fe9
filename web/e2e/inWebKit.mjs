// `xvfb-run node e2e/inWebKit.mjs`: signing in, encrypted chat with Chromium, a reload and an alert in Safari's engine.
import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { Browser, say, Server, signIn, until } from "./harness.mjs";
import { watchSiren } from "./tests/alerts.mjs";
import { alertTo } from "./tests/sound.mjs";
import { ENTER, WebKit } from "./webkit.mjs";

const [server, browser, webkit] = [await Server.start(), await Browser.start({ shell: true }), new WebKit()];
const message = (text) => webkit.find(`//*[contains(@class, "msg")][contains(., "${text}")]`);
try {
    const [anna, beat] = [await server.person("anna"), await server.person("beat", { admin: true })];
    await webkit.start(server.folder);
    await webkit.post("/url", { url: server.url });
    await webkit.evaluate(() => localStorage.setItem("alphorn.guide", "9999999999999"));
    await webkit.type('//input[@name="user"]', anna.name);
    await webkit.type('//input[@name="password"]', anna.password + ENTER);
    await webkit.find('//button[@aria-label="New chat"]');

    const chromium = await browser.visit(server);
    await signIn(chromium, beat);
    await chromium.click('button[aria-label="New chat"]');
    await chromium.fill('input[name="person"]', "anna");
    await chromium.click('.dlg footer button:has-text("Start")');
    await webkit.type('//button[contains(., "Accept")]', ENTER);
    await chromium.waitForSelector('.main[data-members="2"]');
    await say(chromium, "Is bed seven free?");
    for (const round of [1, 2, 3]) {
        await message("Is bed seven free?");
        await webkit.type("//textarea", `Answer ${round}${ENTER}`);
        await chromium.waitForSelector(`.msg:has-text("Answer ${round}")`);
        await webkit.post("/refresh");
        await message(`Answer ${round}`);
    }

    await webkit.evaluate(watchSiren);
    await webkit.evaluate(() =>
        setInterval(() => {
            globalThis.hasSounded ||= globalThis.sounding();
        }, 100),
    );
    await webkit.type("//textarea", "a");
    // WebKit allows any sound for some seconds after a key, or after a script of the driver.
    await sleep(12_000);
    const row = await alertTo(server, beat, anna);
    await until("the alert arrives", async () => ["on_device", "seen"].includes((await row()).stage));
    await sleep(5_000);
    assert.equal(await webkit.evaluate(() => globalThis.hasSounded), true);
    await webkit.type('//button[@data-digit="1"][not(@disabled)]', ENTER);
    await until("the answer", async () => (await row()).answer?.choice === 1);
    console.log("WebKit signs in, chats, reloads, sounds and answers");
} finally {
    await webkit.stop();
    await browser.stop();
    await server.stop();
}
