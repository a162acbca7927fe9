// The tour of `alphorn demo`, as its guide describes it, and the demo's isolation from real data and phones.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { existsSync, rmSync } from "node:fs";
import { dirname, join } from "node:path";
import { Demo } from "../demo.mjs";
import { freePort, program, run, say, until } from "../harness.mjs";
import { look } from "../look.mjs";
import { expect } from "../signs.mjs";
import { accessible } from "./accessibility.mjs";

/** @typedef {import("playwright-core").Page} Page */

const LAPTOP = { width: 1280, height: 768 };
const PHONE = { width: 390, height: 844 };
/** How much of the screen's height a step may take. */
const BAR_SHARE_MAX = 0.25;

const press = (page, name) => page.getByRole("button", { name }).last().click();
const open = (page, name) => page.getByRole("link", { name }).first().click();
const openMenu = (page, name) => open(page.locator(".rail, .tabs"), name);
const message = (page, text) => page.locator(".msg", { hasText: text }).last();
const followLink = (page) => page.locator(".tour a").click();
const goOn = (page) => page.locator(".tour button").click();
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

/**
 * Waits for a step, or for its result. The scenes choose what it names, so they work in any language.
 * @returns {Promise<string[]>} The labels in its text.
 */
async function read(page, title, { isDone = false } = {}) {
    const bar = page.locator(".tour", { hasText: title, has: page.locator(isDone ? ".btn.pri" : ".btn:not(.pri)") });
    await expect(bar).toBeInViewport({ ratio: 1 });
    await look(page, `demo-${page.viewportSize().width}-${title.source.match(/\w+/)}${isDone ? "-done" : ""}`);

    assert.ok((await bar.boundingBox()).height < page.viewportSize().height * BAR_SHARE_MAX);
    return bar.locator("b").allInnerTexts();
}

/** On a phone, a chat hides the list and the main menu. */
async function leaveChat(page) {
    if (page.viewportSize().width === PHONE.width) await page.goBack();
}

/** @param {Page} page */
async function catchUp(page) {
    const [nextMention, mentions] = await read(page, /1 \w+ [67]/);
    await followLink(page);
    await expect(page.locator(".day.new")).toBeInViewport();
    await expect(message(page, "A bus has skidded")).toBeInViewport();
    await expect(message(page, "a second nurse")).not.toBeInViewport();
    await look(page, `demo-${page.viewportSize().width}-unread`);

    await press(page, nextMention);
    await expect(message(page, "a second nurse")).toBeInViewport();

    await leaveChat(page);
    await press(page.locator(".chips"), mentions);
    await expect(page.locator(".rrow.mention", { hasText: "Anouk" })).toBeVisible();
    await page.locator(".rrow.mention", { hasText: "Beat" }).click();
    await expect(message(page, "emergency generator")).toBeInViewport();
    await leaveChat(page);
}

/** @param {Page} page */
async function chat(page) {
    await read(page, /2 \w+ [67]/);
    await followLink(page);
    await page.getByRole("heading", { name: "Nadia Frei (simulated)" }).first().waitFor();
    await say(page, "How are things?");
    await message(page, "All is calm here").waitFor();
    await read(page, /2 \w+ [67]/, { isDone: true });
    await leaveChat(page);
}

/** @param {Page} page */
async function evacuate(page) {
    const [alerts, newAlert, template] = await read(page, /3 \w+ 6/);
    await openMenu(page, alerts);
    await open(page, newAlert);
    await open(page, template);
    await page.locator(".al-hold:enabled").press("Enter");
    await press(page.getByRole("dialog"), / 12 /);

    const [answer] = await read(page, /3 \w+ 6/, { isDone: true });
    const call = page.getByRole("alertdialog");
    await call.getByText("Room 412").waitFor();
    await press(call, answer);
}

/** @param {Page} page */
async function giveAllClear(page) {
    const [, , end] = await read(page, /4 \w+ 6/);
    await page.getByRole("heading", { name: "Evacuate Ward 4B" }).first().waitFor();
    await page
        .getByText(/: 1 \w+ 12/)
        .first()
        .waitFor();
    await page.locator(".al-recipients tr", { hasText: "Tomasz Nowak (simulated)" }).waitFor();
    await press(page, end);
    await press(page.getByRole("dialog"), end);
    await read(page, /4 \w+ 6/, { isDone: true });
}

/** @param {Page} page */
async function getApproval(page) {
    const [sign] = await read(page, /5 \w+ 6/);
    await followLink(page);
    await page.getByLabel(/^(Subject|Objet)/).fill("Reopen Ward 4B");
    await press(page, sign);

    const [exportProof] = await read(page, /5 \w+ 6/, { isDone: true });
    const [proof] = await Promise.all([page.waitForEvent("download"), press(page, exportProof)]);
    assert.match(await run(program(), ["approvals", "verify", await proof.path(), "--everyday"]), /@elif:/);
}

