// What planners and administrators set up for a crisis: translations, a phone at a place, and an alarm number.
import assert from "node:assert/strict";
import { signIn } from "../harness.mjs";
import { lookAtBothWidths } from "../look.mjs";
import { adminPage } from "./admin.mjs";

const ALERTS = "/../../v1/alerts";

const button = (page, name) => page.getByRole("button", { name, exact: true }).last();
const open = (page, name) => page.getByRole("link", { name }).first().click();
const instruction = (page) => page.getByLabel("What should people do?").first();

async function reword(page, api) {
    const stored = async () =>
        (await api("GET", `${ALERTS}/templates`)).templates.find(({ id }) => id === "evacuation-en").plan;
    const before = await stored();
    await open(page, "Templates");
    await page.locator('.al-tile:has-text("Evacuate") mark:text-is("place")').waitFor();
    await open(page, "Evacuate");
    await page.locator('.al-head h2 mark:text-is("place")').waitFor();
    await instruction(page).fill("Go to the ICU.");
    assert.ok(await button(page, "Save").isDisabled());

    const translation = (name) => page.getByRole("group", { name, exact: true });
    for (const name of ["German", "Italian"]) {
        await translation(name).locator("summary").click();
        await button(translation(name), "Remove").click();
    }
    await translation("French").locator("summary").click();
    await instruction(translation("French")).fill("Allez aux soins intensifs.");
    await lookAtBothWidths(page, "template-translation", "details[open]");
    await button(page, "It matches the original").click();

    await button(page, "Add a pronunciation").click();
    await page.getByLabel("Written").fill("ICU");
    await page.getByLabel("Spoken").fill("intensive care");
    await button(page, "Save").click();
    await page.getByText("Start from an example").waitFor();

    const french = before.translations.find(({ language }) => language === "fr");
    assert.deepEqual(await stored(), {
        ...before,
        text: "Go to the ICU.",
        translations: [{ ...french, text: "Allez aux soins intensifs." }],
        pronunciations: [{ written: "ICU", spoken: "intensive care" }],
    });
}

async function connectPhones(page, api) {
    await adminPage(page, "Phone system");
    await page.getByLabel("Address of the phone system").fill("127.0.0.1:1");
    await page.getByLabel("Transport").selectOption("tcp");
    await page.getByLabel("SIP user").fill("4999");
    await page.getByLabel("Extensions that may be called").fill("4000-4999");
    await page.getByLabel("Numbers that are never called").fill("4444");
    await page.getByLabel("People can call back").check();
    await button(page, "Add an alarm number").click();
    await page.getByLabel("Alarm number").fill("2222");
    await page.getByLabel("Sends this template").selectOption("evacuation-en");
    await page.getByLabel("Who may dial it").fill("4000-4999");
    await page.getByLabel("Ask for a PIN").check();
    await page.getByLabel("4 to 12 digits").fill("1234");
    await button(page, "Save").click();
    await page.getByText("Saved, but the test failed").waitFor();

    await adminPage(page, "Places");
    await button(page, "Add a place").click();
    await page.getByLabel("Name", { exact: true }).fill("Lobby");
    await page.getByLabel("Extension or phone number").fill("4444");
    assert.equal(await page.getByLabel("A computer there").isChecked(), false);
    await button(page, "Save").click();
    await page.getByText("Phone 4444 · number not allowed").waitFor();
    await lookAtBothWidths(page, "place-phone");

    // Saving the form again loses nothing, although it does not know the PIN.
    const { settings } = await api("GET", `${ALERTS}/phone_system`);
    assert.ok(settings.call_back && settings.alarm_numbers[0].has_pin);
    await adminPage(page, "Phone system");
    await lookAtBothWidths(page, "alarm-number", "form .card");
    const saved = page.waitForResponse(
        (response) => response.request().method() === "PUT" && response.url().endsWith("/phone_system"),
    );
    await button(page, "Save").click();
    assert.ok((await saved).ok());
    assert.deepEqual((await api("GET", `${ALERTS}/phone_system`)).settings, settings);
}

async function adjust(page, api) {
    await open(page, "Alerts");
    await open(page, "New alert");
    await open(page, "IT outage");
    const preview = page.locator(".al-send .al-head");
    await preview.locator('mark:text-is("system")').first().waitFor();
    assert.doesNotMatch(await preview.innerText(), /[{}]/);
    await lookAtBothWidths(page, "template-blank", ".al-send .al-head");
    await page.getByLabel("system", { exact: true }).fill("PACS");
    await preview.locator("mark").first().waitFor({ state: "detached" });
    await button(page, "Adjust this alert").click();
    await instruction(page).fill("Use paper.");
    await page.getByLabel("Silent alert").check();
    await page.getByRole("button", { name: /^Alert \d/ }).click();
    await page.getByRole("dialog").getByText("Not sent in: German, French, Italian").waitFor();
    await page
        .getByRole("dialog")
        .getByRole("button", { name: /^Alert \d/ })
        .click();

    await page.waitForURL(/board/);
    const board = await api("GET", `${ALERTS}/${page.url().split("/").at(-1)}`);
    assert.deepEqual([board.translations, board.alert.silent], [[], true]);
}

async function scene({ server, browser }) {
    const root = await server.person("root", { admin: true });
    const api = await server.admin(root);
    await api("PUT", `${ALERTS}/roles/${root.id}`, { sender: "critical", officer: true, planner: true });
    await api("POST", `${ALERTS}/readiness/templates`, { language: "en" });

    const page = await browser.visit(server, { width: 1366, height: 768 });
    await signIn(page, root);
    await open(page, "Alerts");
    await reword(page, api);
    await connectPhones(page, api);
    await adjust(page, api);
}

export const tests = {
    "outdated translations are neither saved nor sent, and forms lose no setting": Object.assign(scene, {
        server: { registration: "closed" },
    }),
};
