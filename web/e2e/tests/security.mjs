// Encryption keys: the first sign-in, and further devices.
import assert from "node:assert/strict";
import { say, Server, signIn, until } from "../harness.mjs";
import { showCodeOf, useFakeCamera } from "../camera.mjs";
import { look } from "../look.mjs";
import { accessible } from "./accessibility.mjs";
import { firstConversation } from "./talking.mjs";

/** Completes the dialog that shows the recovery key. */
export async function keepKey(page) {
    await page.waitForSelector('.dlg h2:has-text("Save your recovery key")');
    await page.waitForSelector(".key li >> nth=11");
    const groups = await page
        .locator(".key li")
        .evaluateAll((all) => all.map((one) => one.lastChild.textContent.trim()));
    const asked = Number(/group (\d+)/.exec(await page.innerText("label:has-text('enter group')"))[1]);
    await page.fill(".in.group", groups[asked - 1]);
    await page.click('.dlg footer button:has-text("Done")');
    return groups.join(" ");
}

/** Creates the optional recovery key in the settings. */
export async function createKey(page) {
    await page.goto(new URL("/settings/security", page.url()).href);
    await page.click('.settings button:has-text("Create key")');
    const key = await keepKey(page);
    await page.waitForSelector('.toast:has-text("Recovery key saved")');
    await page.click('.rail a:has-text("Chats")');
    return key;
}

/** A device is still locked after signing in with a password, until the result is called. */
export async function forbidUnlockingByPassword(server) {
    const admin = await server.admin(await server.person("strict", { admin: true }));
    await admin("PATCH", "/settings", { unlock_with_password: false });
    return () => admin("PATCH", "/settings", { unlock_with_password: true });
}

/** A chat between Anna and Beat. Anna has saved her recovery key, and her further devices need verification. */
async function annaWithKey({ server, browser }) {
    const anna = await server.person("anna", { shown: "Anna Meier" });
    const beat = await server.person("beat", { shown: "Beat Lüthi" });
    const b = await browser.visit(server);
    await signIn(b, beat);
    const a = await browser.visit(server);
    await signIn(a, anna);
    const key = await createKey(a);
    await a.click('button[aria-label="New chat"]');
    await a.fill('input[name="person"]', "beat");
    await a.click('.dlg footer button:has-text("Start")');
    await a.waitForSelector(".cmp textarea");
    await b.click('.rrow.invitation button:has-text("Accept")');
    await b.waitForSelector(".cmp textarea");
    await a.waitForSelector('.main[data-members="2"]');
    await say(a, "Bed 12 is free.");
    await b.waitForSelector('.msg:has-text("Bed 12 is free.")');
    await say(b, "I take it at 15:00.");
    await a.waitForSelector('.msg:has-text("I take it at 15:00.")');
    const token = await server.watcherToken(a);
    const headers = { Authorization: `Bearer ${token}` };
    const backup = async () => (await fetch(`${server.api}/_matrix/client/v3/room_keys/version`, { headers })).json();
    await until("both keys are in the backup", async () => (await backup()).count >= 2);
    await forbidUnlockingByPassword(server);
    return { a, b, anna, beat, key };
}

