// New sign-ins to an account are announced on its other devices.
import assert from "node:assert/strict";
import { signIn, until } from "../harness.mjs";
import { look, lookAtBothWidths } from "../look.mjs";
import { accessible } from "./accessibility.mjs";
import { arrive, signOut, ward } from "../shifts.mjs";
import { expect, settled } from "../signs.mjs";

const ANNOUNCEMENT = '.slot section:has-text("New sign-in to your account")';
const NEW_IDENTITY = "**/keys/device_signing/upload";

const vaultEntries = (page) =>
    page.evaluate(async () => {
        const done = (request) => new Promise((resolve) => (request.onsuccess = () => resolve(request.result)));
        const vault = await done(indexedDB.open("alphorn-vault"));
        return done(vault.transaction("values").objectStore("values").getAllKeys()).finally(() => vault.close());
    });

export const tests = {
    "a new sign-in is announced, ended if it was somebody else, and leads to a new password and keys": async ({
        server,
        browser,
    }) => {
        const anna = await server.person("anna", { shown: "Anna Meier" });
        const page = await browser.visit(server);
        await signIn(page, anna);
        // The thief uses a program without encryption keys.
        const thief = await server.as(anna);
        await page.waitForSelector(ANNOUNCEMENT);
        const identityAt = async (ask) =>
            (await ask("POST", "/keys/query", { device_keys: { [anna.id]: [] } })).master_keys[anna.id]?.keys;
        await until("she has keys", () => identityAt(thief));
        const stolen = await identityAt(thief);
        await look(page, "new-sign-in");
        await accessible(page, "a new sign-in");
        await page.click(`${ANNOUNCEMENT} button:has-text("That wasn’t me")`);
        await page.fill('.dlg input[autocomplete="current-password"]', anna.password);
        await page.keyboard.press("Enter");
        await page.waitForSelector('.dlg:has-text("Device signed out")');
        await page.waitForSelector(ANNOUNCEMENT, { state: "detached" });
        await assert.rejects(thief("GET", "/account/whoami"), /M_UNKNOWN_TOKEN/);
        await page.getByRole("button", { name: "Replace my keys" }).waitFor();
        await lookAtBothWidths(page, "new-password");
        await page.keyboard.type("granite kettle under seven moons");
        await page.fill('input[name="new-password-again"]', "granite kettle under seven moons");
        // The first attempt breaks off after the password has changed.
        await page.route(NEW_IDENTITY, (route) => route.fulfill({ status: 400, json: { errcode: "M_UNKNOWN" } }));
        await page.keyboard.press("Enter");
        await page.getByText("Your password is changed, but your keys are not replaced yet.").waitFor();
        await lookAtBothWidths(page, "renewal-broke-off");
        await page.unroute(NEW_IDENTITY);
        await page.getByRole("button", { name: "Replace my keys" }).click();
        await page.waitForSelector(".dlg", { state: "detached" });
        await assert.rejects(server.as(anna), /M_FORBIDDEN/);
        // Her own new device is announced as well, until she has answered.
        const own = await server.as({ ...anna, password: "granite kettle under seven moons" });
        const renewed = await identityAt(own);
        assert.ok(renewed, "she has an identity");
        assert.notDeepEqual(renewed, stolen);
        await page.waitForSelector(ANNOUNCEMENT);
        await page.reload();
        await page.click(`${ANNOUNCEMENT} button:has-text("That was me")`);
        await page.waitForSelector(ANNOUNCEMENT, { state: "detached" });
        await page.reload();
        // An answer that was not stored would be asked for again, before or after that of a later sign-in.
        await server.as({ ...anna, password: "granite kettle under seven moons" }, "LATER");
        await page.click(`${ANNOUNCEMENT}:has-text("LATER") button:has-text("That was me")`);
        await expect(page.locator(ANNOUNCEMENT)).toHaveCount(0);
    },

    "a sign-in at a shared computer is announced calmly, and hides no warning": async ({ server, browser }) => {
        const anna = await server.person("anna", { shown: "Anna Meier" });
        const phone = await browser.visit(server, { width: 390, height: 844 });
        await signIn(phone, anna);
        const notice = phone.locator('.slot section.calm:has-text("Sign-in at a shared computer")');

        const desk = await browser.visit(server);
        await desk.check('input[name="shared"]');
        await signIn(desk, anna);
        await notice.waitFor();
        assert.equal(await phone.locator(".slot .urgent").count(), 0);
        await look(phone, "shared-sign-in");

        await server.as(anna);
        await phone.click(`${ANNOUNCEMENT} button:has-text("That was me")`);

        // Anybody can tick the box, so the sign-in can be ended like any other.
        await notice.getByRole("button", { name: "That wasn’t me" }).click();
        await phone.fill('.dlg input[autocomplete="current-password"]', anna.password);
        await phone.keyboard.press("Enter");
        await phone.waitForSelector('.dlg:has-text("Device signed out")');
    },

    "a sign-in at her usual ward computer is not announced again": async (world) => {
        const { server } = world;
        const { anna } = await ward(server);
        const admin = await server.admin(await server.person("root", { admin: true }));
        const phone = await arrive(world, anna, { first: true });
        const notice = phone.locator('.slot section:has-text("Sign-in at a shared computer")');
        const knownComputers = async () => (await vaultEntries(phone)).includes("usual-computers");

        // If the phone were asked before the computer has unlocked itself, it would offer its keys in a dialog.
        const desk = await arrive(world, anna, { shared: true });
        await settled(server, desk);
        await notice.getByRole("button", { name: "That was me" }).click();
        await until("the phone knows the computer", knownComputers);
        await signOut(desk);

        // The notice about a later sign-in shows that the phone has judged this one.
        await signIn(desk, anna);
        await settled(server, desk);
        const elsewhere = await arrive(world, anna, { shared: true });
        await settled(server, elsewhere);
        await notice.getByRole("button", { name: "That was me" }).click();
        await settled(server, phone);
        await expect(phone.locator(".slot section")).toHaveCount(0);
        await Promise.all([signOut(desk), signOut(elsewhere)]);

        // A password from the service desk opens no keyring, at whichever computer.
        await admin("PUT", `/people/${anna.id}/password`, { password: "from the service desk", log_out: false });
        await signIn(desk, { ...anna, password: "from the service desk" });
        await notice.waitFor();
    },

    "a sign-in with the id of a known device is announced again": async ({ server, browser }) => {
        const anna = await server.person("anna", { shown: "Anna Meier" });
        const page = await browser.visit(server, { width: 360, height: 740 });
        await signIn(page, anna);
        await server.as(anna, "LAPTOP");
        await page.waitForSelector(ANNOUNCEMENT);
        await look(page, "new-sign-in-phone");
        await page.click(`${ANNOUNCEMENT} button:has-text("That was me")`);
        await page.waitForSelector(ANNOUNCEMENT, { state: "detached" });
        await server.as(anna, "LAPTOP");
        await page.waitForSelector(ANNOUNCEMENT);
    },
};
