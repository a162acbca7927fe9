// The main tasks on a German phone, by touch: where each one ends, and where the Back button leads from there.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { signIn, until } from "../harness.mjs";
import { look } from "../look.mjs";
import { withMedia } from "../media.mjs";

const PHONE = { width: 390, height: 740, hasTouch: true, isMobile: true, language: "de-CH" };
const ALERTS = "/../../v1/alerts";
const ROOM = /^\/chats\/[^/]+$/;

function german(key) {
    const [area, name] = key.split(".");
    return JSON.parse(readFileSync(new URL(`../../src/i18n/${area}.de.json`, import.meta.url)))[name];
}

const press = (page, key) =>
    page
        .getByRole("button", { name: german(key), exact: true })
        .last()
        .tap();
const follow = (page, path) => page.locator(`a[href="${path}"]:visible`).first().tap();
const confirm = (page) => page.locator(".dlg .btn").last().tap();
const arrow = (page) => page.locator(`[aria-label="${german("shell.back")}"]:visible`).tap();

/** Waits until the page is at this path with nothing open above it, and checks that it fits on the screen. */
async function endsAt(page, expected) {
    await page.waitForSelector(".dlg", { state: "detached" });
    await until(`the page is ${expected}`, async () => {
        const [path, previous] = await page.evaluate(() => [location.pathname, history.state?.trail[0]]);
        return path !== previous && (expected.test?.(path) ?? path === expected);
    });

    assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), PHONE.width);
}

async function backTo(page, ...paths) {
    for (const path of paths) {
        await page.goBack();
        await endsAt(page, path);
    }
}

/** Keeps a finger on an element until another one appears. */
async function hold(page, selector, result) {
    const target = page.locator(selector).last();
    await target.scrollIntoViewIfNeeded();
    const { x, y, width, height } = await target.boundingBox();

    const session = await page.context().newCDPSession(page);
    const touchPoints = [{ x: x + width / 2, y: y + height / 2 }];
    await session.send("Input.dispatchTouchEvent", { type: "touchStart", touchPoints });
    await page.waitForSelector(result);
    await session.send("Input.dispatchTouchEvent", { type: "touchEnd", touchPoints: [] });
}

