// Passkeys on the server's own pages, with Chromium's virtual authenticator, and the sessions that result from them.
import assert from "node:assert/strict";
import { look } from "../look.mjs";
import { accessible } from "./accessibility.mjs";
import { expect } from "../signs.mjs";

export async function addAuthenticator(page) {
    const session = await page.context().newCDPSession(page);
    await session.send("WebAuthn.enable");
    const options = { protocol: "ctap2", transport: "internal", hasResidentKey: true, hasUserVerification: true };
    await session.send("WebAuthn.addVirtualAuthenticator", {
        options: { ...options, isUserVerified: true, hasPrf: true },
    });
}

async function passkeyTest({ server, browser }) {
    const anna = await server.person("anna");
    const page = await browser.visit(server);
    await addAuthenticator(page);
    await page.goto(`${server.url}/account`);
    await look(page, "server-sign-in", { full: true });
    await accessible(page, "the sign-in page of the server");
    await page.fill('input[name="username"]', anna.name);
    await page.fill('input[name="password"]', anna.password);
    await page.keyboard.press("Enter");
    await page.click('button:has-text("Add a passkey")');
    await page.click('a:has-text("I have saved the codes")');
    await page.waitForSelector('li:has-text("Passkey")');
    await look(page, "account-page", { full: true });
    await accessible(page, "the account page");
    await assert.rejects(server.as(anna), /M_FORBIDDEN/);

    await page.goto(server.url);
    await page.fill('input[name="user"]', anna.name);
    await page.fill('input[name="password"]', anna.password);
    await page.keyboard.press("Enter");
    await page.waitForSelector('h1:has-text("Two-step verification")');
    await page.click('button:has-text("Use a passkey")');
    await page.waitForSelector(".side");

    const first = await server.watcherToken(page);
    const whoami = () =>
        fetch(`${server.api}/_matrix/client/v3/account/whoami`, { headers: { Authorization: `Bearer ${first}` } });
    await expect.poll(async () => (await whoami()).status, "the token expires").toBe(401);
    const synced = page.waitForResponse((response) => response.url().includes("/pushrules") && response.ok());
    await page.reload();
    assert.notEqual((await synced).request().headers().authorization, `Bearer ${first}`, "the token was refreshed");
    await page.waitForSelector(".side");
}
passkeyTest.server = { publicUrl: "localhost", settings: ["signin.access_token_seconds=2"] };

export const tests = { "a passkey is the second step, and the session refreshes its tokens": passkeyTest };
