// Helpers for tests of the composer.
import { readFileSync } from "node:fs";
import { signIn } from "./harness.mjs";
import { accessible } from "./tests/accessibility.mjs";
import { prepared } from "./prepared.mjs";

export const FIELD = ".cmp textarea";
const LAPTOP = { width: 1366, height: 768 };
const ENCRYPTION = { type: "m.room.encryption", content: { algorithm: "m.megolm.v1.aes-sha2" } };

export async function open(page, name) {
    await page.click(`a.rrow:has-text("${name}")`);
    await page.waitForSelector(`.main h2:has-text("${name}")`);
}

async function signInAtWork({ server, browser }, { shared = false }) {
    const anna = await server.person("anna", { shown: "Anna Meier" });
    const call = await server.as(anna);
    for (const name of ["Ward", "Pharmacy"]) await call("POST", "/createRoom", { name, initial_state: [ENCRYPTION] });
    const page = await browser.visit(server, LAPTOP);
    if (shared) await page.check('input[name="shared"]');
    await signIn(page, anna);
    await open(page, "Ward");
    return { page, anna };
}

const returnToWork = prepared("at-work", FIELD, signInAtWork);

/** Anna has the encrypted rooms Ward and Pharmacy, and looks at the first. A shared computer stores no session. */
export function atWork(world, { shared = false } = {}) {
    return shared ? signInAtWork(world, { shared }) : returnToWork(world, { page: LAPTOP });
}

export async function attach(page, name, buffer, mimeType = "application/octet-stream") {
    await page.setInputFiles('.cmp input[type="file"]', { name, mimeType, buffer });
    await page.waitForSelector(`.tile:has-text("${name}")`);
}

export async function choose(page, text, action) {
    const message = page.locator(".msg[data-event]", { hasText: text }).first();
    await message.hover();
    await message.getByRole("button", { name: "More", exact: true }).click();
    await page.getByRole("menuitem", { name: action, exact: true }).click();
}

export async function download(page, within) {
    const [file] = await Promise.all([
        page.waitForEvent("download"),
        page.click(`${within} button[aria-label="Download"]`),
    ]);
    return readFileSync(await file.path());
}

/** Checks the page with axe, and takes pictures at both widths if they are wanted. */
export async function inspect(page, name) {
    await accessible(page, name);
    for (const width of process.env.E2E_LOOK ? [390, 1366] : []) {
        await page.setViewportSize({ width, height: 768 });
        await page.waitForTimeout(400);
        await page.screenshot({ path: `${process.env.E2E_LOOK}/${name}-${width}.png` });
    }
}
