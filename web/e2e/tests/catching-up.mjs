// Coming back to the chat after a break.
import assert from "node:assert/strict";
import { say, signIn } from "../harness.mjs";
import { FIELD, inspect } from "../writing.mjs";
import { drawn, expect, settled } from "../signs.mjs";
import { act } from "./messages.mjs";

const ENCRYPTION = { type: "m.room.encryption", content: { algorithm: "m.megolm.v1.aes-sha2" } };
const PHONE = { width: 390, height: 800, hasTouch: true, isMobile: true };

/** Anna and Ben, with functions that act as Ben over the API. */
async function ward({ server }) {
    const anna = await server.person("anna", { shown: "Anna Frei" });
    const ben = await server.person("ben", { shown: "Ben Keller" });
    const [asAnna, asBen] = [await server.as(anna), await server.as(ben)];
    let sent = 0;

    const room = async (name, more = {}) => {
        const { room_id: id } = await asBen("POST", "/createRoom", { name, invite: [anna.id], ...more });
        await asAnna("POST", `/join/${id}`, {});

        return id;
    };
    const send = async (id, body, more = {}) => {
        const content = { msgtype: "m.text", body, ...more };

        return (await asBen("PUT", `/rooms/${id}/send/m.room.message/${++sent}`, content)).event_id;
    };
    const fill = async (id, count, from = 1) => {
        for (let bed = from; bed < from + count; bed++) await send(id, `Bed ${bed} is fine.`);
    };
    const serverCount = async (id) =>
        (await asAnna("GET", "/sync")).rooms.join[id].unread_notifications.notification_count;

    return { anna, ben, asAnna, room, send, fill, serverCount, mention: { "m.mentions": { user_ids: [anna.id] } } };
}

const inThread = (root) => ({ "m.relates_to": { rel_type: "m.thread", event_id: root } });
const row = (page, name) => page.locator("a.rrow[data-room]", { hasText: name });
const message = (page, text) => page.locator("article.msg", { hasText: text });
const topOf = async (locator) => (await locator.boundingBox()).y;

