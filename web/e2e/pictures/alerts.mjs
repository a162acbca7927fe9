// Scenes of alerts, incidents, rotas and the emergency folder.
import { ALERTS, userId } from "./studio.mjs";

/** @typedef {import("./studio.mjs").Scene} Scene */

const DAY_MS = 86_400_000;
/** The blank of the standard evacuation template, and its value. */
const PLACES = {
    en: ["place", "Ward 4B"],
    de: ["Ort", "Station 4B"],
    fr: ["lieu", "unité 4B"],
    it: ["luogo", "reparto 4B"],
};
/** A week of day and night shifts. A dot is a day off. */
const ROSTER = { "Nadia Frei": "DDD..NN", "Luca Bernasconi": "NN.DDDD", "Priya Nair": "..NNN.." };

/** Adds the standard templates of the current language, and returns the one for an evacuation. */
async function evacuationTemplate(studio) {
    await studio.api("POST", `${ALERTS}/readiness/templates`, { language: studio.language });
    const { templates } = await studio.api("GET", `${ALERTS}/templates`);
    return templates.find(({ id }) => id === `evacuation-${studio.language}`);
}

/** @type {Scene} */
export const templates = (studio) => studio.go("/alerts/templates", "text=Evacuate Ward 4B");

/** @type {Scene} */
export async function newAlert(studio) {
    const { id } = await evacuationTemplate(studio);
    const [blank, place] = PLACES[studio.language];
    await studio.go(`/alerts/new/${id}`, ".al-compose");
    await studio.page.getByLabel(blank, { exact: true }).fill(place);
    await studio.page.waitForSelector(".al-hold:enabled");
}

/** @type {Scene} */
export async function incoming(studio) {
    const { plan } = await evacuationTemplate(studio);
    const steps = [{ ...plan.steps[0], audience: [{ kind: "person", id: userId("marie") }] }];
    await studio.api("PUT", `${ALERTS}/templates/picture`, { ...plan, steps, incident: null, translations: [] });
    studio.afterwards(() => studio.api("DELETE", `${ALERTS}/templates/picture`));

    // The visitor's own alerts would not fill her screen.
    await studio.go("/alerts/folder", "main");
    await studio.command("alert", "send", "picture", "--fill", PLACES[studio.language].join("="), "--from=jonas");
    const answer = studio.page.locator('.al-full [data-digit="1"]:enabled');
    await answer.waitFor();
    studio.afterwards(async () => {
        await answer.click();
        await studio.page.waitForSelector(".al-full", { state: "detached" });
    });
}

/** Returns the alert's id, once the visitor has taken over the call for help. */
async function evacuate(studio) {
    const { id } = await studio.api("POST", ALERTS, { transaction_id: "picture", template: "evacuate-ward-4b" });
    await studio.page.click('.al-full [data-digit="1"]');
    await studio.page.waitForSelector(".al-full", { state: "detached" });
    return id;
}

/** @type {Scene} */
export async function board(studio) {
    await studio.go(`/alerts/board/${await studio.once(evacuate)}`, '.al-recipients tr:has-text("Tomasz")');
    await studio.page.getByText("Room 412").filter({ visible: true }).first().waitFor();
}

/** @type {Scene} */
export async function incident(studio) {
    const { page } = studio;
    await board(studio);
    await page.getByRole("link", { name: "Go to the incident" }).click();
    await page.getByRole("checkbox", { name: "Call the fire brigade" }).click();

    const id = new URL(page.url()).pathname.split("/").pop();
    const update = "The fire brigade is here. Two porters are on their way to room 412.";
    await studio.command("incident", "update", decodeURIComponent(id), update, "--next=15", "--from=marie");
    await page.getByText(update).first().waitFor();
}

/** @type {Scene} */
export const onCall = (studio) => studio.go("/alerts/oncall/physicians", "text=Imported shifts until");

function rosterFile() {
    const [week] = Object.values(ROSTER);
    const days = Array.from(week, (_, day) => new Date(Date.now() + day * DAY_MS).toISOString().split("T")[0]);
    const rows = Object.entries(ROSTER).map(([name, shifts]) => [`${name} (simulated)`, ...shifts]);
    const csv = [["Name", ...days], ...rows].join("\n").replaceAll(".", "");
    return { name: "ward-4b.csv", mimeType: "text/csv", buffer: Buffer.from(csv) };
}

/** @type {Scene} */
export async function rosterPreview(studio) {
    const { page } = studio;
    await studio.go("/alerts/oncall", "text=New rota");
    await studio.press("Import roster");
    await page.setInputFiles('input[name="roster"]', rosterFile());

    const name = page.getByRole("textbox", { name: "Name", exact: true });
    await name.fill("Ward 4B nurses");
    await page.getByLabel("D (7×)", { exact: true }).fill("07:00-19:00");
    await page.getByLabel("N (7×)", { exact: true }).fill("19:00-07:00");
    await page.getByText("New shifts: 14.").waitFor();
    await name.scrollIntoViewIfNeeded();
}

/** @type {Scene} */
export async function sourceInbox(studio) {
    await studio.go("/admin/integrations", "text=Building monitoring");
    const dialog = await studio.openDialog("Inbox");
    await dialog.getByRole("article").first().waitFor();
    return dialog;
}

/** @type {Scene} */
export const folder = (studio) => studio.go("/alerts/folder", 'main a[href="tel:4455"]');
