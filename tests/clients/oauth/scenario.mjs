// Signs in with programs that we did not write: openid-client and matrix-js-sdk as clients, oidc-provider as identity
// provider, and Chromium with its virtual authenticator. See ../README.md.
import assert from "node:assert/strict";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import Provider from "oidc-provider";
import * as oauth from "openid-client";
import { Browser, Server, signIn } from "../../../web/e2e/harness.mjs";
import { look } from "../../../web/e2e/look.mjs";
import { accessible } from "../../../web/e2e/tests/accessibility.mjs";
import { addAuthenticator } from "../../../web/e2e/tests/passkeys.mjs";
import { OAuth2, isValidAuthMetadata } from "../../../web/node_modules/matrix-js-sdk/lib/oauth/index.js";

const SECRET = "a secret: with+special/characters";
const quiet = { debug() {}, info() {}, warn() {}, error() {} };

async function listen(handler) {
    const listener = createServer(handler).listen(0, "127.0.0.1");
    await once(listener, "listening");
    return [listener, `http://127.0.0.1:${listener.address().port}`];
}

const folder = mkdtempSync(join(tmpdir(), "alphorn-oauth-"));
writeFileSync(join(folder, "secret"), `${SECRET}\n`);
const [providerListener, issuer] = await listen();
const [appListener, appUrl] = await listen((_, response) => response.end("app"));
const settings = `name="Hospital account",issuer="${issuer}",client_id="alphorn",create_accounts=true`;
const server = await Server.start({
    publicUrl: "localhost",
    settings: [`signin.providers=[{${settings},client_secret_file="${join(folder, "secret")}"}]`],
});
const provider = new Provider(issuer, {
    clients: [
        {
            client_id: "alphorn",
            client_secret: SECRET,
            redirect_uris: [`${server.url}/sign-in/callback`],
            backchannel_logout_uri: `${server.api}/sign-in/logout`,
            backchannel_logout_session_required: true,
        },
    ],
    features: { backchannelLogout: { enabled: true } },
    claims: { profile: ["name", "preferred_username"], email: ["email"] },
    findAccount: (_, sub) => ({
        accountId: sub,
        claims: () => ({ sub, name: "Zoë Müller", preferred_username: "Zoë.Müller@example.org" }),
    }),
});
providerListener.on("request", provider.callback());
const browser = await Browser.start({ shell: true });
// The pages of the provider would load fonts.
const prepare = (context) => context.route(/^https:/, (route) => route.abort());
const click = (page, text) => page.click(`:is(button, a):text-is(${JSON.stringify(text)})`);
const whoami = (token) =>
    fetch(`${server.api}/_matrix/client/v3/account/whoami`, { headers: { Authorization: `Bearer ${token}` } });

const admin = await server.person("root", { admin: true });
const app = await browser.visit(server, { prepare, width: 390, height: 780 });

async function enterPassword(url, button) {
    await app.goto(url);
    await app.fill('input[name="username"]', admin.name);
    await app.fill('input[name="password"]', admin.password);
    await click(app, "Sign in");
    await look(app, button, { full: true });
    await click(app, button);
}

async function consent(url) {
    await enterPassword(String(url), "Allow");
    await app.waitForURL(`${appUrl}/**`);
    return new URL(app.url());
}

async function signInAtProvider(page) {
    await page.click('button:has-text("Continue with Hospital account")');
    await page.fill('input[name="login"]', "4711");
    await page.fill('input[name="password"]', "any");
    await click(page, "Sign-in");
    await click(page, "Continue");
}

const metadata = { client_uri: "https://example.org/", application_type: "native", client_name: "Test" };
metadata.redirect_uris = ["http://127.0.0.1/callback"];
let zoe;