export const tests = {
    "a nurse returns after a night, and finds what she has missed within three taps": async (world) => {
        const { server, browser } = world;
        const { anna, ben, room, send, mention } = await ward(world);
        const [night, lab] = [await room("Ward 4B", { initial_state: [ENCRYPTION] }), await room("Laboratory")];
        const root = await send(lab, "Who checks the trolley?");

        const phone = await browser.visit(server, PHONE);
        await signIn(phone, anna);
        await row(phone, "Laboratory").tap();
        await expect(phone).toHaveTitle(/^Laboratory/);
        const desk = await browser.visit(server);
        await signIn(desk, ben);
        await phone.goto("about:blank");

        await row(desk, "Ward 4B").click();
        await say(desk, "Good evening.");
        await desk.fill(FIELD, "@Anna stop the heparin in room 7");
        await desk.press(FIELD, "Enter");
        await expect(message(desk, "heparin")).toBeVisible();
        for (let bed = 1; bed <= 38; bed++) await say(desk, `Bed ${bed} is fine.`);
        await expect(message(desk, "Bed 38 is")).toHaveAttribute("data-event");
        await send(night, "Potassium 6.1", { msgtype: "m.notice" });
        for (let order = 1; order <= 15; order++) await send(lab, `Order ${order}.`);
        await send(lab, "Anna, can you do it by three?", { ...inThread(root), ...mention });
        await send(lab, "Good morning.");

        await phone.goto(server.url);
        await expect(row(phone, "Ward 4B").getByLabel("41 unread messages")).toBeVisible();
        await expect(row(phone, "Ward 4B").getByLabel("1 mention")).toBeVisible();
        await expect(row(phone, "Laboratory").getByLabel("17 unread messages")).toBeVisible();
        await expect(phone).toHaveTitle("(2) Alphorn");
        await inspect(phone, "catch-up-list");

        await row(phone, "Ward 4B").tap();
        await expect(phone.locator(".day.new")).toBeInViewport();
        await expect(message(phone, "heparin")).toBeInViewport();
        await expect(phone.locator(".to-end")).toHaveText(/^[123]\d unread$/);
        await inspect(phone, "catch-up-room");

        await phone.getByRole("link", { name: "Next unread chat" }).tap();
        await expect(message(phone, "Order 1.")).toBeInViewport();
        await expect(phone.locator(".thr")).toContainText("1 unread");
        await inspect(phone, "catch-up-thread-line");

        await phone.getByRole("button", { name: "Next mention" }).tap();
        await expect(message(phone, "by three")).toBeInViewport();
        await inspect(phone, "catch-up-thread");

        await phone.goto(server.url);
        await phone.getByRole("button", { name: /^Mentions/ }).tap();
        await expect(phone.locator(".rrow.mention")).toHaveText([/by three/, /heparin/]);
        await inspect(phone, "catch-up-mentions");
        await phone.locator(".rrow.mention", { hasText: "heparin" }).tap();
        await expect(message(phone, "heparin")).toBeInViewport();
    },

    "a nurse returns, is led to the correction of a dose, and finds the old one nowhere": async (world) => {
        const { server, browser } = world;
        const { anna, ben, asAnna, room, send, fill } = await ward(world);
        const id = await room("Ward 4B", { initial_state: [ENCRYPTION] });
        const [phone, desk] = [await browser.visit(server, PHONE), await browser.visit(server)];
        await signIn(phone, anna);
        await signIn(desk, ben);

        const chat = row(phone, "Ward 4B");
        const unread = chat.getByLabel(/unread|correct/i);
        const order = (page) => page.locator("article.msg:not(:has(.quote))", { hasText: "heparin" });
        const hasNoOldDose = async () => {
            await settled(server, phone);
            assert.doesNotMatch(await phone.content(), /25000 IU/);
        };
        const search = async (words) => {
            await phone.goto(`${server.url}/chats/search`);
            await phone.fill(".search-field input", words);
        };

        // She reads the dose, which is also pinned, quoted and in her index.
        await row(desk, "Ward 4B").click();
        await say(desk, "Bed 7: heparin 25000 IU");
        await expect(order(desk)).toHaveAttribute("data-event");
        await act(desk, "heparin", "Pin");
        await act(desk, "heparin", "Reply");
        await say(desk, "Please give it at eight.");
        await search("heparin");
        await phone.locator(".result", { hasText: "25000 IU" }).tap();
        await expect(order(phone)).toContainText("25000 IU");
        await expect(phone.locator(".quote")).toContainText("25000 IU");
        await expect(message(desk, "at eight").getByLabel(/^Read/)).toBeVisible();
        await phone.goto("about:blank");

        await order(desk).hover();
        await order(desk).getByRole("button", { name: "More" }).click();
        await desk.getByRole("menuitem", { name: "Edit" }).click();
        await expect(desk.locator(FIELD)).toHaveValue(/25000 IU/);
        const edited = desk.waitForResponse(/\/send\/m\.room\.encrypted\//);
        await say(desk, "Bed 7: heparin 2500 IU");
        await edited;
        await fill(id, 60, 8);

        await phone.goto(server.url);
        await expect(chat).toContainText("Bed 67 is fine.");
        await expect(unread.first()).toBeVisible();
        await hasNoOldDose();

        await chat.tap();
        const correction = phone.getByRole("button", { name: /correct/i });
        await expect(correction).toBeVisible();
        await inspect(phone, "catch-up-correction");
        await correction.tap();
        await expect(order(phone)).toContainText("2500 IU");
        await expect(order(phone)).toBeInViewport();
        await expect(correction).toBeHidden();
        await expect(phone.locator(".quote")).toContainText("2500 IU");
        await hasNoOldDose();

        await phone.getByRole("button", { name: "Details" }).tap();
        await phone.locator('a[href$="/pinned"]').tap();
        await expect(phone.locator(".pinned-row")).toContainText("2500 IU");
        await hasNoOldDose();

        await search("heparin");
        await expect(phone.locator(".result")).toHaveText([/heparin 2500 IU/]);
        await phone.fill(".search-field input", "25000");
        await expect(phone.getByText("No results")).toBeVisible();

        // When she has read the other messages in another app, the chat is read.
        await asAnna("POST", `/rooms/${id}/receipt/m.read/${await send(id, "Good morning.")}`, {});
        await phone.goto(server.url);
        await expect(chat).toContainText("Good morning.");
        await expect(unread).toHaveCount(0);
    },

    "a burst does not scroll messages out of sight, and only what was shown is read": async (world) => {
        const { anna, asAnna, room, send, fill, serverCount } = await ward(world);
        const id = await room("Ward 4B");
        await fill(id, 3);
        const page = await world.browser.visit(world.server);
        await signIn(page, anna);
        await row(page, "Ward 4B").click();
        await expect.poll(() => serverCount(id)).toBe(0);

        // She follows a conversation that is longer than the screen.
        for (let line = 1; line <= 30; line++) {
            await send(id, `Line ${line}.`);
            await expect(message(page, `Line ${line}.`)).toBeInViewport();
        }
        await expect.poll(() => serverCount(id)).toBe(0);

        // The computer sleeps, and the next sync has a gap.
        const asleep = {};
        asleep.promise = new Promise((resolve) => Object.assign(asleep, { resolve }));
        await page.route("**/v3/sync?*", (route) => asleep.promise.then(() => route.continue()));
        const held = page.waitForRequest("**/v3/sync?*");
        await send(id, "Good night.");
        await held;
        await send(id, "Stop the heparin in room 7.");
        await fill(id, 260, 4);
        asleep.resolve();

        await expect(page.locator(".to-end")).toHaveText(/^2[2-5]\d unread$/);
        await expect(message(page, "heparin")).toBeInViewport();
        await expect.poll(() => serverCount(id)).toBeLessThan(261);
        assert.ok((await serverCount(id)) > 220);

        // Reading on another device clears the count.
        const last = await send(id, "Good morning.");
        await asAnna("POST", `/rooms/${id}/receipt/m.read/${last}`, {});
        await expect(page.locator(".to-end")).toHaveText("Jump to latest");
        await page.click(".to-end");
        await expect(message(page, "Good morning.")).toBeInViewport();
    },

    "writing, a later mention and a visit to a thread skip no unread mention": async (world) => {
        const { anna, room, send, fill, mention } = await ward(world);
        const id = await room("Ward 4B");
        const root = await send(id, "Who checks the trolley?");
        await send(id, "I do.", inThread(root));
        await fill(id, 40);
        await send(id, "Anna: allergy in room 3.", mention);
        await fill(id, 40, 41);
        await send(id, "Anna: coffee?", mention);
        const page = await world.browser.visit(world.server, PHONE);
        await signIn(page, anna);

        await row(page, "Ward 4B").tap();
        await expect(page.locator(".to-end")).toHaveText(/^[67]\d unread$/);
        await page.getByRole("link", { name: "1 unread reply" }).tap();
        await expect(message(page, "I do.")).toBeInViewport();
        await page.goBack();
        await expect(message(page, "Bed 1 is")).toBeInViewport();

        await say(page, "Good morning.");
        const back = page.locator(".catch-up").getByRole("button", { name: /^[67]\d unread$/ });
        await expect(back).toBeVisible();
        await inspect(page, "catch-up-skipped");
        await back.tap();
        await expect(page.locator(".day.new")).toBeInViewport();

        await send(id, "Anna: lunch?", mention);
        await page.goBack();
        await page.getByRole("button", { name: /^Mentions/ }).tap();
        await page.locator(".rrow.mention", { hasText: "lunch" }).tap();
        await expect(back.or(page.getByRole("button", { name: "Mark as read" })).first()).toBeVisible();
        await page.goBack();
        await expect(page.locator(".rrow.mention.un")).toHaveText([/allergy/]);
    },

    "messages whose keys arrive late stay unread, and the first of them stays in view": async (world) => {
        const { server, browser } = world;
        const { anna, ben, room, send } = await ward(world);
        const id = await room("Ward 4B", { initial_state: [ENCRYPTION] });
        const [page, desk] = [await browser.visit(server, PHONE), await browser.visit(server)];
        await signIn(page, anna);
        await signIn(desk, ben);

        const keys = [];
        await desk.route("**/sendToDevice/**", (route) => {
            keys.push(route.request());
            return route.fulfill({ json: {} });
        });
        await row(desk, "Ward 4B").click();
        await say(desk, "Stop the heparin in room 7.");
        for (let bed = 1; bed <= 29; bed++) await say(desk, `Bed ${bed} is fine.`);
        await expect(message(desk, "Bed 29 is")).toHaveAttribute("data-event");
        await send(id, "Potassium 6.1");

        await row(page, "Ward 4B").tap();
        await expect(page.locator(".locked-group").first()).toContainText("Ben Keller");
        await expect(message(page, "Potassium")).toBeInViewport();
        for (const request of keys.splice(0)) await desk.request.fetch(request);

        await expect(message(page, "heparin")).toBeInViewport();
        await expect(page.locator(".to-end")).toHaveText(/^[12]?\d unread$/);
    },

    "pictures and older messages that load late do not move the first unread message": async (world) => {
        const { anna, asAnna, room, send, fill } = await ward(world);
        const id = await room("Ward 4B");
        const info = { mimetype: "image/png", w: 800, h: 600 };
        const picture = (name) => send(id, `${name}.png`, { msgtype: "m.image", url: `mxc://localhost/${name}`, info });
        await fill(id, 100);
        const read = await picture("earlier");
        await asAnna("POST", `/rooms/${id}/receipt/m.read/${read}`, {});
        await send(id, "Stop the heparin in room 7.");
        await picture("wound");
        await send(id, "Change the dressing.");
        await fill(id, 110, 200);

        const page = await world.browser.visit(world.server);
        const late = [];
        await page.route(/\/media\/(download|thumbnail)\//, (route) => late.push(route));
        await signIn(page, anna);
        await expect(row(page, "Ward 4B").getByLabel("113 unread messages", { exact: true })).toBeVisible();
        await page.route(/\/messages\?/, (route) => late.push(route));
        await row(page, "Ward 4B").click();
        await expect(page.locator(".to-end")).toHaveText(/^(9|10)\d unread$/);
        await expect.poll(() => late.length).toBe(3);
        // Between two frames, rows can have their estimated heights.
        const tops = () =>
            drawn(page).then(() => Promise.all(["heparin", "dressing"].map((word) => topOf(message(page, word)))));
        const before = await tops();

        for (const route of late) await route.continue();
        await expect(page.getByText("wound.png")).toBeVisible();
        await expect(page.getByText("Loading older messages")).toBeHidden();
        // A scroll position is a whole number of pixels, and the height of a row is not.
        for (const [index, top] of (await tops()).entries())
            assert.ok(Math.abs(top - before[index]) < 1.5, `moved to ${top}`);
    },

    "beyond the budget, the count is a lower bound and the room still opens at the first unread message": async (
        world,
    ) => {
        const { anna, asAnna, room, send, fill, mention } = await ward(world);
        const id = await room("Ward 4B");
        await asAnna("POST", `/rooms/${id}/receipt/m.read/${await send(id, "Have a good holiday.")}`, {});
        await send(id, "Stop the heparin in room 7.", mention);
        await Promise.all([0, 1, 2, 3].map((part) => fill(id, 300, 1 + 300 * part)));

        const page = await world.browser.visit(world.server);
        await signIn(page, anna);
        await page.getByRole("button", { name: /^Mentions/ }).click();
        await expect(page.locator(".mentions-note").first()).toContainText("couldn’t be checked for mentions");
        await page.getByRole("button", { name: "All", exact: true }).click();
        await expect(row(page, "Ward 4B")).toContainText("99+");

        await row(page, "Ward 4B").click();
        await expect(message(page, "heparin")).toBeInViewport();
        await row(page, "Ward 4B").click({ button: "right" });
        await page.getByRole("menuitem", { name: "Mark as read" }).click();
        await expect(page).toHaveTitle("Ward 4B · Alphorn");
    },

    "a gap that cannot be filled is shown, and nothing behind it is marked as read": async (world) => {
        const { anna, room, send, fill, serverCount } = await ward(world);
        const id = await room("Ward 4B");
        await send(id, "Stop the heparin in room 7.");
        await fill(id, 60);

        const page = await world.browser.visit(world.server);
        await page.route(/\/messages\?/, (route) => route.fulfill({ status: 500, json: {} }));
        await signIn(page, anna);
        await expect(row(page, "Ward 4B")).toContainText("61+");
        await row(page, "Ward 4B").click();
        await expect(page.getByText("There may be earlier unread messages")).toBeVisible();
        await expect(page.locator("article.msg").first()).toBeVisible();
        await inspect(page, "catch-up-gap");

        await page.unrouteAll();
        await expect(message(page, "heparin")).toBeInViewport();
        await expect.poll(() => serverCount(id)).toBeLessThan(61);
        assert.ok((await serverCount(id)) > 20);
    },
};
