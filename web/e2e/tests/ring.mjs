// "Does this device ring?", and the administrator's list of people whom nothing reaches.
import assert from "node:assert/strict";
import { signIn, until } from "../harness.mjs";

const open = (page, path) =>
    page.evaluate((to) => {
        history.pushState(null, "", to);
        dispatchEvent(new PopStateEvent("popstate"));
    }, path);

export const tests = {
    "a phone that subscribes to loud alerts is shown as connected, and its owner as reachable": async ({
        server,
        browser,
    }) => {
        const anna = await server.person("anna", { admin: true, shown: "Anna Meier" });
        const page = await browser.visit(server);
        await signIn(page, anna);
        await open(page, "/admin/unreachable");
        await page.waitForSelector('tr:has-text("Anna Meier"):has-text("No device set up")');

        await open(page, "/settings/ring");
        await page.waitForSelector("text=None of your devices rings");
        await page.click('button:has-text("Set up loud alerts")');
        const link = new URL(await page.getAttribute('a:has-text("Open in ntfy")', "href"));
        const phone = await fetch(`${server.api}${link.pathname}/json`);
        assert.equal(phone.status, 200);
        await until("the phone is connected", () => page.locator(".devices .tag.ok").count());

        await open(page, "/admin/unreachable");
        await page.waitForSelector("text=Everybody has a connected device");
        await phone.body.cancel();
    },
};
