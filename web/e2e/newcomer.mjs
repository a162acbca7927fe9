// Anna writes in her ward's room. Then a newcomer opens a link on her phone, reads that message, and replies.
// tests/clients/channels starts it, and sends the link. The last line of output lists the newcomer's actions.
import assert from "node:assert/strict";
import { json } from "node:stream/consumers";
import { Browser, signIn } from "./harness.mjs";
import { look } from "./look.mjs";
import { button, openWard, reads, write } from "./shifts.mjs";

const EARLIER = "The handover is at two.";
const PHONE = { width: 390, height: 780, isMobile: true, hasTouch: true, guide: true };

const [url, password, aheadSeconds] = process.argv.slice(2);
const skewMs = Number(aheadSeconds) * 1_000;

async function enter(phone, link, name) {
    const actions = {
        "open the link": () => phone.goto(link),
        "type the username": () => phone.getByLabel("Username or work e-mail").fill(name),
        "tap Sign in": () => button(phone, "Sign in").tap(),
        "tap the room": () => phone.locator(".rrow", { hasText: "Ward 4" }).tap(),
    };

    for (const act of Object.values(actions)) await act();
    return Object.keys(actions);
}

const browser = await Browser.start();
try {
    const desk = await browser.visit({ url }, { skewMs });
    await signIn(desk, { name: "anna", password });
    await openWard(desk);
    await write(desk, EARLIER);
    console.log("written");

    const { link, name, reply } = await json(process.stdin);
    const phone = await browser.visit({ url }, { ...PHONE, skewMs });
    const actions = await enter(phone, link, name);
    await reads(phone, EARLIER);
    await write(phone, reply);
    await reads(desk, reply);

    await phone.getByText("finish setting up").waitFor();
    await look(phone, "newcomer-room");
    assert.equal(await phone.getByRole("dialog").count(), 0);
    assert.deepEqual(browser.faults, []);
    console.log(JSON.stringify(actions));
} catch (error) {
    const pages = browser.chromium.contexts().flatMap((context) => context.pages());
    for (const [index, page] of pages.entries()) await look(page, `newcomer-failure-${index}`);
    throw error;
} finally {
    await browser.stop();
}
