// On call from start to end: a rota, an override, a swap, a source whose alert reaches the person on duty, and a webhook.
import assert from "node:assert/strict";
import { writeXlsx } from "hucre";
import { signIn } from "../harness.mjs";
import { look } from "../look.mjs";
import { adminPage } from "./admin.mjs";

const PHONE = { width: 360, height: 740 };
const DESKTOP = { width: 1366, height: 768 };
const ALERTS = "/../../v1/alerts";

const press = (page, name) => page.getByRole("button", { name, exact: true }).last().click();
const open = (page, name) => page.getByRole("link", { name }).first().click();
const field = (page, label) => page.getByLabel(label, { exact: true }).last();

async function submit(page, name) {
    await press(page, name);
    await page.getByRole("dialog").waitFor({ state: "detached" });
}

async function choose(page, label, person) {
    await press(page, label);
    await page.locator(`[role="option"][data-person="${person.id}"]`).click();
}

async function prepare(server) {
    const mirjam = await server.person("mirjam", { shown: "Mirjam Oberholzer", admin: true });
    const anna = await server.person("anna", { shown: "Anna Meier" });
    const ben = await server.person("ben", { shown: "Ben Caduff", admin: true });
    const roles = { sender: "critical", officer: true, planner: true };
    const api = await server.admin(mirjam);
    await api("PUT", `${ALERTS}/roles/${mirjam.id}`, roles);
    await (await server.admin(ben))("POST", `${ALERTS}/roles/${mirjam.id}/confirm`, roles);
    return { mirjam, anna, ben, api };
}

async function createRota(desk, people) {
    await open(desk, "Alerts");
    await open(desk, "On call");
    await open(desk, "New rota");
    await field(desk, "Name").fill("IT operations");
    await field(desk, "Time zone").selectOption("Europe/Zurich");
    await field(desk, "Sun").uncheck();
    for (const person of people) await choose(desk, "Add person", person);
    await look(desk, "oncall-editor");
    await press(desk, "Preview");
    await desk.getByText("notified: Anna Meier, Ben Caduff, Mirjam Oberholzer").waitFor();
    await press(desk, "Publish");
    await press(desk, "Add override");
    await press(desk, "Choose person");
    await press(desk, "Choose myself");
    await look(desk, "oncall-override");
    await submit(desk, "Save");
    await desk.getByRole("heading", { name: "Overrides" }).waitFor();
    await look(desk, "oncall-rota");
}

async function swap(desk, phone) {
    await press(desk, "Swap a shift");
    await field(desk, "Your shift").selectOption({ index: 1 });
    await submit(desk, "Send request");
    await open(phone, /^Alarme/);
    await open(phone, "Pikett");
    await press(phone, "Adresse erstellen");
    assert.match(
        await (await fetch(await field(phone, "Adresse").inputValue())).text(),
        /SUMMARY:On call: IT operations/,
    );
    await look(phone, "oncall-phone-now");
    await phone.getByRole("button", { name: "Mirjam Oberholzer" }).click();
    await phone.getByText("Im Dienst: IT operations").waitFor();
    // The dialog removes its entry in the history, which would undo the loading of a page.
    await Promise.all([phone.waitForEvent("framenavigated"), phone.keyboard.press("Escape")]);
    await open(phone, "IT operations");
    await look(phone, "oncall-phone-rota");
    await press(phone, "Annehmen");
    await phone.getByRole("button", { name: "Übergabenotiz" }).waitFor();
}

async function scene({ server, browser }) {
    const { mirjam, anna, ben, api } = await prepare(server);
    const desk = await browser.visit(server, DESKTOP);
    const phone = await browser.visit(server, { ...PHONE, language: "de-CH" });
    await signIn(desk, mirjam);
    await signIn(phone, anna);
    await createRota(desk, [anna, ben]);
    await swap(desk, phone);

    const steps = [{ audience: [{ kind: "on_call", id: "it-operations" }], wait_seconds: 600 }];
    await api("PUT", `${ALERTS}/templates/it`, {
        severity: "critical",
        title: "IT",
        answers: ["On it"],
        steps,
        lifetime_seconds: 3_600,
    });
    await adminPage(desk, "Integrations");
    await press(desk, "New source");
    await field(desk, "Name").fill("Monitoring");
    await field(desk, "System").selectOption("json");
    await field(desk, "Path of the title").fill("/what");
    await press(desk, "Add recipients");
    await desk.getByRole("button", { name: /^On duty/ }).click();
    await desk.locator(".dlg .chip.on").first().click();
    await look(desk, "oncall-source");
    await submit(desk, "Save");
    await fetch(await field(desk, "Address for POST requests").inputValue(), {
        method: "POST",
        body: '{"what":"Disk full"}',
    });
    await phone.goto(new URL("/alerts/inbox", phone.url()).href);
    await phone.getByText("Monitoring: Disk full").filter({ visible: true }).first().waitFor();

    await press(desk, "New webhook");
    await field(desk, "Name").fill("Tickets");
    await field(desk, "Address").fill("http://127.0.0.1:1/tickets");
    await submit(desk, "Save");
    assert.match(await field(desk, "Signing secret").inputValue(), /^whsec_/);
    await press(desk, "Send test");
    await desk.getByText("Tickets · Not working").waitFor();
    await look(desk, "oncall-integrations");
    await desk.setViewportSize(PHONE);
    await look(desk, "oncall-phone-integrations");
    await desk.setViewportSize(DESKTOP);
    await open(desk, "Alerts");
    await open(desk, "Monitoring: Disk full");
    await press(desk, "All signals");
    await desk.getByRole("dialog").getByText("Disk full").waitFor();
    await look(desk, "oncall-signals");
}

