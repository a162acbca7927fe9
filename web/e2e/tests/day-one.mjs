// The first day of an organisation, from an empty data directory with default settings, until the first page has nothing left to do.
// The administrator uses only what the screen shows. Two colleagues use browsers, and scripts stand in for the apps of the others.
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { createServer } from "node:http";
import { join } from "node:path";
import { program, run, until } from "../harness.mjs";
import { look } from "../look.mjs";
import { accessible } from "./accessibility.mjs";

const CLICKS_MAX = 60;
const PEOPLE = 50;
const PHONE = { width: 390, height: 800 };
const ANNA = { name: "anna", password: "anna-in-the-alps" };
const FIRST = ["Nadia", "Beat", "Zoë", "Jürg", "Elif", "Chiara", "Sophie", "Tomasz", "Anouk", "Günther"];
const LAST = ["Frei", "Lüthi", "Rochat", "Nowak", "Pedretti"];

const press = (page, name) => page.getByRole("button", { name, exact: true }).last().click();
const open = (page, name) => page.getByRole("link", { name }).first().click();

/** A gap is in view. The other lines may be folded. */
const line = (page, id, state) =>
    page.waitForSelector(`[data-line="${id}"][data-state="${state}"]`, {
        state: state === "gap" ? "visible" : "attached",
    });

/** The button is folded unless the gap is the next thing to do, which it can become at any time. */
async function acceptGap(page, gap) {
    await gap.evaluate((line) => line.querySelector(".brief")?.setAttribute("open", ""));
    await gap.getByRole("button", { name: "Accept gap" }).click();
    await page.getByRole("dialog").getByRole("button", { name: "Accept gap" }).click();
}

/** The disk of this machine may be nearly full, which would come first. */
async function beginsWithOneThing(page) {
    const gaps = page.locator('[data-state="gap"]:not([data-line="disk"])');
    assert.equal(await gaps.first().getAttribute("data-line"), "people");
    assert.equal(await page.locator(".adm-page .pri:visible").count(), 1);
    assert.equal(await page.locator('[data-state="ready"]:visible').count(), 0);
    for (const gap of await gaps.all()) assert.ok(await gap.locator(".remedy .btn").first().isVisible());
}

async function download(page, name) {
    const [file] = await Promise.all([page.waitForEvent("download"), press(page, name)]);
    return file.path();
}

async function lookAtBoth(page, name) {
    if (!process.env.E2E_LOOK) return;
    const size = page.viewportSize();
    await look(page, name);
    await page.setViewportSize(PHONE);
    await look(page, `${name}-phone`);
    await page.setViewportSize(size);
}

async function firstPage(page) {
    await page.click('.rail a:has-text("Admin")');
    await page.waitForSelector(".readiness");
}

/** A trial on the server's own machine. */
async function setUp(page) {
    await page.getByLabel("Name of the organisation").fill("Spital Hochmatt");
    await page.getByLabel("Server name").fill("localhost");
    await page.getByLabel("Only for testing").check();
    await press(page, "Next");
    await page.waitForSelector('.choice:has(:checked):has-text("127.0.0.1") .reach.ok');
    await press(page, "Next");
    await page.fill('input[name="user"]', ANNA.name);
    for (const name of ["password", "again"]) await page.fill(`input[name="${name}"]`, ANNA.password);
    await look(page, "day-one-account");
    await press(page, "Start the server");
    await open(page, "Open Alphorn");
    await page.waitForSelector(".side, .tabs");
}

/** Returns the links on the invitation cards. */
async function importPeople(page) {
    await open(page, "Import people");
    const rows = Array.from({ length: PEOPLE }, (_, at) => `${FIRST[at % 10]};${LAST[Math.floor(at / 10)]}`);
    const buffer = Buffer.from(["Vorname;Nachname", ...rows].join("\r\n"), "latin1");
    await page.setInputFiles('input[name="people"]', { name: "staff.csv", mimeType: "text/csv", buffer });
    await press(page, `Import ${PEOPLE} people`);
    await press(page, "Create invitations");
    await press(page, `Create ${PEOPLE} cards`);
    await page.getByText(`${PEOPLE} cards ready`).waitFor();
    const links = page.locator(".printed-cards .invitation-link");
    await until("the cards", async () => (await links.count()) === PEOPLE);
    return links.allTextContents();
}

