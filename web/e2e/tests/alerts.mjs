// Alerts from start to end: roles, a template, sending, the full-screen alert, a link, the board, and the withdrawal.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { createServer } from "node:http";
import { json } from "node:stream/consumers";
import { consoleErrors, signIn, until } from "../harness.mjs";
import { look, lookAtBothWidths } from "../look.mjs";
import { letTimePass, settled } from "../signs.mjs";
import { adminPage } from "./admin.mjs";

const PHONE = { width: 360, height: 740 };
const DESKTOP = { width: 1366, height: 768 };

const button = (page, name) => page.getByRole("button", { name }).last();
const open = (page, name) => page.getByRole("link", { name }).first().click();
const figure = (page, status, count) => page.waitForSelector(`[data-figure="${status}"] b:text-is("${count}")`);

/** Starts an SMS gateway for the server, and returns the texts that arrive there. */
async function smsGateway(server) {
    const texts = [];
    const gateway = createServer(async (request, response) => {
        texts.push((await json(request)).text);
        response.end();
    });
    await new Promise((resolve) => gateway.listen(0, "127.0.0.1", resolve));
    server.guests.push({ kill: () => gateway.close() });
    const url = `http://127.0.0.1:${gateway.address().port}/{digits}`;
    server.settings.push(
        'alerts.sms_prefixes=["+41"]',
        `alerts.sms_gateways=[{name="Modem", url="${url}", body='{"text":"{text}"}'}]`,
    );
    await server.kill();
    await server.up();
    return texts;
}

/** Runs in the page: `sounding()` returns true while a siren plays. */
export function watchSiren() {
    const playing = new Set();
    globalThis.OscillatorNode = class extends OscillatorNode {
        start() {
            playing.add(this);
            super.start();
        }
        stop() {
            playing.delete(this);
            super.stop();
        }
    };
    globalThis.sounding = () => [...playing].some(({ context }) => context.state === "running");
}

async function prepare(server) {
    const root = await server.person("root", { admin: true });
    const mirjam = await server.person("mirjam", { shown: "Mirjam Oberholzer" });
    const anna = await server.person("anna");
    const people = [
        { username: "anna", display_name: "Anna Meier", department: "Intensive care", site: "Seeburg" },
        { username: "ben", display_name: "Ben Caduff", department: "Emergency", phone: "+41 79 555 01 02" },
        { username: "cleo", display_name: "Cleo Dubuis", department: "Emergency", phone: "4401" },
    ].map((person) => ({ ...person, role: "Nurse" }));
    const admin = await server.admin(root);
    await admin("POST", "/people/import", { people });
    const roles = { sender: "critical", officer: true, planner: true };
    await admin("PUT", `/../../v1/alerts/roles/${mirjam.id}`, roles);
    const second = await server.admin(await server.person("second", { admin: true }));
    await second("POST", `/../../v1/alerts/roles/${mirjam.id}/confirm`, roles);
    await admin("PUT", `/../../v1/alerts/roles/${root.id}`, { planner: true });
    const quiet = { on: true, from: "00:00", to: "23:59", until: Date.now() + 3_600_000 };
    await (await server.as(anna))("PUT", `/user/${anna.id}/account_data/io.alphorn.quiet_hours`, quiet);
    return { mirjam, anna };
}

async function createTemplate(desk) {
    await adminPage(desk, "Roles");
    await look(desk, "alerts-roles");
    await button(desk, "Confirm").click();
    await button(desk, "Confirm").waitFor({ state: "detached" });
    await open(desk, "Alerts");
    await open(desk, "Templates");
    await open(desk, "Code team");
    await button(desk.getByRole("group", { name: "To whom" }), "Add recipients").click();
    await button(desk, "Nurse Role").click();
    await desk.getByText("1 person cannot be reached").waitFor();
    await look(desk, "alerts-template");
    await button(desk, "Save").click();
    await desk.getByText("Start from an example").waitFor();
}

async function compose(desk, place) {
    await open(desk, "New alert");
    await desk.waitForSelector(".al-tile kbd");
    await desk.keyboard.press("1");
    await desk.getByLabel("Location").fill(place);
}