function monthOfShifts(start, rows) {
    const days = Array.from({ length: 30 }, (_, day) => new Date(new Date().setUTCHours(24 * (start + day), 0, 0, 0)));
    const sheet = [["Name", ...days], ...rows.map(([name, code]) => [name, ...days.map(() => code)])];
    return writeXlsx({ sheets: [{ name: "Plan", rows: sheet }] });
}

async function roster({ server, browser }) {
    const { mirjam, anna } = await prepare(server);
    await server.person("anna2", { shown: "Anna Meier" });
    const desk = await browser.visit(server, DESKTOP);
    await signIn(desk, mirjam);
    await open(desk, "Alerts");
    await open(desk, "On call");
    const upload = async (start) => {
        await press(desk, "Import roster");
        const buffer = Buffer.from(
            await monthOfShifts(start, [
                ["Meier, Anna", "N"],
                ["Caduff, Ben", "U"],
            ]),
        );
        await desk.setInputFiles('input[name="roster"]', {
            name: "plan.xlsx",
            mimeType: "application/octet-stream",
            buffer,
        });
    };
    await upload(-2);
    await field(desk, "Name").fill("Cardiology");
    await field(desk, "N (30×)").fill("22-7");
    await field(desk, "Meier, Anna").selectOption(anna.id);
    await press(desk, "The empty ones are time off");
    await desk.getByText("New shifts: 30.").waitFor();
    await desk.getByText("Uncovered hours").waitFor();
    await look(desk, "roster-preview");
    await desk.setViewportSize(PHONE);
    await look(desk, "roster-phone-preview");
    await desk.setViewportSize(DESKTOP);
    await field(desk, "N (30×)").fill("7-7");
    await desk.getByText("Every hour").waitFor();
    await press(desk, "Publish");
    await desk.getByText("Imported shifts until").waitFor();
    await upload(28);
    await desk.getByText("New shifts: 30. Removed shifts: 0.").waitFor();
    await press(desk, "Publish");
    await desk.getByText("Imported shifts until").waitFor();
    await look(desk, "roster-rota");
    await press(desk, "Alert those on duty");
    await desk.getByRole("button", { name: "Alert 1 person" }).waitFor();
    await open(desk, "People");
    await desk.getByRole("searchbox").fill("cardiologist on duty");
    await desk.getByText("On duty: Cardiology").waitFor();
}

async function weeklyRota({ server, browser }) {
    const { mirjam } = await prepare(server);
    const desk = await browser.visit(server, DESKTOP);
    await signIn(desk, mirjam);
    await open(desk, "Alerts");
    await open(desk, "On call");
    const day = (ahead) => new Date(Date.now() + ahead * 86_400_000).toISOString().slice(0, 10);
    const upload = async (start) => {
        const rows = [
            "Week of;Duty;Approved by",
            `${day(start)};Anna Meier;Ben Caduff`,
            `${day(start + 7)};Ben Caduff;Anna Meier`,
        ];
        await press(desk, "Import roster");
        await desk.setInputFiles('input[name="roster"]', {
            name: "weeks.csv",
            mimeType: "text/csv",
            buffer: Buffer.from(rows.join("\n")),
        });
    };
    await upload(-1);
    await field(desk, "Name").fill("Facilities");
    await desk.getByText("These dates are weeks apart").waitFor();
    await field(desk, "Days for each date").selectOption("7");
    await field(desk, "Column C").selectOption("left_out");
    await desk.getByText("C: Approved by").waitFor();
    await press(desk, "The empty ones last all day");
    await desk.getByText("New shifts: 14.").waitFor();
    await desk.getByText("The next 24 hours change").waitFor();
    await look(desk, "roster-weeks");
    await press(desk, "Publish");
    await desk.getByText("Imported shifts until").waitFor();

    await upload(13);
    await desk.getByText("New shifts: 14. Removed shifts: 0.").waitFor();
    await desk.getByText("The next 24 hours stay").waitFor();
    await field(desk, "First day to replace").fill(day(11));
    await desk.getByText("New shifts: 14. Removed shifts: 2.").waitFor();
    await look(desk, "roster-weeks-next");
}

export const tests = {
    "a planner points at the columns of a weekly roster once": Object.assign(weeklyRota, {
        server: { registration: "closed" },
    }),
    "a roster from Excel asks once, and says who is on duty": Object.assign(roster, {
        server: { registration: "closed" },
    }),
    "a rota decides whom the alert of a source reaches": Object.assign(scene, { server: { registration: "closed" } }),
};