async function sendAlert(page, template, { isDrill = false, holds = false } = {}) {
    for (const path of ["/alerts", "/alerts/new", `/alerts/new/${template}`]) await follow(page, path);
    if (isDrill) await page.getByRole("switch", { name: german("alerts.drill") }).tap();

    if (holds) await hold(page, ".al-hold:enabled", ".al-headcount");
    else {
        await page.tap(".al-send .btn.big:enabled");
        await confirm(page);
    }
    await endsAt(page, /^\/alerts\/board\//);

    const count = await page.getByText("Es fehlen: 1 von 1").boundingBox();
    assert.ok(count.y > 0 && count.y < PHONE.height / 2, "the first screen counts the missing");
    await look(page, "task-board");
    await backTo(page, "/alerts", "/");
}

async function openIncident(page) {
    await follow(page, "/alerts");
    await follow(page, "/alerts/incidents");
    await press(page, "incidents.open");
    await confirm(page);
    await endsAt(page, /^\/alerts\/incidents\/./);
    await look(page, "task-incident");
    await backTo(page, "/alerts/incidents", "/alerts", "/");
}

async function startChat(page) {
    await page.tap('button[aria-label="Neuer Chat"]');
    await page.tap('[role="option"]:has-text("Anna Meier")');
    await endsAt(page, ROOM);
    await backTo(page, "/");
}

async function startRoomAndForward(page) {
    await page.tap('button[aria-label="Neuer Chat"]');
    await page.tap('.dlg .segm button:has-text("Raum")');
    await page.fill('input[name="room-name"]', "Station 4");
    await look(page, "task-room");
    await confirm(page);
    await endsAt(page, ROOM);

    await page.fill(".cmp textarea", "Der Kühlschrank ist defekt");
    await press(page, "composer.send");
    await hold(page, ".msg.own[data-event]", ".sheet");
    await page.locator(".sheet").getByText("Weiterleiten").tap();
    await page.tap('.dlg label:has-text("Anna Meier")');
    await look(page, "task-forward");
    await confirm(page);
    await endsAt(page, ROOM);
    await backTo(page, "/");
}

async function search(page) {
    await page.fill(".side .search input", "Kühlschrank");
    await page.tap(".in-messages");
    await page.waitForSelector(".result");
    await look(page, "task-search");
    await page.tap(".result");
    await endsAt(page, /\/event\//);

    await backTo(page, "/chats/search");
    await page.waitForSelector(".result");
    await backTo(page, "/");
}

async function askColleagueForApproval(page) {
    await follow(page, "/people");
    await page.tap('.prow:has-text("Anna Meier")');
    await page.waitForSelector(".dlg");
    await look(page, "task-person");
    await backTo(page, "/people");

    await page.tap('.prow:has-text("Anna Meier")');
    await page.tap(".dlg .btn.pri");
    await endsAt(page, ROOM);

    await press(page, "composer.attach");
    await page.getByText(german("composer.approval")).tap();
    await page.getByLabel(german("approvals.subject")).fill("Neuer Kühlschrank");
    await press(page, "approvals.signAndSend");
    await endsAt(page, /^\/approvals\/request\//);
    await look(page, "task-approval");
    await backTo(page, ROOM, "/people", "/");
}

async function meet(page) {
    await follow(page, "/calls");
    await press(page, "calls.lineTest");
    await page.waitForSelector(".dlg");
    await backTo(page, "/calls");

    await press(page, "meetings.new");
    await confirm(page);
    await page.waitForSelector(".dlg input[readonly]");
    await look(page, "task-meeting");
    await confirm(page);
    await page.waitForSelector(".dlg .lobby");
    await confirm(page);
    await page.waitForSelector('.call[data-status="joined"]');

    await backTo(page, "/calls");
    await page.waitForSelector(".call-mini");
    await look(page, "task-call");
    await backTo(page, "/");
}

async function openSettings(page) {
    await follow(page, "/settings");
    for (const section of ["profile", "appearance", "notifications"]) {
        await follow(page, `/settings/${section}`);
        await endsAt(page, `/settings/${section}`);
        await look(page, "task-settings");
        // The way back also outlasts a reload.
        if (section === "appearance") await page.reload();
        await arrow(page);
        await endsAt(page, "/settings");
    }
    await backTo(page, "/");
}

async function prepare({ server, browser }) {
    const mirjam = await server.person("mirjam", { admin: true, shown: "Mirjam Oberholzer" });
    const anna = await server.person("anna", { shown: "Anna Meier" });
    const api = await server.admin(mirjam);
    await api("PUT", `${ALERTS}/roles/${mirjam.id}`, { sender: "critical", officer: true, planner: true });
    await api("POST", `${ALERTS}/readiness/templates`, { language: "de" });

    const steps = [{ audience: [{ kind: "person", id: anna.id }], wait_seconds: 600 }];
    const plan = { title: "Stromausfall im Bettenhaus Ost", answers: ["Gelesen"], steps, lifetime_seconds: 3_600 };
    for (const severity of ["critical", "urgent"])
        await api("PUT", `${ALERTS}/templates/${severity}`, { ...plan, severity });

    const page = await browser.visit(server, { ...withMedia({ colour: "red", hz: 440 }), ...PHONE });
    await signIn(page, mirjam);
    return { page, anna };
}

const withCalls = (test) =>
    Object.assign(test, { server: { registration: "closed", settings: ["calls.listen=127.0.0.1:0"] } });

export const tests = {
    "alerts end on their board, and incidents on their page": withCalls(async (world) => {
        const { page } = await prepare(world);

        await sendAlert(page, "critical");
        await sendAlert(page, "critical", { holds: true });
        await sendAlert(page, "urgent");
        await sendAlert(page, "critical", { isDrill: true });
        await openIncident(page);
    }),

    "Back leads home from chats, search, people and approvals": withCalls(async (world) => {
        const { page, anna } = await prepare(world);
        // An approver needs keys.
        await signIn(await world.browser.visit(world.server), anna);

        await startChat(page);
        await startRoomAndForward(page);
        await search(page);
        await askColleagueForApproval(page);
    }),

    "Back leads home from settings and meetings": withCalls(async (world) => {
        const { page } = await prepare(world);

        await openSettings(page);
        await meet(page);
    }),
};