export const tests = {
    "security: keys are completed after the page was closed during their creation": async ({ server, browser }) => {
        const refuse = (route) => route.abort();
        // The server receives the request, but the page never receives the response.
        const loseResponse = (route) => (route.request().method() === "POST" ? route.fetch() : route.continue());
        for (const [name, cut, handle] of [
            ["carla", /keys\/signatures\/upload/, refuse],
            ["dario", /keys\/device_signing\/upload/, refuse],
            ["elena", /room_keys\/version/, loseResponse],
        ]) {
            const person = await server.person(name);
            const page = await browser.visit(server);
            const asked = page.waitForRequest((request) => request.method() === "POST" && cut.test(request.url()));
            await page.route(cut, handle);
            await signIn(page, person);
            await asked;
            if (handle === loseResponse)
                await until("the server has a key backup", async () =>
                    (await server.as(person))("GET", "/room_keys/version"),
                );
            // The request fails as long as the page is open.
            await page.goto(`${server.url}/settings/security`, { waitUntil: "commit" });
            await page.unroute(cut);
            await page.waitForSelector("text=This device is verified");
            await page.waitForSelector("text=backed up on the server");
            await page.context().close();
        }
    },

    "security: replacing an unfinished key backup does not delete an older one": async ({ server, browser }) => {
        const anna = await server.person("anna");
        const ask = await server.as(anna);
        const auth_data = { public_key: "hSDwCYkwp1R0i33ctD73Wg2/Og0mOBr066SpjqqbTmo" };
        const backup = { algorithm: "m.megolm_backup.v1.curve25519-aes-sha2", auth_data };
        const older = await ask("POST", "/room_keys/version", backup);
        const key = { first_message_index: 0, forwarded_count: 0, is_verified: false, session_data: {} };
        await ask("PUT", `/room_keys/keys/!ward:localhost/session?version=${older.version}`, key);
        const unfinished = await ask("POST", "/room_keys/version", backup);
        await signIn(await browser.visit(server), anna);
        const isReplaced = async () => (await ask("GET", "/room_keys/version")).version > unfinished.version;
        await until("the page has its own backup", isReplaced);
        assert.equal((await ask("GET", `/room_keys/version/${older.version}`)).count, 1);
    },

    "security: a restored server receives the message keys that it has lost": async (world) => {
        const { a, anna } = await annaWithKey(world);
        const ask = await world.server.as(anna);
        const { version, count } = await ask("GET", "/room_keys/version");
        assert.ok(count > 0, "keys are kept");
        await ask("DELETE", `/room_keys/keys?version=${version}`);
        await a.reload();
        await until("the keys are there again", async () => (await ask("GET", "/room_keys/version")).count === count);
        await a.goto(`${world.server.url}/settings/security`);
        await a.click('button:has-text("Restore keys")');
        await a.waitForSelector("text=All keys are restored on this device.");
    },

    "security: devices that are missing on a restored server can still decrypt new messages": async (world) => {
        const { a, beat } = await firstConversation(world);
        const carla = await world.server.person("carla");
        await world.server.backup();
        const again = async (page, person) => {
            await page.waitForSelector('.notice:has-text("Your session has expired")');
            await page.fill('input[name="password"]', person.password);
            await page.click('button[type="submit"]');
        };
        const later = await world.browser.visit(world.server);
        await signIn(later, beat);
        await later.click(".rrow >> nth=0");
        await say(a, "Before the restore");
        await later.waitForSelector('.msg:has-text("Before the restore")');
        // The server has lost this device, and the identity that signs it.
        const only = await world.browser.visit(world.server);
        await signIn(only, carla);
        await only.goto(`${world.server.url}/settings/security`);
        await only.waitForSelector("text=This device is verified");

        await world.server.restore();
        await again(later, beat);
        await again(only, carla);
        const ask = await world.server.as(beat);
        const keys = async (of) => {
            const { device_keys: devices } = await ask("POST", "/keys/query", { device_keys: { [of.id]: [] } });
            return Object.values(devices[of.id] ?? {}).filter((device) => !device.dehydrated);
        };
        await until("the server has the keys of both devices", async () => (await keys(beat)).length === 2);
        await say(a, "After the restore");
        await later.click(".rrow >> nth=0");
        await later.waitForSelector('.msg:has-text("After the restore")');
        const signatures = async () => Object.keys((await keys(carla))[0].signatures[carla.id]);
        await until(
            "the device is signed by itself and by the identity",
            async () => (await signatures()).length === 2,
        );
        await only.goto(`${world.server.url}/settings/security`);
        await only.waitForSelector("text=This device is verified");
    },

    "security: a second device decrypts older messages with the recovery key": async (world) => {
        const { anna, key } = await annaWithKey(world);
        const second = await world.browser.visit(world.server, { guide: true });
        await signIn(second, anna);
        await second.waitForSelector('.dlg h2:has-text("Verify this device")');
        await accessible(second, "confirm this device");
        await second.click('.dlg footer button:has-text("Remind me tomorrow")');
        await second.click(".rrow >> nth=0");
        // Messages that cannot be decrypted say why, and what to do. The button moves to the first once both do.
        await second.waitForSelector('.msg:has-text("Verify this device to read this") >> nth=1');
        await look(second, "locked-messages");
        await second.click('.locked button:has-text("Verify device") >> nth=0');
        await second.click('.dlg button:has-text("Use your recovery key")');
        await second.fill('input[name="recovery"]', "EsTd wrong");
        await second.click('.dlg footer button:has-text("Confirm")');
        assert.match(await second.innerText('.dlg [role="alert"]'), /is incorrect/);
        await second.fill('input[name="recovery"]', key);
        await second.click('.dlg footer button:has-text("Confirm")');
        await second.waitForSelector('.toast:has-text("Device verified")');
        await second.waitForSelector('.msg:has-text("Bed 12 is free.")');
        await second.waitForSelector('.msg:has-text("I take it at 15:00.")');
        assert.equal(await second.locator(".msg .locked").count(), 0);
    },

    "security: a second device is verified by comparing emoji": async (world) => {
        const { a, anna } = await annaWithKey(world);
        const second = await world.browser.visit(world.server, { guide: true });
        await signIn(second, anna);
        await second.click('.dlg button:has-text("Use another device")');
        await a.waitForSelector('.dlg h2:has-text("Is this your device?")');
        await a.click('.dlg footer button:has-text("Start")');
        await second.waitForSelector("svg.qr");
        await a.waitForSelector("svg.qr");
        await second.click('.dlg footer button:has-text("Compare emoji")');
        await a.waitForSelector(".sas img >> nth=6");
        await second.waitForSelector(".sas img >> nth=6");
        const [one, two] = await Promise.all([a, second].map((page) => page.locator(".sas li").allInnerTexts()));
        assert.deepEqual(one, two, "both see the same pictures");
        await accessible(a, "pictures");
        await a.click('.dlg footer button:has-text("They match")');
        await second.click('.dlg footer button:has-text("They match")');
        await a.waitForSelector('.dlg h2:has-text("Device verified")');
        await second.waitForSelector('.dlg h2:has-text("Device verified")');
        await second.click('.dlg footer button:has-text("Done")');
        await second.click(".rrow >> nth=0");
        await second.waitForSelector('.msg:has-text("Bed 12 is free.")');
        await second.waitForSelector('.msg:has-text("I take it at 15:00.")');
    },

    "security: an account is created with a token, and the guide sets it up": async ({ browser }) => {
        const server = await Server.start({ serve: ["--set", "registration.mode=token"] });
        try {
            const token = await server.token();
            const page = await browser.visit({ url: `${server.url}/#/join/${token}` }, { guide: true });
            await page.fill('input[name="user"]', "Carla.Rossi");
            await page.fill('input[name="password"]', "quattro cinque sei");
            await page.fill('input[name="again"]', "quattro cinque");
            await page.click('button[type="submit"]');
            await page.waitForSelector('[role="alert"]:has-text("don’t match")');
            await page.fill('input[name="again"]', "quattro cinque sei");
            await page.click('button[type="submit"]');
            await page.waitForSelector('.dlg h2:has-text("Welcome to Alphorn")');
            assert.ok(!page.url().includes(token), "the token is out of the address bar");
            await page.fill('input[name="displayname"]', "Carla Rossi");
            await page.click('.dlg footer button:has-text("Next")');
            await page.click('.dlg h2:has-text("Turn on notifications?") >> xpath=../.. >> footer button >> nth=-1');
            await page.waitForSelector(".dlg", { state: "detached" });
            await page.goto(`${server.url}/settings/profile`);
            await page.waitForSelector('input[name="displayname"]');
            await until(
                "the name is there",
                async () => (await page.inputValue('input[name="displayname"]')) === "Carla Rossi",
            );
            await page.setInputFiles('.form input[type="file"]', {
                name: "me.png",
                mimeType: "image/png",
                buffer: await page.screenshot(),
            });
            await page.waitForSelector('.form button:has-text("Remove picture")');
            // The token can only be used once.
            const late = await browser.visit({ url: `${server.url}/#/join/${token}` });
            await late.waitForSelector('[role="alert"]:has-text("no longer valid")');
        } finally {
            await server.stop();
        }
    },

    "security: devices are renamed and signed out, and the password is changed": async ({ server, browser }) => {
        const anna = await server.person("anna", { shown: "Anna Meier" });
        const other = await browser.visit(server);
        await signIn(other, anna);
        const page = await browser.visit(server);
        await signIn(page, anna);
        await page.goto(`${server.url}/settings/security`);
        await page.waitForSelector(".devices li >> nth=1");
        await page.click('.devices li >> nth=0 >> button[aria-label="Rename"]');
        await page.fill(".dlg input", "Ward 4B, workstation 2");
        await page.click('.dlg footer button:has-text("Rename")');
        await page.waitForSelector('.devices li:has-text("Ward 4B, workstation 2")');
        await page.click('.devices li >> nth=1 >> button[aria-label="Sign out"]');
        await page.fill('.dlg input[type="password"]', "wrong");
        await page.click('.dlg footer button:has-text("Confirm")');
        await page.waitForSelector('.dlg [role="alert"]:has-text("Incorrect password")');
        await page.fill('.dlg input[type="password"]', anna.password);
        await page.click('.dlg footer button:has-text("Confirm")');
        await other.waitForSelector('.notice:has-text("been signed out")');
        await page.goto(`${server.url}/settings/account`);
        await page.fill('input[name="new-password"]', "a longer one than before");
        await page.fill('input[name="new-password-again"]', "a longer one than before");
        await page.click('button:has-text("Change password")');
        await page.fill('.dlg input[type="password"]', anna.password);
        await page.click('.dlg footer button:has-text("Confirm")');
        await page.waitForSelector('.toast:has-text("Password changed")');
        // Typed on a phone: with a capital letter and a space.
        await signIn(other, { name: " Anna ", password: "a longer one than before" });
    },

    "security: a device is verified with a QR code": async (world) => {
        const { a, anna } = await annaWithKey(world);
        const second = await world.browser.visit(world.server, { guide: true });
        await useFakeCamera(second);
        await second.reload();
        await signIn(second, anna);
        await second.click('.dlg button:has-text("Use another device")');
        await a.click('.dlg footer button:has-text("Start")');
        await a.waitForSelector("svg.qr");
        await showCodeOf(a, second);
        await second.click('button:has-text("Scan with camera")');
        await a.waitForSelector("text=The other device scanned your code.");
        await a.click('.dlg footer button:has-text("Yes")');
        await a.waitForSelector('.dlg h2:has-text("Device verified")');
        await second.waitForSelector('.dlg h2:has-text("Device verified")');
    },

    "security: two users verify each other": async (world) => {
        const { a, b } = await firstConversation(world);
        await a.waitForSelector('.main[data-members="2"]');
        await a.click('.main > header button[aria-label="Details"]');
        await a.click('.pane .prow:has-text("Beat Lüthi")');
        await a.waitForSelector('.person-keys:has-text("by comparing emoji")');
        await look(a, "person-keys");
        await a.click('.person-keys button:has-text("Verify")');
        await b.waitForSelector('.dlg:has-text("Anna Meier wants to verify you")');
        await b.click('.dlg footer button:has-text("Start")');
        await a.click('.dlg footer button:has-text("Compare emoji")');
        for (const page of [a, b]) await page.waitForSelector(".sas li >> nth=6");
        const [one, two] = await Promise.all([a, b].map((page) => page.locator(".sas li").allInnerTexts()));
        assert.deepEqual(one, two);
        for (const page of [a, b]) await page.click('.dlg footer button:has-text("They match")');
        for (const page of [a, b]) await page.waitForSelector('.dlg h2:has-text("Person verified")');
        await a.click('.dlg footer button:has-text("Done")');
        await a.click('.pane .prow:has-text("Beat Lüthi")');
        await a.waitForSelector('.person-keys:has-text("verified this person")');
        assert.equal(
            await a.locator('.msg:has-text("verif")').count(),
            0,
            "the messages of the verification are not shown",
        );
    },

    "security: a session continues after signing in again, and a locked account sees an explanation": async (world) => {
        const { a, anna } = await firstConversation(world);
        await say(a, "Still here tomorrow");
        const refuse = (errcode) => (route) =>
            route.fulfill({
                status: 401,
                contentType: "application/json",
                body: JSON.stringify({ errcode, error: "no", soft_logout: true }),
            });
        await a.route("**/_matrix/client/v3/sync**", refuse("M_USER_LOCKED"));
        await a.waitForSelector('.bar:has-text("Your account is locked")');
        await a.unroute("**/_matrix/client/v3/sync**");
        await until(
            "the banner goes",
            async () => (await a.locator('.bar:has-text("Your account is locked")').count()) === 0,
        );
        await a.route("**/_matrix/client/v3/sync**", refuse("M_UNKNOWN_TOKEN"));
        await a.waitForSelector('.notice:has-text("Your session has expired")');
        await a.unroute("**/_matrix/client/v3/sync**");
        await a.fill('input[name="password"]', anna.password);
        await a.click('button[type="submit"]');
        await a.waitForSelector('.msg.own:has-text("Still here tomorrow")');
        await say(a, "And on we go");
    },

    "security: an invitation opens an account, and locked and suspended accounts see an explanation": async ({
        server,
        browser,
    }) => {
        const chief = await server.person("chief", { shown: "Chief", admin: true });
        const ask = async (method, path, body, token) => {
            const headers = {
                "Content-Type": "application/json",
                ...(token ? { Authorization: `Bearer ${token}` } : {}),
            };
            const answer = await fetch(server.api + path, { method, headers, body: JSON.stringify(body) });
            assert.ok(answer.ok, `${path}: ${answer.status}`);
            return answer.json();
        };
        const identifier = { type: "m.id.user", user: "chief" };
        const { access_token: token } = await ask("POST", "/_matrix/client/v3/login", {
            type: "m.login.password",
            identifier,
            password: chief.password,
        });
        const { code } = await ask(
            "POST",
            "/_alphorn/admin/v1/people",
            { username: "dora", display_name: "Dora Keller" },
            token,
        );
        // The same code for a user who has forgotten the password.
        const reset = await browser.visit({ url: `${server.url}/#/password/${code}` });
        await reset.waitForSelector('h1:has-text("Choose a new password")');
        await reset.waitForSelector('b:has-text("@dora:")');
        await reset.waitForSelector('button[type="submit"]:has-text("Sign in")');
        await look(reset, "reset-link");
        const page = await browser.visit({ url: `${server.url}/#/invitation/${code}` });
        await page.waitForSelector('h1:has-text("Welcome, Dora Keller")');
        await accessible(page, "invitation");
        await page.fill('input[name="password"]', "vier fünf sechs");
        await page.fill('input[name="again"]', "vier fünf sechs");
        await page.click('button[type="submit"]');
        await page.waitForSelector(".side");
        const late = await browser.visit({ url: `${server.url}/#/invitation/${code}` });
        await late.waitForSelector('.notice:has-text("no longer valid")');
        const dora = `/_alphorn/admin/v1/people/${encodeURIComponent("@dora:localhost")}`;
        await page.click('button[aria-label="New chat"]');
        await page.fill('input[name="person"]', "chief");
        await page.click('.dlg footer button:has-text("Start")');
        await page.waitForSelector(".cmp textarea");
        await ask("PUT", `${dora}/suspension`, { suspended: true }, token);
        await page.fill(".cmp textarea", "May I?");
        await page.press(".cmp textarea", "Enter");
        await page.waitForSelector('.msg:has-text("Your account is read-only")');
        await ask("PUT", `${dora}/lock`, { locked: true }, token);
        await page.waitForSelector('.bar:has-text("Your account is locked")');
    },

    "security: a passphrase works as well, and without both the identity is reset": async ({ server, browser }) => {
        const anna = await server.person("anna", { shown: "Anna Meier" });
        await forbidUnlockingByPassword(server);
        const first = await browser.visit(server, { guide: true });
        await signIn(first, anna);
        await first.click('.dlg footer button:has-text("Skip")');
        await first.waitForSelector('.dlg h2:has-text("Choose a passphrase")');
        const fields = first.locator('.dlg input[type="password"]');
        await fields.nth(0).fill("short");
        await fields.nth(1).fill("short");
        await first.click('.dlg footer button:has-text("Next")');
        await first.waitForSelector('.dlg [role="alert"]:has-text("at least 14")');
        for (const index of [0, 1]) await fields.nth(index).fill("lift garden seven trumpet");
        await first.click('.dlg footer button:has-text("Next")');
        await first.waitForSelector('.toast:has-text("Passphrase saved")');
        const second = await browser.visit(server, { guide: true });
        await signIn(second, anna);
        await second.click('.dlg button:has-text("Use your recovery key")');
        await second.fill('input[name="recovery"]', "lift garden seven trumpet");
        await second.click('.dlg footer button:has-text("Confirm")');
        await second.waitForSelector('.toast:has-text("Device verified")');

        const ask = await server.as(anna);
        const { version } = await ask("GET", "/room_keys/version");
        const third = await browser.visit(server, { guide: true });
        await signIn(third, anna);
        await third.click('button:has-text("I have none of these")');
        await third.click('.dlg button:has-text("Reset keys")');
        await third.fill('.dlg input[autocomplete="current-password"]', anna.password);
        await third.click('.dlg footer button:has-text("Confirm")');
        await third.click('.bar button:has-text("Create key")');
        await third.click('.dlg footer button:has-text("Use a recovery key instead")');
        await keepKey(third);
        await third.waitForSelector('.toast:has-text("Recovery key saved")');
        await assert.rejects(ask("GET", `/room_keys/version/${version}`), /404/);
        await third.goto(`${server.url}/settings/security`);
        await third.waitForSelector('.settings:has-text("your recovery key restores your messages")');
        // The other devices show that they are no longer verified.
        await first.goto(`${server.url}/settings/security`);
        await first.waitForSelector('.settings:has-text("Verify it to read your earlier encrypted messages")');
    },
};