/** @param {Page} page */
async function rehearse(page) {
    const [, , start, send] = await read(page, /6 \w+ 6/);
    await followLink(page);
    await press(page, start);
    await press(page.getByRole("dialog"), send);
    await press(page, /Received|Bien reçu/);

    const [missed] = await read(page, /6 \w+ 6/, { isDone: true });
    const result = page.locator('[data-line="rehearsal/offline"]');
    await result
        .getByText(/22 \w+ 24/)
        .first()
        .waitFor();
    await result.getByText(missed).click();
    await result.getByText("Tomasz Nowak").waitFor();
    assert.equal(await page.getByText("Connection refused").count(), 0);
}

/** @param {Page} page */
async function takeOverFridge(page) {
    const [alerts, problems, takeOver, ...others] = await read(page, /That was the tour|La visite est terminée/);
    await expect(page.locator(".tour")).toContainText("NATS");
    await openMenu(page, alerts);
    for (const name of others) await page.getByRole("link", { name }).first().waitFor();
    await open(page, problems);

    const fridge = page.locator(".al-problem", { hasText: "Fridge of Ward 4B" });
    await page.getByText("I have moved the insulin").waitFor();
    await fridge.getByText(/(Taken by|Pris en charge par) Nadia/).waitFor();
    await press(page, takeOver);
    await fridge.getByText(/(Taken by|Pris en charge par) Marie/).waitFor();
}

/** A dialog at the start would block these scenes. */
async function followTour(page) {
    for (const scene of [catchUp, chat, evacuate, giveAllClear, getApproval, rehearse, takeOverFridge]) {
        await scene(page);
        await goOn(page);
    }
    await expect(page.locator(".tour")).toHaveCount(0);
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
    await expect(page.locator(".tour")).toContainText("Step 1 of 6");
    await accessible(page, "the tour");
    await followTour(page);

    await tryToConnectDevices(demo, (await sync).headers().authorization);
    await assert.rejects(run(program(), ["demo", "--data-dir", demo.folder]), /leave out --data-dir/);

    assert.equal(await demo.stop(), 0);
    assert.doesNotMatch(demo.log, /warning/);
    assert.ok(!existsSync(demo.folder));
    assert.ok(await isDown(demo.url));
}

async function inFrench({ server: demo, browser }) {
    const page = await demo.signIn(browser, { ...PHONE, language: "it-CH", guide: true });
    await expect(page.locator(".tour")).toContainText("Passo 1 di 6");

    await page.locator('.tabs a[href="/settings"]').click();
    await page.locator('a[href="/settings/appearance"]').click();
    await page.getByRole("radio", { name: "Français" }).click();
    await expect(page.locator(".tour")).toContainText(/Étape 1 sur 6.*Mention suivante/);

    await openMenu(page, "Discussions");
    await followTour(page);
    assert.doesNotMatch(demo.log, /warning/);
}

async function failover({ server: demo, browser }) {
    const page = await demo.signIn(browser, { ...PHONE, language: "de-CH" });
    await read(page, /1 von 7/);
    await goOn(page);
    await chat(page);
    for (const step of [3, 4, 5, 6, 7]) {
        await goOn(page);
        await read(page, new RegExp(`${step} von 7`));
    }

    await press(page, "Server A stoppen");
    await page.getByText("Server A ist offline").first().waitFor();
    await until("server A is down", () => isDown(demo.url));
    await read(page, /ausgefallen/);
    await followLink(page);
    await say(page, "Is anybody there?");
    await read(page, /ohne Server A angekommen/, { isDone: true });

    await press(page, "Server A starten");
    await read(page, /Rundgang/);
    await until("server A is back", async () => (await fetch(`${demo.url}/ready`)).ok);
    assert.doesNotMatch(demo.log, /warning/);

    await demo.stop("SIGKILL");
    await until("the watchdog has ended the node", () => isDown(demo.url));
    rmSync(demo.folder, { recursive: true, maxRetries: 5 });
}

export const tests = {
    "the tour leads from unread messages to an outage rehearsal": Object.assign(tour, {
        // A server that inherited this variable would not start.
        start: () => Demo.start({ env: { ALPHORN_DATA_DIR: "/dev/null/real-data" } }),
    }),
    "on a phone, the steps follow a change of language": Object.assign(inFrench, { start: () => Demo.start() }),
    "the visitor stops one of three servers and goes on writing": Object.assign(failover, {
        start: () => Demo.start({ nats: findNats() }),
    }),
};