async function joinOnPhone({ server, browser }, link) {
    const page = await browser.visit({ url: link }, PHONE);
    const accepted = page.waitForResponse(/invitation\/accept/);
    for (const name of ["password", "again"]) await page.fill(`input[name="${name}"]`, "correct horse battery");
    await page.click('button[type="submit"]');
    await page.waitForSelector(".side, .tabs");
    const session = await (await accepted).json();
    const query = { device_keys: { [session.user_id]: [] } };
    await until(
        "the keys are published",
        async () =>
            (await call(server, "POST", "/_matrix/client/v3/keys/query", query, session)).master_keys[session.user_id],
    );
    return { page, id: session.user_id };
}

async function call(server, method, path, body, session) {
    const headers = session ? { Authorization: `Bearer ${session.access_token}` } : {};
    const response = await fetch(server.api + path, { method, headers, body: body && JSON.stringify(body) });
    assert.ok(response.ok, `${path}: ${await response.clone().text()}`);
    return response.json();
}

/** An app that signs in and registers for notifications. */
async function joinWithApp(server, link, gateway) {
    const code = link.split("/").at(-1);
    const session = await call(server, "POST", "/_alphorn/v1/invitation/accept", {
        code,
        password: "correct horse battery",
    });
    const names = { app_id: "org.example.app", app_display_name: "App", device_display_name: "Phone", lang: "en" };
    const pusher = { ...names, kind: "http", pushkey: session.device_id, data: { url: gateway } };
    await call(server, "POST", "/_matrix/client/v3/pushers/set", pusher, session);
    return session;
}

async function startGateway(server) {
    const gateway = createServer((_, response) => response.end('{"rejected":[]}'));
    await new Promise((resolve) => gateway.listen(0, "127.0.0.1", resolve));
    server.guests.push({ kill: () => gateway.close() });
    return `http://127.0.0.1:${gateway.address().port}/_matrix/push/v1/notify`;
}

async function testAlert(server, page, phones, apps) {
    await press(page, "Send test alert");
    await press(page, "Send");
    for (const phone of phones) {
        await phone.page.getByRole("button", { name: "Received" }).first().waitFor();
        await look(phone.page, "day-one-alert-phone");
        await phone.page.getByRole("button", { name: "Received" }).first().click();
    }
    await page.getByRole("button", { name: "Received" }).first().click();
    const { entries } = await call(server, "GET", "/_alphorn/v1/alerts/inbox", undefined, apps[0]);
    for (const app of apps.slice(1))
        await call(server, "PUT", `/_alphorn/v1/alerts/${entries[0].alert.id}/answer`, { choice: 1 }, app);
}

/** The push gateway may forward to the cloud, so the page asks. The rehearsal is a gap until the apps confirm it. */
async function rehearse(server, page, apps) {
    await line(page, "phones/offline", "gap");
    await page.locator('[data-service^="push:"]').getByRole("radio", { name: "Yes" }).click();
    await line(page, "phones/offline", "ready");
    await press(page, "Rehearse an outage");
    await press(page, "Send");
    await page.getByRole("button", { name: "Received" }).first().click();
    const rehearsal = page.locator('[data-line="rehearsal/offline"]');
    await rehearsal.getByText("Not reached, and why").click();
    await rehearsal.getByText("Zoë Rochat").waitFor();
    await lookAtBoth(page, "day-one-rehearsal");
    await acceptGap(page, rehearsal);
    await line(page, "rehearsal/offline", "accepted");
    const { entries } = await call(server, "GET", "/_alphorn/v1/alerts/inbox", undefined, apps[1]);
    const { alert } = entries.find(({ stage }) => stage !== "answered");
    for (const app of apps) await call(server, "PUT", `/_alphorn/v1/alerts/${alert.id}/answer`, { choice: 1 }, app);
}

async function approve(page, phones) {
    await page.goto(new URL("/approvals", page.url()).href);
    await open(page, "Ask for approval");
    for (const { id } of phones) {
        await press(page, "Add approver");
        await page
            .getByRole("combobox")
            .last()
            .fill(id.slice(1, id.indexOf(":")));
        await page.locator(`[role="option"][data-person="${id}"]`).click();
    }
    await page.getByLabel("Subject").fill("Order a second generator");
    await lookAtBoth(page, "day-one-ask");
    await press(page, "Sign and send");
    await page.getByRole("button", { name: "Withdraw request" }).waitFor();
    for (const phone of phones) {
        await phone.page.click('a[href="/approvals"]');
        await open(phone.page, "Waiting for you");
        await phone.page.click(".ap-link");
        await press(phone.page, "Approve");
        await phone.page.getByRole("dialog").getByRole("checkbox").check();
        await press(phone.page, "Approve and sign");
        await phone.page.getByRole("dialog").waitFor({ state: "detached" });
        await look(phone.page, "day-one-approval-phone");
    }
    await page.getByText("No key officer has confirmed them").waitFor();
    const proof = await download(page, "Export proof");
    await open(page, "Show in chat");
    await page.waitForSelector('.ap-card:has-text("Everyday approval"):has-text("Approved")');
    assert.match(
        spawnSync(program(), ["approvals", "verify", proof, "--everyday"]).stdout.toString(),
        /> Order a second generator/,
    );
}