async function answerByLink(page, texts) {
    await page.goto(await until("a link", () => /http\S+/.exec(texts.join(" "))?.[0]));
    await page.getByLabel("I cannot come").check();
    await page.fill("[name=digits]", await page.textContent("label b"));
    await button(page, "Send answer").click();
    await page.getByText("Your answer: I cannot come").waitFor();
    await look(page, "alerts-link");
    await page.close();
}

async function checkReports(desk) {
    const [download] = await Promise.all([desk.waitForEvent("download"), button(desk, "Export as CSV").click()]);
    assert.match(readFileSync(await download.path(), "utf8"), /"Ben Caduff".*"I cannot come".*link/);
    await desk.evaluate(() => Object.assign(globalThis, { print: () => undefined }));
    await button(desk, "Print report").click();
    await desk.emulateMedia({ media: "print" });
    await desk.waitForSelector('.al-report tr:has-text("Cleo Dubuis"):has-text("by phone")');
    await look(desk, "alerts-report", { full: true });
    await desk.emulateMedia({ media: "screen" });
}

async function unreadCount(api) {
    const { rooms } = await api("GET", "/sync");
    return Object.values(rooms.join).reduce((sum, room) => sum + room.unread_notifications.notification_count, 0);
}

async function answerUrgent(api, phone) {
    const steps = [{ audience: [{ kind: "site", id: "Seeburg" }], wait_seconds: 600 }];
    const words = {
        title: "Lift 2 steht still",
        text: "Bitte Betten über Lift 3 führen.",
        answers: ["Verstanden", "Brauche Hilfe"],
    };
    const plan = { ...words, severity: "urgent", steps, lifetime_seconds: 3_600 };
    const { id } = await api("POST", "/../../v1/alerts", { transaction_id: "urgent", plan });
    const card = phone.getByRole("region", { name: plan.title });
    await button(card, "Brauche Hilfe").click({ trial: true });
    await look(phone, "alerts-urgent");
    assert.equal(await phone.locator('.toast:has-text("Lift 2")').count(), 0);
    await button(card, "Brauche Hilfe").click();
    await card.waitFor({ state: "detached" });
    assert.deepEqual((await api("GET", `/../../v1/alerts/${id}`)).answer_counts, [0, 1]);
}

/** The sender's own alert leaves her screen free, unless it is a test for her alone. */
async function sendToSelf(api, desk, sender) {
    const steps = [{ audience: [{ kind: "person", id: sender.id }], wait_seconds: 600 }];
    const plan = { title: "Smoke", severity: "critical", answers: ["I am safe"], steps, lifetime_seconds: 3_600 };
    await api("POST", "/../../v1/alerts", { transaction_id: "own", plan });
    await open(desk, "Chats");
    await desk.getByRole("region", { name: "Smoke" }).waitFor();
    await open(desk, "Alerts");
    await open(desk, "Smoke");
    const own = desk.getByRole("group", { name: "You haven’t answered yet" });
    await own.waitFor();
    await lookAtBothWidths(desk, "alerts-own");
    await button(own, "I am safe").click();
    await figure(desk, "answered", 1);
    await api("POST", "/../../v1/alerts", { transaction_id: "test", plan, only_me: true });
    await desk.getByRole("alertdialog", { name: "DRILL Smoke" }).waitFor();
}

