// `node e2e/firstDay.mjs URL`: goes from the setup page of an installed server to an encrypted message, a call and an alert.
// `cargo xtask package test` runs it with the address that the installation prints.
import assert from "node:assert/strict";
import { Browser, consoleErrors } from "./harness.mjs";
import { withMedia } from "./media.mjs";
import { ANNA, BEAT, hearEachOther, press } from "./tests/calls.mjs";
import { twoPeopleTalk } from "./tests/first-start.mjs";

const button = (page, name) => page.getByRole("button", { name, exact: true });

async function call(a, b) {
    await button(a, "Call").click();
    await b.click('.call-card button:has-text("Answer")');
    await hearEachOther(a, b, "in their first call");
    await press(b, "Leave");
    await b.waitForSelector(".call", { state: "detached" });
}

async function alert(a, b) {
    await a.click('.rail a:has-text("Admin")');
    await button(a, "Send test alert").click();
    await button(a, "Send").click();
    await b.getByRole("button", { name: "Received" }).first().click();
}

// As if the devices trusted the server's own authority. The call must not take all processor time from the server.
const browser = await Browser.start({ flags: ["--ignore-certificate-errors"], overloads: true });
const devices = [ANNA, BEAT].map((media) => withMedia(media, { checked: true }));
const visit = (server, options) => browser.visit(server, { ...options, ...devices.shift() });
try {
    const [a, b] = await twoPeopleTalk({ server: { url: process.argv[2] }, browser: { visit } });
    await call(a, b);
    await alert(a, b);
    assert.deepEqual(browser.faults, []);
} catch (error) {
    for (const page of browser.chromium.contexts().flatMap((context) => context.pages()))
        console.error(`--- ${page.url()}\n${await page.innerText("body").catch(String)}`, consoleErrors(page));
    throw error;
} finally {
    await browser.stop();
}