/** Returns the file of the recovery sheet. */
async function startBackups(page) {
    await press(page, "Start backups");
    assert.ok(await page.getByRole("dialog").getByRole("button", { name: "Start backups" }).isDisabled());
    await lookAtBoth(page, "day-one-backup");
    const sheet = await download(page, "Save sheet");
    await page.emulateMedia({ media: "print" });
    await page.locator('.recovery-sheet:has-text("AGE-SECRET-KEY")').waitFor();
    await look(page, "day-one-sheet");
    await page.emulateMedia({ media: "screen" });
    await press(page, "Start backups");
    return sheet;
}

async function dayOne(world) {
    const { server, browser } = world;
    let clicks = 0;
    const prepare = async (context) => {
        await context.exposeFunction("countClick", () => clicks++);
        await context.addInitScript(() => addEventListener("pointerdown", () => globalThis.countClick(), true));
    };
    const page = await browser.visit(
        { url: `${server.api}/${new URL(server.url).hash}` },
        { width: 1366, height: 900, prepare },
    );
    await setUp(page);
    const signedOut = await browser.visit({ url: server.api });
    await signedOut.waitForSelector('h1:has-text("Spital Hochmatt")');
    await signedOut.close();
    await firstPage(page);
    for (const id of ["people", "ringing", "test", "backup"]) await line(page, id, "gap");
    for (const id of ["senders", "templates"]) await line(page, id, "ready");
    await beginsWithOneThing(page);
    await lookAtBoth(page, "day-one-not-ready");
    await accessible(page, "readiness");

    const [links, gateway] = [await importPeople(page), await startGateway(server)];
    const [phones, apps] = [[], []];
    for (const link of links.slice(0, 2)) phones.push(await joinOnPhone(world, link));
    for (const link of links.slice(2)) apps.push(await joinWithApp(server, link, gateway));
    await firstPage(page);
    const sheet = await startBackups(page);
    await testAlert(server, page, phones, apps);
    await approve(page, phones);
    await firstPage(page);
    await press(page, "Test every month");
    await press(page, "Schedule");
    await page.getByText("Next regular test").waitFor();
    await page.getByText("No answer to the last test: 1").waitFor();
    await rehearse(server, page, apps);
    const deletable = page.locator('[data-line^="backup/deletable"]:has-text("Ransomware could delete")');
    await lookAtBoth(page, "day-one-deletable");
    await acceptGap(page, deletable);
    // The disk of this machine may be nearly full.
    await until(
        "no gap is left",
        async () => (await page.locator('[data-state="gap"]:not([data-line="disk"])').count()) === 0,
    );
    await page.getByText("Accepted gaps: 1").waitFor();
    await page.locator(':text("Nothing left to do"), [data-line="disk"][data-state="gap"]').waitFor();
    await page.locator('[data-line="rehearsal/offline"][data-state="ready"]').waitFor();

    await lookAtBoth(page, "day-one-ready");

    const [data, copy] = [join(server.folder, "data"), join(server.folder, "copy")];
    await run(program(), ["--data-dir", data, "backup", "status", "--wait"]);
    await run(program(), ["--data-dir", copy, "restore", sheet]);
    assert.equal(
        JSON.parse(spawnSync(program(), ["--data-dir", copy, "--json", "user", "list"]).stdout).users.length,
        PEOPLE + 1,
    );
    console.log(`  ready after ${clicks} clicks of the administrator`);
    assert.ok(clicks <= CLICKS_MAX);
}

export const tests = {
    "a new organisation gets ready with the defaults: people, an alert, an approval and a backup": Object.assign(
        dayOne,
        {
            unnamed: true,
            // All of the staff comes from one address, and their push gateway is on this machine.
            settings: { ALPHORN_LIMITS__RATE_LIMITS: "false", ALPHORN_EGRESS__ALLOW_PRIVATE_ADDRESSES: "true" },
        },
    ),
};
