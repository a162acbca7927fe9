// The help and its wall sheet, without the server.
import assert from "node:assert/strict";
import { offlineReady, signIn } from "../harness.mjs";
import { accessible } from "./accessibility.mjs";

const PHONE = { width: 390, height: 740, serviceWorkers: "allow" };
const A4_POINTS = [595, 842];

/**
 * The width and height of each printed page.
 * @param {import("playwright-core").Page} page
 * @returns {Promise<number[][]>}
 */
async function printedPages(page) {
    const pdf = (await page.pdf({ preferCSSPageSize: true })).toString("latin1");
    return [...pdf.matchAll(/\/MediaBox \[0 0 (\S+) (\S+)\]/g)].map(([, ...size]) => size.map(Math.round));
}

export const tests = {
    "a phone that has never opened the help reads it offline, and prints the wall sheet on one page": async ({
        server,
        browser,
    }) => {
        const anna = await server.person("anna", { admin: true });
        const admin = await server.admin(anna);
        await admin("PATCH", "/settings", { emergency_phone: "4400" });

        const page = await browser.visit(server, PHONE);
        await signIn(page, anna);
        await offlineReady(page);
        await page.context().setOffline(true);

        await page.goto(`${server.url}/help`);
        await page.getByRole("link", { name: "Sign out a lost device" }).click();
        await page.waitForSelector('.help-steps:has-text("Tap You"):has-text("Keys and devices")');
        await page.waitForFunction(() => document.querySelector(".help-page img").naturalWidth > 0);
        await page.getByRole("radio", { name: "Computer" }).click();
        await page.waitForSelector('.help-steps:has-text("Select your picture")');

        await page.getByRole("link", { name: "All topics" }).click();
        await page.getByRole("link", { name: "Print the wall sheet" }).click();
        assert.equal(await page.textContent(".wall-sheet-paper .wall-sheet-number"), "4400");
        assert.equal(await page.textContent(".wall-sheet-paper .wall-sheet-address"), server.url);
        await accessible(page, "wall sheet");

        for (const name of ["All languages", "EN", "DE", "FR", "IT"]) {
            await page.getByRole("radio", { name, exact: true }).click();
            assert.deepEqual(await printedPages(page), [A4_POINTS], name);
        }
    },
};
