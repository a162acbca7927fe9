// "How I am reached", its test, the notices of the alert service, and the administrator's list of people whom nothing reaches.
import assert from "node:assert/strict";
import { inOrganisation, signIn, until } from "../harness.mjs";
import { lookAtBothWidths } from "../look.mjs";
import { expect } from "../signs.mjs";
import { accessible } from "./accessibility.mjs";
import { watchSiren } from "./alerts.mjs";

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

        await open(page, "/settings/notifications");
        await page.waitForSelector("text=None of your devices rings");
        await page.click('summary:has-text("Make a phone ring")');
        await page.click('button:has-text("Set up loud alerts")');
        const link = new URL(await page.getAttribute('a:has-text("Open in ntfy")', "href"));
        const phone = await fetch(`${server.api}${link.pathname}/json`);
        assert.equal(phone.status, 200);
        await until("the phone is connected", () => page.locator(".devices .tag.ok").count());

        await open(page, "/admin/unreachable");
        await page.waitForSelector("text=Everybody has a connected device");
        await phone.body.cancel();
    },

    "the test rings, and its notice is under My alerts instead of in a chat": inOrganisation(
        async ({ server, browser }) => {
            const anna = await server.person("anna");
            await server.person("beat", { shown: "Beat Lüthi" });
            const ask = await server.as(anna);
            const { room_id: namesake } = await ask("POST", "/createRoom", { name: "Alerts" });
            const page = await browser.visit(server);
            await signIn(page, anna);
            await page.evaluate(watchSiren);
            await page.click(".rail .me:is(button)");
            await page.getByRole("menuitem", { name: "How I am reached" }).click();

            await page.click('summary:has-text("Deputy")');
            await page.getByRole("button", { name: "Choose a deputy" }).click();
            await page.getByRole("option", { name: "Beat Lüthi" }).click();
            await page.waitForSelector('summary:has-text("Deputy"):has-text("Beat Lüthi")');
            await accessible(page, "reach");
            await lookAtBothWidths(page, "reach");

            await page.getByRole("button", { name: "Send a test" }).click();
            await expect(page.getByText("The test arrives in")).toBeVisible();
            await page.waitForFunction(() => globalThis.sounding());
            await expect(page.getByText("The test arrives in")).toHaveCount(0);
            await expect(page.locator('.rail a:has-text("Alerts") .badge')).toHaveText("1");
            await expect(page).toHaveTitle("(1) Alphorn");
            await page.click('.rail a:has-text("Chats")');
            await expect(page.locator(".rrow")).toHaveText([/Alerts/]);
            await expect(page.locator(".rail .badge")).toHaveCount(1);

            const hidden = (await ask("GET", "/joined_rooms")).joined_rooms.find((id) => id !== namesake);
            await page.goto(`${server.url}/chats/${encodeURIComponent(hidden)}`);
            await page.waitForURL("**/alerts/inbox");
            await page.waitForSelector('article:has-text("New notice"):has-text("this device rings")');
            await expect(page.locator(".rail .badge")).toHaveCount(0);
            await accessible(page, "notices");
            await lookAtBothWidths(page, "notices");

            await page.click('.rail a:has-text("Chats")');
            await page.click('.rail a:has-text("Alerts")');
            await page.getByText("Earlier notices").click();
            await page.locator("details").getByText("this device rings").waitFor();

            await ask("PUT", `/pushrules/global/room/${encodeURIComponent(hidden)}`, { actions: [] });
            await page.getByRole("button", { name: "Turn notifications on" }).click();
            await until("the mute of another app has ended", async () => {
                return (await ask("GET", "/pushrules/")).global.room.length === 0;
            });
        },
    ),
};
