// An incident from its template to its signed report, a check-in, and a warning that an officer releases.
import assert from "node:assert/strict";
import { verify } from "node:crypto";
import { readFileSync } from "node:fs";
import { say, signIn } from "../harness.mjs";
import { look } from "../look.mjs";
import { adminPage } from "./admin.mjs";

const ALERTS = "/../../v1/alerts";
const WARNING = new URL("../../../tests/capabilities/handle_incidents/warning.xml", import.meta.url);

const press = (page, name) => page.getByRole("button", { name, exact: true }).last().click();
const open = (page, name) => page.getByRole("link", { name }).first().click();
const field = (page, label) => page.getByLabel(label, { exact: true }).last();
const answer = (page, name) => page.getByRole("alertdialog").getByRole("button", { name }).click();

async function submit(page, name) {
    await page.getByRole("dialog").getByRole("button", { name, exact: true }).click();
    await page.getByRole("dialog").waitFor({ state: "detached" });
}

async function enter(page, action, label, text) {
    await press(page, action);
    await field(page, label).fill(text);
    await submit(page, action);
}

async function prepare(server) {
    const mirjam = await server.person("mirjam", { shown: "Mirjam Oberholzer", admin: true });
    const anna = await server.person("anna", { shown: "Anna Meier", admin: true });
    const roles = { sender: "critical", officer: true, planner: true };
    const api = await server.admin(mirjam);
    await api("PUT", `${ALERTS}/roles/${mirjam.id}`, roles);
    await (await server.admin(anna))("POST", `${ALERTS}/roles/${mirjam.id}/confirm`, roles);
    const layer = {
        name: "Always",
        people: [anna.id],
        first_day: "2020-01-06",
        weekdays: [1],
        from: "08:00",
        to: "08:00",
        shifts_per_turn: 1,
    };
    await api("PUT", `${ALERTS}/rotas/facilities`, {
        name: "Facilities",
        zone: "UTC",
        layers: [layer],
        fallback: anna.id,
    });
    const steps = [{ audience: [{ kind: "person", id: anna.id }], wait_seconds: 600 }];
    await api("PUT", `${ALERTS}/templates/weather`, {
        severity: "critical",
        title: "Weather",
        answers: ["Read"],
        steps,
        lifetime_seconds: 3_600,
    });
    return { mirjam, anna, api };
}

async function openIncident(desk, phone) {
    await open(desk, /^Alerts/);
    await open(desk, "Incidents");
    await press(desk, "New template");
    await field(desk, "Name").fill("Power failure");
    await field(desk, "Filled by").selectOption("facilities");
    await field(desk, "Tasks, one per line").fill("Check the generator\nCall the grid operator");
    await look(desk, "incident-template");
    await submit(desk, "Save");
    await look(desk, "incident-list");
    await enter(desk, "Open incident", "What happened?", "East wing is dark");
    await answer(phone, "I'll handle it");
    await desk.getByRole("group", { name: "Incident lead" }).getByText("Anna Meier").waitFor();
    await open(phone, /^Alarme(\W*\d.*)?$/);
    await open(phone, "Vorfälle");
    await open(phone, "East wing is dark");
    await phone.getByRole("checkbox", { name: "Check the generator" }).click();
    await enter(phone, "Lage melden", "Aktuelle Lage", "The generator runs");
    await look(phone, "incident-phone");
}

async function closeIncident(desk, phone, api) {
    await open(desk, "Go to room");
    await open(phone, "Zum Raum");
    await say(desk, "A digger cut the cable");
    await phone.getByText("A digger cut the cable").last().waitFor();
    await desk.getByText("A digger cut the cable").last().hover();
    await desk.click('.hoverbar button[aria-label="More"]');
    await desk.getByRole("menuitem", { name: "Add to timeline" }).click();
    await look(desk, "incident-copy");
    await submit(desk, "Add to timeline");
    await desk.goBack();
    await desk.getByText("Message copied").waitFor();
    await look(desk, "incident");
    await enter(desk, "Close incident", "Summary", "The cable was repaired");
    const [download] = await Promise.all([desk.waitForEvent("download"), press(desk, "Download CSV")]);
    const [, signed, signature] = readFileSync(await download.path(), "utf8").match(
        /^(.*)signature,,,ed25519:([^,]*)/s,
    );
    const key = {
        key: Buffer.from((await api("GET", `${ALERTS}/report_key`)).key, "base64"),
        format: "der",
        type: "spki",
    };
    assert.ok(verify(null, Buffer.from(signed), key, Buffer.from(signature, "base64")));
    assert.match(signed, /Task done.*The generator runs.*A digger cut the cable/s);
    await look(desk, "incident-closed");
}

async function warningAsCheckIn(desk, phone) {
    await open(desk, "Templates");
    await open(desk, "Weather");
    await desk.getByRole("checkbox", { name: "Check-in" }).check();
    await Promise.all([desk.waitForResponse(/templates\/weather/), press(desk, "Save")]);
    await desk.getByRole("link", { name: "Weather" }).waitFor();
    await adminPage(desk, "Official warnings");
    await press(desk, "New source");
    await field(desk, "Name").fill("Weather office");
    await submit(desk, "Save");
    const xml = readFileSync(WARNING, "utf8").replace("2020-01-01T00:00", new Date().toISOString().slice(0, 16));
    await fetch(await field(desk, "Address for POST requests").inputValue(), {
        method: "POST",
        body: Buffer.from(xml.replaceAll("NAME", "tonight"), "latin1"),
    });
    await open(desk, /^Alerts/);
    await open(desk.locator(".al > .side"), "Official warnings");
    await desk.getByRole("group", { name: "Storm tonight" }).waitFor();
    await desk.getByRole("link", { name: "Warnings wait for a decision" }).waitFor();
    await look(desk, "warnings");
    await press(desk, "Send as alert");
    await desk.getByRole("dialog").getByText("Critical", { exact: true }).waitFor();
    await look(desk, "warning-release");
    await submit(desk, "Send as alert");
    await answer(phone, "Need help");
    await desk.getByRole("alertdialog").getByText("Anna Meier").waitFor();
    await answer(desk, "I'll handle it");
    await open(desk.getByRole("group", { name: "Storm tonight" }), "Storm tonight");
    await desk.getByRole("group", { name: "Help needed" }).getByText("Anna Meier").waitFor();
    await look(desk, "check-in");
}

async function scene({ server, browser }) {
    const { mirjam, anna, api } = await prepare(server);
    const desk = await browser.visit(server, { width: 1366, height: 768 });
    const phone = await browser.visit(server, { width: 360, height: 740, language: "de-CH" });
    await signIn(desk, mirjam);
    await signIn(phone, anna);
    await openIncident(desk, phone);
    await closeIncident(desk, phone, api);
    await warningAsCheckIn(desk, phone);
}

export const tests = {
    "an incident ends with a signed report, and a warning starts a check-in": Object.assign(scene, {
        server: { registration: "closed" },
    }),
};
