// Scenes of chats, meetings and a person's own devices.
import { devices as models } from "playwright-core";
import { signIn as enterPassword, say } from "../harness.mjs";
import { MATRIX } from "./studio.mjs";

/** @typedef {import("./studio.mjs").Scene} Scene */

const DAY_MS = 86_400_000;
/** A waiting message is delivered after its picture, so each language has a chat of its own. */
const WAITING = {
    en: ["Bed coordination", "I am on my way."],
    de: ["Ward 4B", "Ich bin unterwegs."],
    fr: ["Technical services", "J’arrive."],
    it: ["Nadia Frei (simulated)", "Sto arrivando."],
};

async function openChat(studio, name) {
    const { page } = studio;
    await studio.go("/", ".rrow");
    await page.locator(".rrow").getByText(name, { exact: true }).first().click();
    await page.getByRole("heading", { name }).first().waitFor();
    await page.waitForSelector(".cmp textarea");
}

/** The visitor's messages fit the staff's fixed replies. */
async function joinConversation(studio) {
    const { page } = studio;
    await openChat(studio, "Nadia Frei (simulated)");
    await say(page, "How are things on the ward?");
    await page.waitForSelector('.msg:has-text("All is calm")');

    await openChat(studio, "Bed coordination");
    const path = `${MATRIX}/rooms/${new URL(page.url()).pathname.split("/")[2]}`;
    const { chunk } = await studio.api("GET", `${path}/messages?dir=b&limit=100`);
    const { event_id } = chunk.find(({ content }) => content.body?.includes("tested and ready"));
    const reaction = { "m.relates_to": { rel_type: "m.annotation", event_id, key: "👍" } };
    await studio.api("PUT", `${path}/send/m.reaction/picture`, reaction);

    await say(page, "The transfer is booked for **15:00, bed lift B**. Could one of you check the oxygen cylinder?");
    await page.waitForSelector('.msg:has-text("straight away")');
}

/** @type {Scene} */
export async function room(studio) {
    await studio.once(joinConversation);
    await openChat(studio, "Bed coordination");
    await studio.page.waitForSelector('.msg:has-text("straight away")');
}

/** @type {Scene} */
export async function list(studio) {
    await studio.once(joinConversation);
    await studio.go("/", ".rrow");
}

/** @type {Scene} */
export async function search(studio) {
    await studio.go("/chats/search", ".search-field input");
    await studio.page.fill(".search-field input", "monitor");
    await studio.page.waitForSelector(".result");
}

/** @type {Scene} */
export async function waiting(studio) {
    const { page } = studio;
    const [chat, text] = WAITING[studio.language];
    await studio.once(joinConversation);
    await openChat(studio, chat);
    await page.waitForSelector(".msg");

    await page.context().setOffline(true);
    studio.afterwards(async () => {
        await page.context().setOffline(false);
        await page.waitForSelector(".msg.wait", { state: "detached" });
    });

    await say(page, text);
    await page.waitForSelector(".slot .bar:not(.ok)");
    await page.waitForSelector(".msg.wait");
}

/** @type {Scene} */
export async function meeting(studio) {
    await studio.go("/calls", ".call-list");
    const dialog = await studio.openDialog("New meeting");
    const [tomorrow] = new Date(Date.now() + DAY_MS).toISOString().split("T");

    await dialog.getByLabel("Title").first().fill("Weekly bed planning");
    await dialog.getByLabel("Set a date and time").click();
    await dialog.getByLabel("Start").fill(`${tomorrow}T09:00`);
    await dialog.getByLabel("Repeats").selectOption("weekly");
    await dialog.getByLabel("Invite colleagues").fill("Nadia");
    await studio.page.click('[role=option]:has-text("Nadia Frei")');
    return dialog;
}

/** @type {Scene} */
export async function signIn(studio) {
    const page = await studio.visit(studio.demo.url);
    await page.fill('input[name="user"]', studio.demo.visitor.name);
    return page;
}

/** @type {Scene} */
export async function addPhone(studio) {
    await studio.go("/settings/notifications/phone", 'button:has-text("Element X")');

    // The warning is about the demo's loopback address, which the picture replaces.
    await studio.page.locator(".field-error", { hasText: "public_base_url" }).evaluate((warning) => {
        warning.style.display = "none";
    });
}

async function signInOnPhone(studio) {
    const phone = await studio.visit(studio.demo.url, { userAgent: models["Pixel 7"].userAgent });
    await Promise.all([phone.waitForResponse(/signatures\/upload/), enterPassword(phone, studio.demo.visitor)]);

    // While the phone is tagged as unverified, confirming its sign-in would start a verification.
    await studio.go("/settings/security", '.devices li:has-text("Android"):not(:has(.tag))');

    // The first button answers "Was this you?" with yes, in any language.
    const question = studio.page.locator("section.bar", { hasText: "Android" });
    await question.getByRole("button").first().click();
    await question.waitFor({ state: "detached" });
}

/** @type {Scene} */
export async function devices(studio) {
    await studio.once(signInOnPhone);
    await studio.go("/settings/security", '.devices li:has-text("Android")');
    await studio.page.locator(".devices").evaluate((rows) => rows.scrollIntoView({ block: "center" }));
}