async function scene({ server, browser }) {
    const texts = await smsGateway(server);
    const { mirjam, anna } = await prepare(server);
    const desk = await browser.visit(server, DESKTOP);
    await signIn(desk, mirjam);
    const phone = await browser.visit(server, {
        ...PHONE,
        language: "de-CH",
        prepare: (context) => context.addInitScript(watchSiren),
    });
    await signIn(phone, anna);
    await createTemplate(desk);

    await compose(desk, "Ward 4, room 401");
    await look(desk, "alerts-compose");
    await button(desk, "Hold to alert 3 people").hover();
    await desk.mouse.down();
    await phone.getByRole("alertdialog", { name: "Code team: Ward 4, room 401" }).waitFor();
    await desk.mouse.up();
    await until("the siren", () => phone.evaluate(() => globalThis.sounding()));
    await phone.waitForSelector("[data-digit]:enabled");
    await look(phone, "alerts-critical");

    // A dialog that opens below the alert does not hide it from screen readers.
    await phone.locator('button[aria-label="Neuer Chat"]').dispatchEvent("click");
    await phone.waitForSelector('#root [aria-hidden="true"][data-base-ui-inert], #root[aria-hidden="true"]', {
        state: "attached",
    });
    assert.equal(await phone.getByRole("alertdialog").count(), 1);

    // Somebody who goes on typing a message neither answers nor dismisses the alert.
    await phone.keyboard.type("bed 32\n");
    await phone.keyboard.press("Escape");
    await answerByLink(await phone.context().newPage(), texts);
    await figure(desk, "answered", 1);
    await figure(desk, "no_answer", 1);
    // The board starts with those who are missing, whether they were reached or not.
    for (const name of ["Cleo Dubuis", "Anna Meier"])
        await desk.waitForSelector(`.al-recipients tr:has-text("${name}")`);
    const topOf = async (selector) => (await desk.locator(selector).boundingBox()).y;
    assert.ok((await topOf(".al-recipients")) < (await topOf(".al-figures")));
    await lookAtBothWidths(desk, "alerts-board");
    await settled(server, phone);
    const asAnna = await server.as(anna);
    assert.equal(await unreadCount(asAnna), 1);
    // A digit only answers after a pause in the typing.
    await letTimePass(1_000);
    await phone.keyboard.type("1\n");
    await until("the answered alert to be read", async () => (await unreadCount(asAnna)) === 0);
    await until("silence", () => phone.evaluate(() => !globalThis.sounding()));
    await button(phone.getByRole("dialog"), "Schliessen").click();
    await button(desk.locator('tr:has-text("Cleo Dubuis")'), "Enter answer").click();
    await desk.getByLabel("How do you know?").fill("by phone");
    await button(desk, "Save").click();
    await figure(desk, "answered", 3);
    assert.deepEqual(await desk.locator(".al-counts dd").allTextContents(), ["2", "1"]);
    await desk.waitForSelector('tr:has-text("Ben Caduff")');
    await checkReports(desk);

    await compose(desk, "Lobby");
    await desk.getByRole("switch", { name: "Drill" }).check();
    await button(desk, "Start drill").click();
    await button(desk.getByRole("dialog", { name: "Start a drill?" }), "Start drill").click();
    await phone.getByRole("alertdialog", { name: "ÜBUNG" }).waitFor();
    await look(phone, "alerts-drill");
    await until("the drill by SMS", () => texts.some((text) => text.startsWith("DRILL")));
    await button(desk, "Withdraw").click();
    await button(desk.getByRole("dialog"), "Withdraw").click();
    await phone.getByRole("alertdialog").waitFor({ state: "detached" });
    const withdrawal = phone.getByRole("region", { name: "Widerrufen" });
    await withdrawal.getByText("Code team: Lobby").waitFor();
    await withdrawal.getByText("ÜBUNG").first().waitFor();
    await look(phone, "alerts-withdrawn");
    await button(withdrawal, "Verstanden").click();
    await withdrawal.waitFor({ state: "detached" });
    await desk.getByText("+ 2 minutes").first().waitFor({ state: "detached" });
    await until("the withdrawal by SMS", () => texts.some((text) => text.startsWith("DRILL - WITHDRAWN")));

    await open(desk, "Wall display");
    await figure(desk, "answered", 3);
    await look(desk, "alerts-wall");
    const api = await server.admin(mirjam);
    await answerUrgent(api, phone);
    await open(desk, "Close");
    await desk.getByRole("link", { name: "Past alerts" }).waitFor();
    assert.equal(await desk.getByRole("link", { name: "Failover drills" }).count(), 0);
    await sendToSelf(api, desk, mirjam);

    // The messages of the alert service are not repeated as a chat.
    await settled(server, phone);
    assert.equal(await phone.getByRole("link", { name: /Lift 2/ }).count(), 0);
    assert.deepEqual([...consoleErrors(desk), ...consoleErrors(phone)], []);
}

export const tests = {
    "a duty officer alerts people and sees their answers": Object.assign(scene, {
        server: { registration: "closed", publicUrl: true },
    }),
};
