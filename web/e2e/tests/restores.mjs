// A server is restored from a backup that lacks a message.
import assert from "node:assert/strict";
import { say, signIn } from "../harness.mjs";
import { lookAtBothWidths } from "../look.mjs";

const LOST = "Lost when the server was restored";

export const tests = {
    "a message that a restore has lost is no longer shown as sent": async ({ server, browser }) => {
        const anna = await server.person("anna");
        await (await server.as(anna))("POST", "/createRoom", { name: "Ward" });
        const page = await browser.visit(server);
        await signIn(page, anna);
        await page.click('.rrow:has-text("Ward")');
        const send = async (text) => {
            await say(page, text);
            await page.waitForSelector(`.msg:has-text("${text}") [aria-label="Sent"]`);
        };
        await send("Before the backup");
        await server.backup();
        await send("After the backup");
        // The server confirms this one, and fails before a sync has brought it.
        await page.route("**/sync?*", async (route) => {
            const response = await route.fetch({ timeout: 0 }).catch(() => null);
            const isLost = !response || (await response.text().catch(() => "")).includes("Just before the failure");
            await (isLost ? route.abort() : route.fulfill({ response })).catch(() => undefined);
        });
        await send("Ends the waiting sync");
        await send("Just before the failure");
        await server.restore();
        await page.waitForSelector('.toast:has-text("has lost some of your messages")');
        await send("After the restore");
        await page.locator('.msg:has-text("Just before the failure")').getByText(LOST).waitFor();
        await lookAtBothWidths(page, "lost-message");
        for (const isReloaded of [false, true]) {
            if (isReloaded) await page.reload();
            await page.waitForSelector('.msg:has-text("After the restore")');
            const lost = page.locator('.msg:has-text("After the backup")');
            // A device need not have stored the message before the page is loaded again.
            if (!isReloaded || (await lost.count()) > 0) await lost.getByText(LOST).waitFor();
            assert.equal(
                await page
                    .locator(`.msg:has-text("${LOST}")`, { hasText: /Before the backup|After the restore/ })
                    .count(),
                0,
            );
        }
    },
};
