// Records managers define a class and place a hold. People choose the class by its name.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { inOrganisation, say, signIn } from "../harness.mjs";
import { lookAtBothWidths } from "../look.mjs";
import { accessible } from "./accessibility.mjs";
import { settings } from "./rooms.mjs";

const press = (page, name) => page.getByRole("button", { name, exact: true }).last().click();
const open = (page, name) => page.getByRole("link", { name }).first().click();
const field = (page, label) => page.getByLabel(label, { exact: true }).last();
const see = (page, text) => page.getByText(text).first().waitFor();

async function inspect(page, name) {
    await lookAtBothWidths(page, `records-${name}`);
    await accessible(page, `records, ${name}`);
}

async function submit(page, name) {
    await page.getByRole("dialog").getByRole("button", { name, exact: true }).click();
    await page.getByRole("dialog").waitFor({ state: "detached" });
}

async function choose(page, label, person) {
    await press(page, label);
    await page.locator(`[role="option"][data-person="${person.id}"]`).click();
}

async function defineClass(page) {
    await open(page, "Classes");
    await press(page, "New class");
    await field(page, "Name").fill("Patient care");
    await field(page, "Keep messages for").selectOption({ label: "10 years" });
    await field(page, "No guests or people from other servers").check();
    await field(page, "Default for departments").fill("Cardiology, Surgery");
    await inspect(page, "new-class");
    await submit(page, "Save");
    await see(page, "Kept for 10 years");
    await inspect(page, "classes");
}

async function applyClass(page) {
    await page.click('button[aria-label="New chat"]');
    await page.click('.dlg .segm button:has-text("Room")');
    await page.fill('input[name="room-name"]', "Ward 4");
    await field(page, "Class").selectOption({ label: "Patient care" });
    await inspect(page, "new-room");
    await submit(page, "Create room");
    await see(page, /Patient care. · Kept for 10 years/);
    await say(page, "Bed 12 is free");
    await lookAtBothWidths(page, "records-room");
    await settings(page, "Access");
    await page.click('.gov-option:has-text("No class")');
    await see(page, "a records manager has to confirm it");
    await lookAtBothWidths(page, "records-room-settings", '.dlg button:text-is("Propose")');
    await press(page, "Propose");
    await see(page, "is waiting for a records manager");
}

async function placeHold(page, person) {
    await open(page, "Legal holds");
    await press(page, "Place hold");
    await field(page, "Name of the case").fill("Meier v. Seeburg");
    await choose(page, "Add person", person);
    await field(page, "First day").fill("2020-01-01");
    await inspect(page, "new-hold");
    await submit(page, "Place hold");
    await see(page, "In force in 1 room since");
    await see(page, "encrypted and not archived: 1");
    await inspect(page, "holds");
    await press(page, "Export");
    const [file] = await Promise.all([page.waitForEvent("download"), submit(page, "Download")]);
    assert.match(readFileSync(await file.path(), "utf8"), /"name":"Ward 4".*\{"type":"end"\}\n$/s);
    await press(page, "Release");
    await see(page, "Nothing will be destroyed now");
    await submit(page, "Propose");
    await see(page, "The release is waiting for a second person");
}

async function scene({ server, browser }) {
    const anna = await server.person("anna", { shown: "Anna Meier", admin: true });
    const rita = await server.person("rita", { shown: "Rita Keller" });
    const remo = await server.person("remo", { shown: "Remo Caduff" });
    const start = async (person, path) => {
        const page = await browser.visit({ url: server.url + path }, { width: 1280, height: 800 });
        await signIn(page, person);
        return page;
    };
    const a = await start(anna, "/admin/record-roles");
    for (const person of [rita, remo]) {
        await choose(a, "Assign roles", person);
        await field(a, "Records manager").check();
        await submit(a, "Save");
    }
    await inspect(a, "roles");
    await a.goto(`${server.url}/records`);
    await a.getByRole("link", { name: "Access review" }).waitFor();
    assert.equal(await a.getByRole("link", { name: "Legal holds" }).count(), 0);

    const first = await start(rita, "/");
    await open(first, "Records");
    await defineClass(first);
    await open(a, "Chats");
    await applyClass(a);
    await placeHold(first, anna);

    const second = await start(remo, "/records/proposals");
    await see(second, "Afterwards: No class");
    await inspect(second, "proposals");
    await second.getByRole("button", { name: "Review" }).first().click();
    await submit(second, "Confirm");
    await second.getByText("Release the hold").waitFor({ state: "detached" });
    await press(second, "Reject");
    await see(second, "Nothing is waiting");
    await open(second, "Legal holds");
    await second.getByRole("radio", { name: "Released" }).click();
    await see(second, "Was in force from");
}

export const tests = {
    "records: a class is chosen by its name, and two people release a hold": inOrganisation(scene),
};
