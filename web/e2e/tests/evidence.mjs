// An administrator reviews roles and reports an incident. An auditor reads the evidence, and can change nothing.
import assert from "node:assert/strict";
import { verify } from "node:crypto";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { inOrganisation, program, run, signIn } from "../harness.mjs";
import { lookAtBothWidths } from "../look.mjs";
import { accessible } from "./accessibility.mjs";

const press = (page, name) => page.getByRole("button", { name, exact: true }).first().click();
const open = (page, name) => page.getByRole("link", { name, exact: true }).first().click();
const field = (page, label) => page.getByLabel(label, { exact: true }).last();
const see = (page, text) => page.getByText(text).first().waitFor();
const line = (page, name) => page.getByRole("region", { name });

async function inspect(page, name, part) {
    await lookAtBothWidths(page, `evidence-${name}`, part);
    await accessible(page, `evidence, ${name}`);
}

async function submit(page, name) {
    await page.getByRole("dialog").getByRole("button", { name, exact: true }).click();
    await page.getByRole("dialog").waitFor({ state: "detached" });
}

async function download(page, name) {
    const [file] = await Promise.all([page.waitForEvent("download"), press(page, name)]);
    return readFileSync(await file.path(), "utf8");
}

async function reportIncident(page) {
    await press(page, "Assess");
    await field(page, "NIS2").check();
    const earlier = new Date(Date.now() - 48 * 3_600_000).toISOString().slice(0, 16);
    await field(page, "Known since").fill(earlier);
    await submit(page, "Save");
    const notice = page.getByRole("group", { name: "NIS2 · First notice" });
    await notice.getByText("Overdue").waitFor();
    assert.match(await download(page, "Download draft"), /^NIS2 · First notice\nBlackout/);
    await press(page, "Record as sent");
    await field(page, "Reference (optional)").fill("NCSC-17");
    await submit(page, "Record as sent");
    await notice.getByText("Sent late").waitFor();
    await inspect(page, "deadlines", '[aria-label="NIS2 · Final report"]');
}

async function reviewRoles(page, auditor) {
    await page.goto(new URL("/admin/record-roles", page.url()).href);
    await press(page, "Assign roles");
    await page.locator(`[role="option"][data-person="${auditor.id}"]`).click();
    await field(page, "Auditor").check();
    await field(page, "Case reviewer").check();
    await submit(page, "Save");
    await page.goto(new URL("/records", page.url()).href);
    await open(page, "Access review");
    // Both roles are unused, and therefore preselected.
    await page
        .getByRole("group", { name: `${auditor.id}, Auditor` })
        .getByLabel("Remove role")
        .uncheck();
    await inspect(page, "review");
    await press(page, "Apply decisions");
    await see(page, "Roles that are removed at once: 1.");
    await submit(page, "Apply decisions");
    await see(page, "The review was completed");
    await open(page, "Evidence");
    await line(page, "were trained").getByRole("button", { name: "Declare" }).click();
    await field(page, "What was done, and where is the proof?").fill("Course of 3 March, list in HR-17");
    await submit(page, "Save");
}

async function audit(page, key) {
    await open(page, "Records");
    await open(page, "Evidence");
    await line(page, "Was the service available").getByText("Checked by nobody").waitFor();
    await line(page, "were trained").getByText("Anna Meier").waitFor();
    await line(page, "reported to authorities").getByText("Declared by").waitFor();
    assert.equal(await page.getByRole("button", { name: "Declare" }).count(), 0);
    await field(page, "Show articles from").selectOption({ label: "DORA" });
    await see(page, "Art. 12");
    const [, signed, signature] = /^(.*)<!-- ed25519:(\S+) -->\n$/s.exec(await download(page, "Download HTML"));
    const publicKey = { key: Buffer.from(key, "base64"), format: "der", type: "spki" };
    assert(verify(null, Buffer.from(signed), publicKey, Buffer.from(signature, "base64")));
    await inspect(page, "report");
    await open(page, "Security log");
    await see(page, "evidence.export");
    await inspect(page, "security-log");
    await open(page, "Audit log");
    await see(page, "Completed an access review");
    await inspect(page, "audit-log");
    await open(page, "Server settings");
    await see(page, "registration_mode");
    await inspect(page, "settings");
}

async function scene({ server, browser }) {
    const alphorn = (words) => run(program(), ["--data-dir", join(server.folder, "data"), ...words.split(" ")]);
    const anna = await server.person("anna", { shown: "Anna Meier", admin: true });
    const aude = await server.person("aude", { shown: "Aude Rochat" });
    await alphorn("alert roles anna --sender critical --officer --planner");
    const template = {
        name: "Power",
        severity: "urgent",
        update_seconds: 3_600,
        roles: [{ name: "Lead" }],
        checklist: [],
    };
    await (await server.admin(anna))("PUT", "/../../v1/alerts/incident_templates/power", template);
    await alphorn("incident open dark Blackout --template power --from anna");
    const start = async (person, path) => {
        const page = await browser.visit({ url: server.url + path }, { width: 1280, height: 800 });
        await signIn(page, person);
        return page;
    };
    const a = await start(anna, "/alerts/incidents/dark");
    await reportIncident(a);
    await reviewRoles(a, aude);
    await audit(await start(aude, "/"), await alphorn("evidence key"));
}

export const tests = {
    "evidence: roles are reviewed, an incident is reported, and an auditor reads both": inOrganisation(scene),
};
