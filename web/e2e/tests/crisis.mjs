// A crisis on two phones, in two languages: evacuation, call for help, update and all-clear. Then a silent alert.
import assert from "node:assert/strict";
import { consoleErrors, signIn, until } from "../harness.mjs";
import { look } from "../look.mjs";

const PHONE = { width: 390, height: 740 };
const ALERTS = "/../../v1/alerts";

const press = (page, name) => page.getByRole("button", { name }).last().click();
const open = (page, name) => page.getByRole("link", { name }).first().click();

/** Runs in the page: counts the tones and vibrations that start. */
function countNoises() {
    globalThis.noises = 0;
    navigator.vibrate = (pattern) => pattern && globalThis.noises++;
    globalThis.OscillatorNode = class extends OscillatorNode {
        start(when) {
            globalThis.noises++;
            super.start(when);
        }
    };
}

async function evacuate(officer) {
    await open(officer.locator(".tabs"), "Alerts");
    await open(officer, "New alert");
    await open(officer, "Evacuate");
    await officer.getByLabel("place").fill("Ward 4");
    // The keyboard always leads to the confirmation, however slow the machine is.
    await officer.locator(".al-hold:enabled").press("Enter");
    await press(officer.getByRole("dialog"), "Alert 2 people");

    await officer.locator(".page > :first-child", { hasText: "Missing: 2 of 2" }).waitFor();
    await officer.locator('.al-recipients tr:has-text("Anna Meier")').waitFor();
    assert.equal(await officer.locator(".al-main > header button").count(), 0);
    await look(officer, "crisis-board");
}

async function callForHelp(officer, nurse) {
    await press(nurse.getByRole("alertdialog", { name: /Évacuation.*Ward 4/ }), "Besoin d’aide");
    const call = officer.getByRole("alertdialog", { name: "Help needed" });
    await call.waitFor();

    await nurse.getByLabel("Où êtes-vous").fill("Local 412");
    await press(nurse, "Envoyer ma position");
    await call.getByText("Local 412").waitFor();
    await look(officer, "crisis-call");

    await press(call, "I'll handle it");
    const card = nurse.getByRole("region", { name: "Votre appel à l’aide" });
    await card.getByText("Mirjam Oberholzer prend en charge").waitFor();
    await look(nurse, "crisis-help");
    await press(card, "Fermer");

    await officer.getByRole("group", { name: "Help needed" }).getByText("Local 412").waitFor();
    await officer.getByRole("group", { name: "Help needed" }).getByText("Taken over by Mirjam Oberholzer").waitFor();
    await look(officer, "crisis-board-help");
}

async function updateAndEnd(officer, nurse) {
    await press(officer, "Send update");
    await officer.getByLabel("(English)").fill("Use stair B");
    await officer.getByText("Translations (optional)").click();
    await officer.getByLabel("(French)").fill("Prenez l’escalier B");
    await look(officer, "crisis-update-form");
    await press(officer.getByRole("dialog"), "Send update");
    await nurse.getByRole("region", { name: "Mise à jour" }).getByText("Prenez l’escalier B").waitFor();
    await look(nurse, "crisis-update");

    await open(officer, "Go to the incident");
    await open(officer, "Go to the alert");
    await officer.locator(".al-updates").getByText("Use stair B").waitFor();

    await press(officer, "End alert");
    await press(officer.getByRole("dialog"), "End alert");
    await nurse.getByRole("region").getByText("Fin d’alerte.").waitFor();
    await look(nurse, "crisis-all-clear");
}

async function lockDown(api, nurse) {
    const before = await nurse.evaluate(() => globalThis.noises);
    assert.ok(before > 0);

    await api("POST", ALERTS, { transaction_id: "silent", template: "lockdown-en", values: { place: "Lobby" } });
    await nurse.getByRole("alertdialog", { name: "Confinement" }).locator("[data-digit]:enabled").first().waitFor();
    await look(nurse, "crisis-silent");
    assert.equal(await nurse.evaluate(() => globalThis.noises), before);

    // The all-clear of the evacuation is still on her screen.
    await press(nurse.getByRole("alertdialog", { name: "Confinement" }), "En sécurité");
    await nurse
        .getByRole("region")
        .getByText(/Toujours en vigueur.*Lobby/)
        .waitFor();
    await look(nurse, "crisis-still-in-force");
}

async function scene({ server, browser }) {
    const mirjam = await server.person("mirjam", { admin: true, shown: "Mirjam Oberholzer" });
    const anna = await server.person("anna", { shown: "Anna Meier" });
    const api = await server.admin(mirjam);
    await api("PUT", `${ALERTS}/roles/${mirjam.id}`, { sender: "critical", officer: true, planner: true });
    await api("POST", `${ALERTS}/readiness/templates`, { language: "en" });

    const officer = await browser.visit(server, PHONE);
    await signIn(officer, mirjam);
    const nurse = await browser.visit(server, {
        ...PHONE,
        language: "fr-CH",
        prepare: (context) => context.addInitScript(countNoises),
    });
    await signIn(nurse, anna);
    const asAnna = await server.as(anna);
    await until(
        "her language is stored",
        async () => (await asAnna("GET", `/profile/${anna.id}`))["io.alphorn.language"] === "fr",
    );

    await evacuate(officer);
    await callForHelp(officer, nurse);
    await updateAndEnd(officer, nurse);
    await lockDown(api, nurse);
    assert.deepEqual([...consoleErrors(officer), ...consoleErrors(nurse)], []);
}

export const tests = {
    "an evacuation goes from a call for help to the all-clear, and a lockdown is silent": Object.assign(scene, {
        server: { registration: "closed" },
    }),
};
