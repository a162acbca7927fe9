// The manual that the server delivers.
import assert from "node:assert/strict";
import { offlineReady, signIn, until } from "../harness.mjs";
import { look, lookAtBothWidths } from "../look.mjs";
import { accessible } from "./accessibility.mjs";

/**
 * Returns the address of the manual's picture of a chat, if the service worker has stored it.
 * @param {import("playwright-core").Page} page
 * @returns {Promise<string | undefined>}
 */
function storedPicture(page) {
    return page.evaluate(async () => {
        const stored = await Promise.all((await caches.keys()).map(async (name) => (await caches.open(name)).keys()));
        return stored.flat().find(({ url }) => /\/assets\/manual\/room-\w+\.webp$/.test(url))?.url;
    });
}

export const tests = {
    "the administration leads to the manual, which has its search and pictures while the server is down": async ({
        server,
        browser,
    }) => {
        const page = await browser.visit(server);
        await signIn(page, await server.person("root", { admin: true }));
        await offlineReady(page);
        assert.equal(await storedPicture(page), undefined, "chatting does not download the manual's pictures");

        await page.goto(`${server.url}/admin/continuity`);
        await until("the picture is stored", () => storedPicture(page));

        await page.evaluate(
            async (picture) => {
                for (const name of await caches.keys())
                    await (await caches.open(name)).delete(picture, { ignoreVary: true });
                await navigator.serviceWorker.register("/sw.js?next-version");
            },
            await storedPicture(page),
        );
        await until("the next version has stored the picture, too", () => storedPicture(page));

        await server.kill();
        await server.preview?.close();
        // The banner moves the menu.
        await page.getByText("Offline since").first().waitFor();
        const [manual] = await Promise.all([
            page.context().waitForEvent("page"),
            page.click('.adm-nav a:has-text("Manual")'),
        ]);
        await manual.waitForSelector('h1:has-text("Start backups")');
        await accessible(manual, "the manual");

        await manual.fill("input", "admit guests");
        await lookAtBothWidths(manual, "manual-search");
        await manual.click('main a:has-text("Host a meeting: Admit guests")');
        await manual.waitForSelector('h2:focus:has-text("Admit guests")');

        await manual.goto(`${server.url}/manual.html#/staff/drafts`);
        await manual.locator("main img").evaluate((picture) => picture.decode());
        await lookAtBothWidths(manual, "manual");
    },

    "on a phone, an old address leads to its section, and the contents to other pages": async ({ server, browser }) => {
        const page = await browser.visit(server);
        await page.setViewportSize({ width: 390, height: 844 });

        await page.goto(`${server.url}/manual.html#backups/files-come-back-later`);
        await page.waitForSelector('h2:focus:has-text("Files come back later")');
        assert.equal(new URL(page.url()).hash, "#/operate/restore/files-come-back-later");
        assert.ok(await page.evaluate(() => document.documentElement.scrollWidth <= innerWidth));

        await page.click('button:has-text("Contents")');
        await look(page, "manual-contents");
        await page.click('nav a:has-text("Start backups")');
        await page.waitForSelector('h1:focus:has-text("Start backups")');

        await page.goBack();
        await page.waitForSelector('h1:has-text("Restore a backup")');

        await page.goto(`${server.url}/manual.html#/no/such-%page`);
        await page.waitForSelector('h1:has-text("Page not found")');
    },
};