const steps = {
    "openid-client: registration, code, ID token, refresh, device grant, revocation": async () => {
        const grant_types = ["authorization_code", "refresh_token", "urn:ietf:params:oauth:grant-type:device_code"];
        const execute = [oauth.allowInsecureRequests, oauth.enableNonRepudiationChecks];
        const client = { ...metadata, grant_types, token_endpoint_auth_method: "none" };
        const config = await oauth.dynamicClientRegistration(new URL(server.url), client, oauth.None(), { execute });
        const scope = (device) => `openid urn:matrix:client:api:* urn:matrix:client:device:${device}`;
        const [pkceCodeVerifier, state, nonce] = [oauth.randomPKCECodeVerifier(), "a state", oauth.randomNonce()];
        const url = oauth.buildAuthorizationUrl(config, {
            redirect_uri: `${appUrl}/callback`,
            scope: scope("FIRSTDEVICE"),
            code_challenge: await oauth.calculatePKCECodeChallenge(pkceCodeVerifier),
            code_challenge_method: "S256",
            state,
            nonce,
        });
        const checks = { pkceCodeVerifier, expectedState: state, expectedNonce: nonce };
        const first = await oauth.authorizationCodeGrant(config, await consent(url), checks);
        assert.equal(first.claims().sub, admin.id);
        const second = await oauth.refreshTokenGrant(config, first.refresh_token);
        assert.equal((await (await whoami(second.access_token)).json()).device_id, "FIRSTDEVICE");
        await oauth.tokenRevocation(config, second.refresh_token);
        assert.equal((await whoami(second.access_token)).status, 401);
        const request = await oauth.initiateDeviceAuthorization(config, { scope: scope("SECONDDEVICE") });
        const polling = oauth.pollDeviceAuthorizationGrant(config, request);
        await enterPassword(request.verification_uri_complete, "Let it in");
        assert.ok((await whoami((await polling).access_token)).ok);
    },

    "matrix-js-sdk: registration, code in the fragment, refresh, revocation": async () => {
        const found = await (await fetch(`${server.url}/_matrix/client/v1/auth_metadata`)).json();
        assert.ok(isValidAuthMetadata(found));
        const sdk = new OAuth2(found, { clientId: await OAuth2.registerClient(found, metadata, quiet) }, quiet);
        const back = await consent(await sdk.generateAuthorizationCodeGrantUrl("state", `${appUrl}/callback`));
        const code = new URLSearchParams(back.hash.slice(1)).get("code");
        const first = await sdk.completeAuthorizationCodeGrant(code, `${appUrl}/callback`);
        const second = await sdk.performRefreshTokenGrant(first.refresh_token);
        assert.ok((await whoami(second.access_token)).ok);
        await sdk.revokeToken(second.access_token, "access_token");
        await assert.rejects(sdk.performRefreshTokenGrant(second.refresh_token), { error: "invalid_grant" });
    },

    "10,000 registrations leave the log as it was": async () => {
        const ask = await server.as(admin);
        // A token starts with `v1.<epoch>.<seq>`. The rest also changes with presence, which is not in the log.
        const position = async () => (await ask("GET", "/sync?timeout=0")).next_batch.match(/^v1\.\d+\.\d+/)[0];
        const before = await position();
        const register = async (number) => {
            const body = JSON.stringify({ ...metadata, client_name: `Client ${number}` });
            const response = await fetch(`${server.api}/oauth2/register`, { method: "POST", body });
            assert.ok((await response.json()).client_id);
        };
        for (let done = 0; done < 10_000; done += 20)
            await Promise.all(Array.from({ length: 20 }, (_, index) => register(done + index)));
        assert.equal(await position(), before);
    },

    "the web client signs in at oidc-provider, and its back-channel logout signs it out": async () => {
        zoe = await browser.visit(server, { prepare });
        await zoe.waitForSelector('button:has-text("Continue with")');
        await look(zoe, "web-sign-in");
        await signInAtProvider(zoe);
        await zoe.waitForSelector('p:has-text("@zoe.muller:localhost")');
        await accessible(zoe, "the first visit");
        await click(zoe, "Create account");
        await zoe.waitForSelector(".side");
        const token = await server.watcherToken(zoe);
        const other = await zoe.context().newPage();
        await other.goto(`${issuer}/session/end`);
        await other.click('button[name="logout"]');
        await other.waitForURL("**/success*");
        await other.close();
        assert.equal((await whoami(token)).status, 401);
        await zoe.waitForSelector('.notice:has-text("signed out")');
        await signInAtProvider(zoe);
        await zoe.waitForSelector(".side");
    },

    "a user without a password adds a passkey": async () => {
        await addAuthenticator(zoe);
        await zoe.goto(`${server.url}/account`);
        await zoe.click('button:has-text("Continue with")');
        await click(zoe, "Add a passkey");
        await zoe.waitForSelector(".codes");
        await accessible(zoe, "the recovery codes");
    },

    "without the provider: the session lives, and another device lets a new one in": async () => {
        // The provider accepts connections, and never responds.
        providerListener.removeAllListeners("request");
        await new Promise((resolve) => setTimeout(resolve, 5_000));
        await app.goto(server.url);
        const started = Date.now();
        await app.click('button:has-text("Continue with")');
        await app.waitForSelector('.notice:has-text("isn’t responding")');
        console.log(`# the page said so after ${Date.now() - started} ms`);
        await look(app, "provider-silent", { full: true });
        await click(app, "Confirm on another device");
        const code = await app.textContent(".sign-in-code");
        await look(app, "other-device", { full: true });
        await accessible(app, "the code for another device");
        await zoe.goto(`${server.url}/settings/security?link=${code}`);
        await zoe.waitForSelector(`.sign-in-code:has-text("${code}")`);
        await look(zoe, "let-in");
        await click(zoe, "Let it in");
        await app.waitForSelector(".side, .tabs");
    },

    "without the provider: the passkey confirms that a device is signed out": async () => {
        const token = await server.watcherToken(app);
        await zoe.reload();
        await zoe.keyboard.press("Escape");
        await zoe.goto(`${server.url}/settings/security`);
        await zoe.click('.devices button[aria-label="Sign out"]');
        const url = await zoe.getAttribute('a:has-text("Continue in a new tab")', "href");
        await look(zoe, "confirm-elsewhere");
        // The authenticator belongs to this tab, so the tabs change roles.
        const waiting = await zoe.context().newPage();
        await zoe.goto(url);
        await waiting.goto(`${server.url}/settings/security`);
        await waiting.click('.devices button[aria-label="Sign out"]');
        await waiting.waitForSelector('a:has-text("Continue in a new tab")');
        await zoe.bringToFront();
        await click(zoe, "Use a passkey");
        await click(zoe, "Confirm");
        await waiting.waitForSelector(".toast");
        assert.equal((await whoami(token)).status, 401);
    },

    "without the provider: an administrator issues a code": async () => {
        await zoe.context().close();
        const page = await browser.visit(server);
        // If the provider has been silent for long enough, an alert about it covers the buttons.
        const later = page.locator('.al-popup[aria-label$=": provider"] button:text-is("Answer later")');
        await page.addLocatorHandler(later, () => later.dispatchEvent("click"));
        await signIn(page, admin);
        await page.goto(`${server.url}/admin/people/${encodeURIComponent("@zoe.muller:localhost")}`);
        await page.waitForSelector('p:has-text("Hospital account · 1 passkey")');
        await look(page, "admin-ways");
        await click(page, "One-time code");
        await click(page, "Issue code");
        const code = await page.textContent(".sign-in-code");
        await accessible(page, "the one-time code");
        await click(app, "Use a passkey or a code");
        await click(app, "Use a one-time code");
        await app.fill('input[name="username"]', "zoe.muller");
        await app.fill('input[name="code"]', code);
        await click(app, "Sign in");
        await app.waitForSelector(".side, .tabs");
    },
};

let failed = false;
for (const [index, [name, step]] of Object.entries(steps).entries()) {
    if (process.argv.slice(2).includes(`-${index + 1}`)) continue;
    const error = await step().catch((thrown) => thrown);
    console.log(error ? `not ok ${index + 1} - ${name}\n${error.stack}` : `ok ${index + 1} - ${name}`);
    for (const page of error ? [app, zoe] : [])
        console.log(`# ${page?.url()}: ${await page?.innerText("body").catch(() => "")}`.slice(0, 900));
    failed ||= Boolean(error);
    if (error && index > 2) break;
}
const faults = browser.faults.filter((fault) => !fault.includes("fonts.googleapis.com"));
for (const fault of faults) console.log(`not ok - ${fault}`);
await browser.stop();
await server.stop();
appListener.close();
rmSync(folder, { recursive: true });
process.exit(failed || faults.length > 0 ? 1 : 0);
