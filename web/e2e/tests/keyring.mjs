// Every message can be read: keys wait for people who are signed out, and missing ones are repaired.
import assert from "node:assert/strict";
import { signIn, until } from "../harness.mjs";
import { look } from "../look.mjs";
import {
    arrive,
    chooseSecret,
    computer,
    enterCode,
    loseKeys,
    once,
    openWard,
    ownCode,
    reads,
    resetPassword,
    signOut,
    unreadableCounts,
    ward,
    write,
} from "../shifts.mjs";
import { accessible } from "./accessibility.mjs";
import { expect, settled } from "../signs.mjs";

/** Phones hide this icon, and show a word instead. */
const READ_MARK = '[aria-label^="Read"]';
const HANDOVER = "Night handover: bed 7 is nil by mouth";

export const tests = {
    "keyring: messages wait for somebody who is signed out, also after their author has left": async (world) => {
        const { anna, beat } = await ward(world.server);
        const desk = await arrive(world, beat, { shared: true, first: true, guide: true });
        await write(desk, "Handing over to the night");
        await signOut(desk);
        const night = await arrive(world, anna, { shared: true, first: true });
        await write(night, HANDOVER);
        assert.equal(await night.locator(".missing-devices").count(), 0);
        await night.context().close();

        assert.ok(await desk.isChecked('input[name="shared"]'), "the computer remembers that it is shared");
        await look(desk, "keyring-shared-sign-in");
        await signIn(desk, beat);
        await desk.waitForSelector('.rrow:has-text("Night handover")');
        // Meanwhile this device may pass the key of its earlier message to Anna, which must not mark the room as read.
        await settled(world.server, desk);
        assert.match(await desk.locator(".rrow").ariaSnapshot(), /\b1 unread message/);
        await openWard(desk);
        await reads(desk, HANDOVER);
        await reads(desk, "Handing over to the night");
        assert.equal(
            await desk.locator(".dlg, .slot .bar, .locked, .shield").count(),
            0,
            "nothing else is asked or shown",
        );
        await look(desk, "keyring-morning");
    },

    "keyring: a new colleague reads what was written before her first sign-in, whenever the author returns": async (
        world,
    ) => {
        const { server } = world;
        const { anna, beat } = await ward(server);
        const admin = await server.admin(await server.person("root", { admin: true }));
        const first = await arrive(world, anna, { shared: true, first: true });
        await write(first, "Welcome to the ward");
        await first.waitForSelector('.missing-devices:has-text("until they have signed in")');
        await look(first, "keyring-before-first-sign-in");
        await signOut(first);

        const newcomer = await arrive(world, beat, { shared: true, first: true });
        await newcomer.waitForSelector('.locked:has-text("Waiting for Anna Meier’s device")');
        await look(newcomer, "keyring-waiting");
        await accessible(newcomer, "a message that waits");
        await write(newcomer, "Hello, I am new");
        await unreadableCounts(admin, [1, 0]);
        await signOut(newcomer);

        // The two are never signed in at the same time.
        const answered = first.waitForResponse(/sendToDevice\/io.alphorn.keyring.answer/);
        await signIn(first, anna);
        await openWard(first);
        await reads(first, "Hello, I am new");
        await first.waitForSelector('.msg.own:has-text("Beat Lüthi can’t read this yet")');
        assert.equal(await first.locator(`.msg.own ${READ_MARK}`).count(), 0);
        await look(first, "keyring-author");
        await answered;
        await signOut(first);

        await signIn(newcomer, beat);
        await openWard(newcomer);
        await reads(newcomer, "Welcome to the ward");
        await unreadableCounts(admin, [0, 0]);
        await signIn(first, anna);
        await openWard(first);
        await first.waitForSelector(`.msg.own ${READ_MARK}`, { state: "attached" });
        assert.equal(await first.getByText("can’t read this yet").count(), 0);
    },

    "keyring: a key that got lost on its way is repaired, but opens nothing from before the reader joined": async (
        world,
    ) => {
        const { server } = world;
        const { anna, beat, room } = await ward(server);
        await once(server, anna, (ask) =>
            ask("PUT", `/rooms/${room}/state/m.room.join_rules`, { join_rule: "public" }),
        );
        await once(server, beat, (ask) => ask("POST", `/rooms/${room}/leave`, {}));
        const author = await arrive(world, anna, { first: true });
        await write(author, "Before Beat came");
        await once(server, beat, (ask) => ask("POST", `/join/${room}`, {}));
        const reader = await arrive(world, beat, { first: true });
        await loseKeys(author);
        await write(author, "After Beat came");
        const sessions = (await server.events(author)).map(({ content }) => content.session_id);
        assert.equal(new Set(sessions).size, 1, "both messages have the same key");
        await reads(reader, "After Beat came");
        await author.waitForSelector(`.msg.own:has-text("After Beat came") ${READ_MARK}`, { state: "attached" });
        await reader.reload();
        await reads(reader, "After Beat came");
        await reader.waitForSelector('.locked:has-text("before you joined")');
    },

    "keyring: a key outlasts a window that is closed at once, even if nobody has received it": async (world) => {
        const { anna } = await ward(world.server);
        const desk = await arrive(world, anna, { shared: true, first: true });
        await loseKeys(desk);
        await write(desk, HANDOVER);
        await desk.context().close();
        await reads(await arrive(world, anna, { shared: true }), HANDOVER);
    },

    "keyring: an invite shares the history with somebody who is signed out": async (world) => {
        const { server } = world;
        const { anna, beat, room } = await ward(server);
        await signOut(await arrive(world, beat, { first: true }));
        await once(server, beat, (ask) => ask("POST", `/rooms/${room}/leave`, {}));
        const author = await arrive(world, anna, { first: true });
        await write(author, "The plan for the week");
        await author.goto(`${author.url()}/details`);
        await author.click(".pane h4 .as-link >> nth=0");
        await author.click('.members-head .btn:has-text("Invite people")');
        await author.fill('.dlg input[name="person"]', "beat");
        await author.click('.dlg footer button:has-text("Invite")');
        const reader = await computer(world);
        await signIn(reader, beat);
        await reader.click('.rrow.invitation button:has-text("Accept")');
        await reads(reader, "The plan for the week");
    },

    "keyring: an administrator who resets a password gains nothing, and a colleague confirms the new keys once": async (
        world,
    ) => {
        const { server } = world;
        const { anna, beat } = await ward(server);
        const root = await server.person("root", { admin: true });
        const admin = await server.admin(root);
        const lost = await arrive(world, beat, { first: true });
        const author = await arrive(world, anna, { first: true, shared: true });
        await write(author, HANDOVER);
        await write(lost, "Noted, nothing by mouth");
        await reads(author, "Noted, nothing by mouth");
        await lost.context().close();
        await signOut(author);
        const reset = await resetPassword(admin, beat);

        const page = await computer(world, { guide: true });
        await signIn(page, reset);
        await page.waitForSelector('.dlg:has-text("Your password was changed")');
        await look(page, "keyring-password-changed");
        await accessible(page, "the ways to unlock");
        await page.click('.dlg button:has-text("Get my messages from colleagues")');
        await look(page, "keyring-own-password");
        await chooseSecret(page, "only Beat knows this");
        await page.waitForSelector(".dlg", { state: "detached" });
        await openWard(page);

        // Anna's new device has never seen Beat's earlier keys.
        await signIn(author, anna);
        await page.waitForSelector('.locked:has-text("Waiting for Anna Meier to confirm")');
        assert.equal(await page.getByText("by mouth").count(), 0);
        await look(page, "keyring-waiting-for-consent");
        const office = await computer(world);
        await signIn(office, root);
        await office.goto(`${server.url}/admin/overview`);
        await office.locator('.unreadable:has-text("Waiting for a key: 2. Lost: 0.")').scrollIntoViewIfNeeded();
        await look(office, "keyring-administrator");
        await look(author, "keyring-consent-bar");
        await author.click('.slot button:has-text("Review")');
        await author.waitForSelector('.dlg:has-text("has started over with new keys")');
        await look(author, "keyring-consent");
        await accessible(author, "the consent");
        await enterCode(author, "1234 5678 9012 3456");
        await author.getByText("That code doesn’t match").waitFor();
        await enterCode(author, await ownCode(page));
        await reads(page, HANDOVER);
        await reads(page, "Noted, nothing by mouth");
        await unreadableCounts(admin, [0, 0]);
        await signOut(page);
        const next = await arrive(world, { ...beat, password: "only Beat knows this" });
        await reads(next, HANDOVER);
        await next.getByText(/Your password was reset on .* Your encryption keys were replaced on/).waitFor();

        // The administrator shares no room with Anna, whose password has verified her device. The mark on another
        // device shows that the page has checked them all.
        const unsigned = await server.as(anna, "UNSIGNED");
        const keys = { user_id: anna.id, device_id: "UNSIGNED", algorithms: [], keys: {}, signatures: {} };
        await unsigned("POST", "/keys/upload", { device_keys: keys });
        await office.goto(`${server.url}/admin/people/${encodeURIComponent(anna.id)}`);
        await expect(office.locator(".pane .device")).toHaveCount(2);
        await expect(office.locator('.pane .device:has-text("Not verified")')).toHaveText([/UNSIGNED/]);
    },

    "keyring: a copy of an old message, and a device that its owner has not signed, get no keys": async (world) => {
        const { server } = world;
        const { anna, beat, room } = await ward(server);
        const eve = await server.person("eve");
        const author = await arrive(world, anna, { first: true });
        await write(author, "Not for Eve");
        const [old] = await server.events(author);
        // Somebody with Anna's password adds Eve, and posts the old ciphertext again in Anna's name.
        const asAnna = await server.as(anna);
        await asAnna("POST", `/rooms/${room}/invite`, { user_id: eve.id });
        await once(server, eve, (ask) => ask("POST", `/join/${room}`, {}));
        await asAnna("PUT", `/rooms/${room}/send/m.room.encrypted/copy`, old.content);
        const spy = await arrive(world, eve, { first: true });
        await spy.waitForSelector('.locked:has-text("Waiting for Anna Meier to share")');
        await author.click('.slot button:has-text("Review")');
        await author.click('.dlg footer button:has-text("Don’t pass them on")');
        await spy.waitForSelector('.locked:has-text("didn’t pass its key on")');
        assert.equal(await spy.getByText("Not for Eve").count(), 0);

        const added = await server.as(beat);
        const { device_id: id } = await added("GET", "/account/whoami");
        const keys = { [`curve25519:${id}`]: "A".repeat(43), [`ed25519:${id}`]: "A".repeat(43) };
        const deviceKeys = {
            user_id: beat.id,
            device_id: id,
            algorithms: [old.content.algorithm],
            keys,
            signatures: {},
        };
        await added("POST", "/keys/upload", { device_keys: deviceKeys });
        await reads(await arrive(world, beat), "Not for Eve");
        const received = await until("the added device syncs", () => added("GET", "/sync"));
        assert.deepEqual(
            (received.to_device?.events ?? []).filter(({ type }) => /answer|encrypted/.test(type)),
            [],
        );
    },
};
