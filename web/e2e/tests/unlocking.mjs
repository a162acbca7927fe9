// One sign-in opens everything: with a password, a passkey or a phone. A shared computer locks when nobody uses it.
import assert from "node:assert/strict";
import { codeOn } from "../camera.mjs";
import { signIn, until } from "../harness.mjs";
import { look } from "../look.mjs";
import { accountData, arrive, computer, once, openWard, reads, signOut, ward, WIDTH, write } from "../shifts.mjs";
import { accessible } from "./accessibility.mjs";
import { watchSiren } from "./alerts.mjs";
import { addAuthenticator } from "./passkeys.mjs";
import { drawn, expect } from "../signs.mjs";

const NOTE = "Bed 12 is free from 14:30";
const withPages = (test) => Object.assign(test, { server: { publicUrl: "localhost" } });

/** Anna has written a message on her phone. With `strict`, passwords do not unlock. */
async function annaOnPhone(world, { strict = false } = {}) {
    const { server } = world;
    const { anna } = await ward(server);
    const admin = await server.admin(await server.person("root", { admin: true }));
    const phone = await arrive(world, anna, { first: true, width: 390, height: 844 });
    await write(phone, NOTE);
    if (strict) await admin("PATCH", "/settings", { unlock_with_password: false });
    return { anna, phone, admin };
}

async function matchEmoji(...pages) {
    for (const page of pages) await page.waitForSelector(".sas img >> nth=6");
    for (const page of pages) await page.click('.dlg footer button:has-text("They match")');
    for (const page of pages) await page.click('.dlg footer button:has-text("Done")');
}

/** Runs in the page: resolves when the client reads the time of the last action. */
function nextIdleCheck() {
    const { getItem } = Storage.prototype;
    return new Promise((resolve) => {
        Storage.prototype.getItem = function (name) {
            if (name === "alphorn.active-at") resolve();
            return getItem.call(this, name);
        };
    });
}

