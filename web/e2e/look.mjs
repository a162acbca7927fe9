// Saves screenshots during tests if E2E_LOOK names a folder.
import { mkdirSync } from "node:fs";
import { join } from "node:path";

const folder = process.env.E2E_LOOK;

export async function look(page, name, { full = false } = {}) {
    if (!folder) return;
    mkdirSync(folder, { recursive: true });
    await page.waitForTimeout(400);
    await page.screenshot({ path: join(folder, `${name}.png`), fullPage: full });
}

/** Also saves how a phone shows the page. `part` is scrolled into view. */
export async function lookAtBothWidths(page, name, part) {
    if (!folder) return;
    const size = page.viewportSize();
    for (const [suffix, viewport] of [
        ["-phone", { width: 360, height: 740 }],
        ["", size],
    ]) {
        await page.setViewportSize(viewport);
        if (part) await page.locator(part).scrollIntoViewIfNeeded();
        await look(page, name + suffix);
    }
}
