// The tour of `alphorn demo`, as its guide describes it, and the demo's isolation from real data and phones.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { existsSync, rmSync } from "node:fs";
import { dirname, join } from "node:path";
import { Demo } from "../demo.mjs";
import { freePort, program, run, say, until } from "../harness.mjs";
import { look } from "../look.mjs";

/** @typedef {import("playwright-core").Page} Page */

const LAPTOP = { width: 1366, height: 768 };
const PHONE = { width: 390, height: 844 };

const press = (page, name) => page.getByRole("button", { name }).last().click();
const open = (page, name) => page.getByRole("link", { name }).first().click();
const openMenu = (page, name) => open(page.locator(".rail, .tabs"), name);
const message = (page, text) => page.locator(".msg", { hasText: text }).last().waitFor();
const isDown = (url) =>
    fetch(url).then(
        () => false,
        () => true,
    );
const findNats = () =>
    process.env.ALPHORN_NATS_SERVER ??
    execFileSync(join(dirname(program()), "xtask"), ["nats"])
        .toString()
        .trim();

/** @type {(page: Page, text: string) => Promise<void>} */
async function returnToTour(page, text) {
    await openMenu(page, "Chats");
    await page.locator(".side").getByText("Tour", { exact: true }).click();
    await message(page, text);
}

/** @param {Page} page */
async function chat(page) {
    await open(page.locator(".msg"), "Write to Nadia");
    await page.getByRole("heading", { name: "Nadia Frei (simulated)" }).first().waitFor();
    await say(page, "How are things?");
    await message(page, "All is calm here");
    await look(page, "demo-chat");
}

/** @param {Page} page */
async function evacuate(page) {
    await openMenu(page, "Alerts");
    await open(page, "New alert");
    await open(page, "Evacuate Ward 4B");
    await look(page, "demo-new-alert");
    await page.locator(".al-hold:enabled").press("Enter");
    await press(page.getByRole("dialog"), "Alert 12 people");

    const call = page.getByRole("alertdialog", { name: "Help needed" });
    await call.getByText("Room 412").waitFor();
    await press(call, "I'll handle it");

    await page.getByText("Missing: 1 of 12").first().waitFor();
    await page.locator(".al-recipients tr", { hasText: "Tomasz Nowak (simulated)" }).waitFor();
    await look(page, "demo-board");
    await press(page, "End alert");
    await press(page.getByRole("dialog"), "End alert");
    await page.getByText(/^Live, /).waitFor({ state: "detached" });
}

/** @param {Page} page */
async function getApproval(page) {
    await open(page.locator(".msg"), "Ask Elif for approval");
    await page.getByLabel("Subject").fill("Reopen Ward 4B");
    await press(page, "Sign and send");

    const [proof] = await Promise.all([page.waitForEvent("download"), press(page, "Export proof")]);
    assert.match(await run(program(), ["approvals", "verify", await proof.path(), "--everyday"]), /@elif:/);
    await look(page, "demo-approval");
}

/** @param {Page} page */
async function rehearse(page) {
    await openMenu(page, "Admin");
    await press(page, "Rehearse an outage");
    await press(page.getByRole("dialog"), "Send");
    await press(page, "Received");

    const result = page.locator('[data-line="rehearsal/offline"]');
    await result.getByText("22 of 24").first().waitFor();
    await result.getByText("Not reached, and why").click();
    await result.getByText("Tomasz Nowak").waitFor();
    assert.equal(await page.getByText("Connection refused").count(), 0);
    await look(page, "demo-ready");
}

/** @param {Page} page */
async function takeOverFridge(page) {
    await openMenu(page, "Alerts");
    await open(page, "Problems");
    await page.getByText("I have moved the insulin").waitFor();
    await page.locator(".al-problem", { hasText: "Fridge of Ward 4B" }).getByText("Taken by Nadia").waitFor();
    await look(page, "demo-handover");
    await press(page, "Take over");
    await page.locator(".al-problem", { hasText: "Fridge of Ward 4B" }).getByText("Taken by Marie").waitFor();
}

/** @type {(demo: Demo, authorization: string) => Promise<void>} */
async function tryToConnectDevices(demo, authorization) {
    const address = `127.0.0.1:${await freePort()}`;
    const attempts = {
        phone_system: { address, transport: "tcp", user: "4999", extensions: ["4000-4999"] },
        mail_intake: { listen: address, networks: ["127.0.0.0/8"] },
    };

    for (const [setting, body] of Object.entries(attempts)) {
        const url = `${demo.url}/_alphorn/v1/alerts/${setting}`;
        const headers = { authorization };
        const response = await fetch(url, { method: "PUT", headers, body: JSON.stringify(body) });

        assert.match(await response.text(), /M_FORBIDDEN.*allow_device_setup/);
        assert.equal((await (await fetch(url, { headers })).json()).settings, null);
    }
}

async function tour({ server: demo, browser }) {
    const page = await demo.signIn(browser, { ...LAPTOP, guide: true });
    const sync = page.waitForRequest(/\/sync/);
    await page.getByRole("dialog").waitFor();
    await look(page, "demo-first");
    await page.getByRole("dialog").press("Escape");
    await look(page, "demo-welcome");

    await chat(page);
    await returnToTour(page, "Step 2 of 5");
    await evacuate(page);
    await returnToTour(page, "Step 4 of 5");
    await getApproval(page);
    await returnToTour(page, "Step 5 of 5");
    await rehearse(page);
    await returnToTour(page, "That was the tour");
    await message(page, "That needs a NATS server");
    await look(page, "demo-end");
    await takeOverFridge(page);

    await tryToConnectDevices(demo, (await sync).headers().authorization);
    await assert.rejects(run(program(), ["demo", "--data-dir", demo.folder]), /leave out --data-dir/);

    assert.equal(await demo.stop(), 0);
    assert.doesNotMatch(demo.log, /warning/);
    assert.ok(!existsSync(demo.folder));
    assert.ok(await isDown(demo.url));
}

async function failover({ server: demo, browser }) {
    const page = await demo.signIn(browser, PHONE);
    await look(page, "demo-phone-welcome");
    for (const step of [2, 3, 4, 5, 6]) {
        await say(page, "Next");
        await message(page, `Step ${step} of 6`);
    }

    await say(page, "stop");
    await until("node 1 is down", () => isDown(demo.url));
    await say(page, "Is anybody there?");
    await message(page, "Your message has arrived without node 1");
    await look(page, "demo-phone-failover");

    await say(page, "start");
    await message(page, "That was the tour");
    await until("node 1 is back", async () => (await fetch(`${demo.url}/ready`)).ok);
    assert.doesNotMatch(demo.log, /warning/);

    await demo.stop("SIGKILL");
    await until("the watchdog has ended the node", () => isDown(demo.url));
    rmSync(demo.folder, { recursive: true, maxRetries: 5 });
}

export const tests = {
    "the tour leads from a chat to an outage rehearsal": Object.assign(tour, {
        // A server that inherited this variable would not start.
        start: () => Demo.start({ env: { ALPHORN_DATA_DIR: "/dev/null/real-data" } }),
    }),
    "the visitor stops one of three nodes and goes on writing": Object.assign(failover, {
        start: () => Demo.start({ nats: findNats() }),
    }),
};