export const tests = {
    "unlocking: the first device does not seem locked while its signature is on its way": async (world) => {
        const { anna } = await ward(world.server);
        const page = await computer(world, { guide: true });

        // The sync makes the page fetch its own device, which is not signed yet. The news of the signature is late.
        let isSyncStalled = false;
        await page.route(/\/sync/, async (route) => {
            const response = await route.fetch({ timeout: 0 }).catch(() => null);
            if (response && !isSyncStalled) await route.fulfill({ response });
        });
        const unsigned = page.waitForResponse(
            async (response) => response.url().endsWith("/keys/query") && (await response.json()).master_keys[anna.id],
        );
        await page.route("**/keys/signatures/upload", async (route) => {
            await unsigned;
            isSyncStalled = true;
            await route.continue();
        });
        await signIn(page, anna);

        assert.match(await page.getByRole("dialog").innerText(), /Step 1 of/);
    },

    "unlocking: the password opens the history after the only browser is lost, also when it was changed elsewhere":
        async (world) => {
            const { anna, phone } = await annaOnPhone(world);
            await phone.context().close();
            const second = await arrive(world, anna, { guide: true });
            await reads(second, NOTE);
            await second.goto(`${world.server.url}/settings/security`);
            await second.getByText("Your password unlocks your messages on every computer.").waitFor();
            await look(second, "unlocking-settings");
            await second.context().close();

            const changed = { ...anna, password: "gewählt in Element" };
            const auth = {
                type: "m.login.password",
                identifier: { type: "m.id.user", user: "anna" },
                password: anna.password,
            };
            await once(world.server, anna, (ask) =>
                ask("POST", "/account/password", { new_password: changed.password, auth }),
            );
            const third = await computer(world, { guide: true });
            await signIn(third, changed);
            await third.click('.dlg button:has-text("Use your previous password")');
            await third.fill('input[name="unlock"]', "a wrong one");
            await third.keyboard.press("Enter");
            await third.waitForSelector('.dlg [role="alert"]:has-text("Incorrect password")');
            await third.fill('input[name="unlock"]', anna.password);
            await third.keyboard.press("Enter");
            await third.click('.dlg footer button:has-text("Only I know it")');
            await third.waitForSelector('.toast:has-text("Your password unlocks your messages")');
            await third.context().close();
            // Some keyboards send the accent separately.
            await reads(await arrive(world, { ...anna, password: changed.password.normalize("NFD") }), NOTE);
        },

    "unlocking: in the strict way the password opens nothing, and “That was me” ends with the history": async (
        world,
    ) => {
        const { anna, phone } = await annaOnPhone(world, { strict: true });
        const desk = await arrive(world, anna);
        await desk.waitForSelector('.locked:has-text("Verify this device")');
        await look(desk, "unlocking-locked-device");
        await phone.reload();
        await until(
            "the lock is gone",
            async () => !(await accountData(world.server, phone, anna, "io.alphorn.keyring.password")).encrypted,
        );
        await phone.click('.slot button:has-text("That was me")');
        await matchEmoji(phone, desk);
        await reads(desk, NOTE);
    },

    "unlocking: one scan with the phone signs in and opens the history": withPages(async (world) => {
        const { phone } = await annaOnPhone(world, { strict: true });
        const desk = await computer(world, { guide: true });
        await desk.check('input[name="shared"]');
        await desk.click('button:has-text("Sign in with your phone")');
        await desk.waitForSelector("svg.qr");
        await look(desk, "unlocking-code");
        await accessible(desk, "the code for the phone");
        await phone.goto((await codeOn(desk)).toString());
        await phone.waitForSelector('.dlg button:has-text("Let it in")');
        await look(phone, "unlocking-let-in");
        assert.equal(new URL(phone.url()).hash, "", "the secret has left the address bar");
        await phone.click('.dlg button:has-text("Let it in")');
        await openWard(desk);
        await reads(desk, NOTE);
        await phone.waitForSelector(".dlg", { state: "detached" });
        assert.equal(await phone.getByText("New sign-in to your account").count(), 0);
    }),

    "unlocking: a typed code leads to emoji, and then to the history": withPages(async (world) => {
        const { phone } = await annaOnPhone(world, { strict: true });
        const desk = await computer(world);
        await desk.click('button:has-text("Use a passkey or a code")');
        await desk.click('a:has-text("Confirm on another device")');
        const code = await desk.innerText(".sign-in-code");
        await phone.goto(`${world.server.url}/settings/security`);
        await phone.click('button:has-text("Let another device in")');
        await phone.fill(".dlg input", code.toLowerCase());
        await phone.keyboard.press("Enter");
        await phone.click('.dlg button:has-text("Let it in")');
        await matchEmoji(phone, desk);
        await openWard(desk);
        await reads(desk, NOTE);
    }),

    "unlocking: a passkey signs in, opens the history and unlocks the screen": withPages(async (world) => {
        const { server } = world;
        const { anna } = await ward(server);
        const own = await arrive(world, anna, { first: true });
        await write(own, NOTE);
        // The tab of the account page has the authenticator, and later stands for the shared computer.
        const page = await own.context().newPage();
        await addAuthenticator(page);
        await page.goto(`${server.url}/account`);
        await page.fill('input[name="username"]', anna.name);
        await page.fill('input[name="password"]', anna.password);
        await page.keyboard.press("Enter");
        await page.click('button:has-text("Add a passkey")');
        await until("the passkey has a lock", () => accountData(server, own, anna, "io.alphorn.keyring.passkeys"));
        await signOut(own);
        await own.close();

        await page.goto(server.url);
        await page.check('input[name="shared"]');
        await page.click('button:has-text("Use a passkey or a code")');
        await page.waitForSelector('input[name="username"]');
        await page.waitForLoadState();
        await page.click('button:has-text("Use a passkey")');
        await openWard(page);
        await reads(page, NOTE);
        await page.evaluate(() => sessionStorage.setItem("alphorn.active-at", "1"));
        await page.click('button:has-text("Use your passkey")');
        await reads(page, NOTE);
    }),

    "unlocking: a shared computer locks when it is idle, still rings, and ends the session of a closed window": async (
        world,
    ) => {
        const { server } = world;
        const { anna } = await ward(server);
        const root = await server.person("root", { admin: true });
        const admin = await server.admin(root);
        await admin("PATCH", "/settings", { shared_lock_minutes: 2 });
        const mirjam = await server.person("mirjam");
        const roles = { sender: "critical" };
        await admin("PUT", `/../../v1/alerts/roles/${mirjam.id}`, roles);
        const second = await server.admin(await server.person("second", { admin: true }));
        await second("POST", `/../../v1/alerts/roles/${mirjam.id}/confirm`, roles);
        const page = await arrive(world, anna, {
            shared: true,
            first: true,
            prepare: (context) => context.addInitScript(watchSiren),
        });
        await write(page, NOTE);

        const idleFor = (seconds) =>
            page.evaluate((ms) => sessionStorage.setItem("alphorn.active-at", String(Date.now() - ms)), seconds * 1000);
        await idleFor(100);
        await page.evaluate(nextIdleCheck);
        await drawn(page);
        await expect(page.locator('h1:text-is("Locked")')).toHaveCount(0);
        await idleFor(121);
        await page.waitForSelector('h1:text-is("Locked")');
        await page.reload();
        await page.fill('input[name="password"]', "not the password");
        await page.keyboard.press("Enter");
        await page.waitForSelector('[role="alert"]:has-text("Incorrect password")');
        assert.doesNotMatch(await page.content(), /Bed 12|Ward 4/);
        await look(page, "unlocking-locked-screen");
        await accessible(page, "the locked screen");

        const steps = [{ audience: [{ kind: "person", id: anna.id }], wait_seconds: 3_600 }];
        const plan = {
            title: "Fire in the east wing",
            severity: "critical",
            answers: ["I am coming"],
            lifetime_seconds: 7_200,
            steps,
        };
        await (await server.as(mirjam))("POST", "/../../../_alphorn/v1/alerts", { plan, transaction_id: "fire" });
        await page.waitForSelector('[role="alertdialog"]:has-text("Fire in the east wing")');
        await until("the siren sounds", () => page.evaluate(() => globalThis.sounding()));
        await look(page, "unlocking-locked-alert");
        assert.equal(await page.getByRole("button", { name: "I am coming" }).count(), 0);
        await page.click('button:has-text("Unlock to answer")');
        await page.fill('input[name="password"]', anna.password);
        await page.keyboard.press("Enter");
        await page.getByRole("button", { name: "I am coming" }).click();
        await reads(page, NOTE);

        const next = await page.context().newPage();
        await page.close();
        await next.setViewportSize({ width: WIDTH, height: 768 });
        await next.goto(server.url);
        await next.waitForSelector('input[name="user"]');
        assert.deepEqual((await admin("GET", `/people/${anna.id}`)).devices, []);
    },
};
