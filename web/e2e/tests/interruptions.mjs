// Nothing that somebody wrote is lost or changed in silence.
import assert from "node:assert/strict";
import { createHash, randomBytes } from "node:crypto";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { offlineReady, say, signIn, until } from "../harness.mjs";
import { atWork, attach, choose, download, FIELD, inspect, open } from "../writing.mjs";
import { letTimePass, saved } from "../signs.mjs";
import { accessible } from "./accessibility.mjs";

const SEED = process.env.E2E_SEED ?? "1";
const SENDING = /\/send\/|\/_matrix\/media\//;

/** Somebody whom the browser warns waits for a moment, and then leaves all the same. */
async function heedWarning(page) {
    for (let attempt = 0; attempt < 20; attempt++) {
        if (await page.evaluate(() => dispatchEvent(new Event("beforeunload", { cancelable: true })))) return;
        await letTimePass(100);
    }
}

async function accountMenu(page, name) {
    await page.click("button.me");
    await page.getByRole("menuitem", { name }).click();
}

async function secondTab(page, before) {
    await heedWarning(page);
    const [url, next] = [page.url(), await page.context().newPage()];
    await before();
    await next.goto(url);
    return next;
}

const INTERRUPTIONS = {
    async look(page) {
        await open(page, "Pharmacy");
        await open(page, "Ward");
    },
    async reload(page) {
        await heedWarning(page);
        await page.reload();
    },
    async signOut(page) {
        await accountMenu(page, "Sign out");
        await page.waitForSelector('.dlg:has-text("not sent yet")');
        await page.click('.dlg button:has-text("Stay signed in")');
    },
    async lock(page, anna) {
        await accountMenu(page, /^Lock/);
        await page.waitForSelector('.notice:has-text("not sent yet")');
        await page.fill('input[name="password"]', anna.password);
        await page.keyboard.press("Enter");
    },
    close: (page) => secondTab(page, () => page.close()),
    async freeze(page) {
        // A paused page holds its locks, and answers nothing.
        const debug = await page.context().newCDPSession(page);
        await debug.send("Debugger.enable");
        const next = await secondTab(page, () => debug.send("Debugger.pause"));
        await next.click('button:has-text("Use here")');
        await next.waitForSelector(FIELD);
        await Promise.all([page.waitForEvent("load"), debug.send("Debugger.disable")]);
        await page.waitForSelector('button:has-text("Use here")');
        await page.close();
        return next;
    },
};

async function interrupted(world, shared, kinds) {
    let draws = 0;
    const draw = (choices) =>
        choices[createHash("sha256").update(`${SEED} ${shared} ${draws++}`).digest()[0] % choices.length];
    let { page, anna } = await atWork(world, { shared });
    const [firstTab, expected] = [page, ["Start"]];
    await say(page, "Start");
    let line = "up";
    await page.context().route(SENDING, async (route) => {
        if (line === "up") return route.continue();
        if (line === "loses answers" && route.request().method() === "PUT") await route.fetch();
        await route.abort();
    });
    for (const [round, kind] of kinds.entries()) {
        const [what, isSent] = [draw(["text", "file", "edit", "reply"]), draw([true, false])];
        const [text, about] = [
            `Round ${round}:  Zoë\nbed ${round}`,
            `seed ${SEED}: ${kind} with ${what}, sent: ${isSent}`,
        ];
        if (what === "edit") await choose(page, expected.pop().split(":")[0], "Edit");
        if (what === "reply") {
            const last = page.locator(".msg[data-event]", { hasText: expected.at(-1).split(":")[0] }).last();
            await last.focus();
            await last.getByRole("button", { name: "Reply", exact: true }).click();
        }
        if (what === "edit" || what === "reply") await page.waitForSelector(".cmp .about");
        if (what === "file") await attach(page, `scan${round}.bin`, randomBytes(1000));
        await page.fill(FIELD, text);
        line = kind === "signOut" || kind === "lock" ? "down" : draw(["up", "down", "loses answers"]);
        if (isSent) await page.press(FIELD, "Enter");
        await letTimePass(draw([0, 5, 30, 200]));
        page = (await INTERRUPTIONS[kind](page, anna)) ?? page;
        line = "up";
        assert.equal(await page.inputValue(FIELD), isSent ? "" : text, about);
        if (!isSent) await page.press(FIELD, "Enter");
        expected.push(text);
        const part = { file: ".file", reply: ".quote" }[what] ?? ".plain";
        await page.waitForSelector(`.msg[data-event]:has-text("Round ${round}:") ${part}`);
        await until(about, async () => (await world.server.events(firstTab)).length === round + 2);
    }
    await page.reload();
    await page.waitForSelector(`.msg:has-text("Round ${kinds.length - 1}:")`);
    await until(
        "each message is there once",
        async () => (await page.locator(".msg .bd > .plain").allTextContents()).join() === expected.join(),
    );
}

/** Ben has an unencrypted room, so that the test can read what the server has. Anna has it open. */
async function onWard({ server, browser }, { shared = false } = {}) {
    const anna = await server.person("anna", { shown: "Anna Meier" });
    const ben = await server.person("ben", { shown: "Ben Roux" });
    const [asAnna, asBen] = [await server.as(anna), await server.as(ben)];
    const { room_id } = await asBen("POST", "/createRoom", { name: "Ward", preset: "public_chat" });
    const room = `/rooms/${encodeURIComponent(room_id)}`;
    await asAnna("POST", `${room}/join`, {});
    await asBen("PUT", `${room}/send/m.room.message/1`, { msgtype: "m.text", body: "Bed 4: may I give morphine?" });

    const page = await browser.visit(server, { width: 1366, height: 768 });
    if (shared) await page.check('input[name="shared"]');
    await signIn(page, anna);
    await open(page, "Ward");

    const events = async () => (await asBen("GET", `${room}/messages?dir=b&limit=100`)).chunk.reverse();
    const readable = async () => (await events()).flatMap(({ content }) => content.body ?? []).slice(1);
    const annaId = (await asAnna("GET", "/account/whoami")).user_id;
    return { page, events, readable, remove: () => asBen("POST", `${room}/kick`, { user_id: annaId }) };
}

async function replyTo(page, text) {
    const message = page.locator(".msg[data-event]", { hasText: text }).first();
    await message.hover();
    await message.getByRole("button", { name: "Reply", exact: true }).click();
    await page.waitForSelector('.cmp .about:has-text("Reply to")');
}

async function attachMenu(page, name) {
    await page.click('.cmp button[aria-label="Attach"]');
    await page.getByRole("menuitem", { name }).click();
}

export const tests = {
    "outbox: signing out sends a deletion at once, or says that it cannot": async (world) => {
        const { page, readable } = await onWard(world, { shared: true });
        await offlineReady(page);
        for (const text of ["Wrong patient one", "Wrong patient two"]) await say(page, text);
        await choose(page, "patient two", "Delete");
        await page.click('.toast button:has-text("Undo")');
        await page.waitForSelector('.msg[data-event]:has-text("patient two")');

        await page.context().setOffline(true);
        await page.waitForSelector('html[data-link="offline"]');
        await choose(page, "patient one", "Delete");
        await page.waitForSelector('.msg:has-text("Others can read it until")');
        await accountMenu(page, "Sign out");
        await page.waitForSelector('.dlg:has-text("1 message that you deleted or took back may still be readable")');
        await accessible(page, "the warning about a deletion");
        await page.click('.dlg button:has-text("Stay signed in")');
        await page.context().setOffline(false);
        await until("the first is deleted", async () => (await readable()).join() === "Wrong patient two");

        await choose(page, "patient two", "Delete");
        await accountMenu(page, "Sign out");
        await page.click('.dlg footer button:text-is("Sign out")');
        await page.waitForSelector('input[name="user"]');
        assert.deepEqual(await readable(), []);
    },

    "outbox: a deletion outlives the window of a shared computer": async (world) => {
        const { page, readable } = await onWard(world, { shared: true });
        await say(page, "Wrong patient");
        await choose(page, "Wrong patient", "Delete");
        await page.waitForSelector('.toast:has-text("Message deleted")');

        await page.context().newPage();
        await page.close();
        await until("it is deleted", async () => (await readable()).length === 0);
    },

    "outbox: a reply that arrived unnoticed is taken back whole, and deleted before its correction": async (world) => {
        const { page, events, readable } = await onWard(world);
        // The server has the message, but neither its response nor a sync says so.
        await page.route(/\/sync/, (route) => route.abort());
        await page.route(/\/send\//, (route) => route.fetch().then(() => route.abort()));
        await page.reload();
        await replyTo(page, "Bed 4");
        await page.fill(FIELD, "give 100 mg");
        await page.press(FIELD, "Enter");
        await until("the server has it", async () => (await readable()).length === 1);

        await page.click('.msg:has-text("give 100 mg") .st button:has-text("Edit")');
        await page.waitForSelector('.cmp .about:has-text("Reply to Ben Roux")');
        assert.equal(await page.inputValue(FIELD), "give 100 mg");
        await page.unroute(/\/send\//);
        await page.fill(FIELD, "give 10 mg");
        await page.press(FIELD, "Enter");

        await until("only the correction is left", async () => (await readable()).join() === "give 10 mg");
        const [deletion, correction] = (await events()).slice(-2);
        assert.equal(deletion.type, "m.room.redaction");
        assert.ok(correction.content["m.relates_to"]["m.in_reply_to"]);
        assert.equal(correction.content["m.mentions"].user_ids.length, 1);
    },

    "outbox: a poll takes the reply, and a scheduled message returns to its thread": async (world) => {
        const { page, events } = await onWard(world);
        await replyTo(page, "Bed 4");
        await attachMenu(page, "Poll");
        await page.getByLabel("Question").fill("Morphine?");
        await page.getByRole("textbox", { name: "Option 1" }).fill("Yes");
        await page.getByRole("textbox", { name: "Option 2" }).fill("No");
        await page.click('.dlg button:has-text("Create poll")');
        await page.waitForSelector('.msg[data-event]:has-text("Morphine?") .quote');
        await say(page, "At lunch");
        await until("the text has arrived", async () => (await events()).at(-1).content.body === "At lunch");
        assert.equal((await events()).at(-1).content["m.relates_to"], undefined);

        const question = page.locator(".msg[data-event]", { hasText: "Bed 4" }).first();
        await question.hover();
        await question.getByRole("button", { name: "Thread" }).click();
        const thread = page.locator('.cmp:has([aria-label="Reply in thread"])');
        await page.route(/delayed_event\//, (route) => route.abort());
        await thread.locator("textarea").fill("Check the pump");
        await thread.getByRole("button", { name: "Send later" }).click();
        await page.click('.dlg .chip:has-text("In 1 hour")');
        await page.click('.dlg footer button:has-text("Schedule")');
        await thread.getByText("Only on this device").waitFor();
        await inspect(page, "scheduled-on-device");

        await page.unroute(/delayed_event\//);
        await page.reload();
        await saved(page);
        await open(page, "Ward");
        await thread.waitFor({ state: "detached" });
        await page.click('.scheduled li:has-text("Check the pump"):not(:has-text("Only on this device")) button');
        await page.getByRole("menuitem", { name: "Edit" }).click();
        await until(
            "it is in its thread",
            async () => (await thread.locator("textarea").inputValue()) === "Check the pump",
        );
        assert.equal(await page.locator(FIELD).first().inputValue(), "");
        assert.equal(await page.locator(".scheduled").count(), 0);
    },

    "outbox: what is refused stays, with its text and the reason, when its room is gone": async (world) => {
        const { page, remove } = await onWard(world);
        await offlineReady(page);
        for (const text of ["Give 50 mg", "Wrong patient"]) await say(page, text);
        await page.waitForSelector('.msg[data-event]:has-text("Wrong patient")');
        await page.context().setOffline(true);
        await choose(page, "Give 50 mg", "Edit");
        await say(page, "Give 5 mg");
        await choose(page, "Wrong patient", "Delete");
        await say(page, "Bed 2 is deteriorating, please come");
        await page.waitForSelector('.msg:has-text("deteriorating") .st.offline');
        await inspect(page, "waiting");

        await remove();
        await page.context().setOffline(false);
        await page.waitForSelector('.refused-bar:has-text("3 messages or changes were not sent")');
        await page.reload();
        await page.waitForSelector('.refused-bar:has-text("3 messages")');
        await inspect(page, "refused-bar");
        await page.click('.refused-bar button:has-text("Show")');
        await page.waitForSelector(
            '.refused-list li:has-text("Give 5 mg"):has-text("Edit not sent: You are no longer a member")',
        );
        await page.waitForSelector('.refused-list li:has-text("Not deleted: You")');
        await inspect(page, "refused-list");
        await page.click(
            '.refused-list li:has-text("deteriorating"):has-text("Not sent: You") button:has-text("Discard")',
        );
        await page.waitForSelector('.refused-list li:has-text("deteriorating")', { state: "detached" });
    },

    "outbox: a file that was saved again is named, and its draft stays whole": async (world) => {
        const { page, readable } = await onWard(world);
        const path = join(mkdtempSync(join(tmpdir(), "alphorn-plan-")), "plan.txt");
        writeFileSync(path, "First version");
        await replyTo(page, "Bed 4");
        await page.setInputFiles('.cmp input[type="file"]', path);
        await attach(page, "other.txt", Buffer.from("Other"));
        await page.fill(FIELD, "Both plans");
        await saved(page);

        writeFileSync(path, "The second version");
        await page.press(FIELD, "Enter");
        await page.waitForSelector('.toast:has-text("“plan.txt” was changed or removed")');
        rmSync(dirname(path), { recursive: true });
        await page.waitForSelector('.cmp .about:has-text("Reply to Ben Roux")');
        assert.equal(await page.inputValue(FIELD), "Both plans");
        assert.equal(await page.locator(".cmp .tile").count(), 2);
        assert.deepEqual(await readable(), []);
    },

    "interruptions lose nothing on a personal device": (world) =>
        interrupted(world, false, ["look", "reload", "close", "signOut", "freeze", "reload", "close"]),
    "interruptions lose nothing on a shared computer": (world) =>
        interrupted(world, true, ["lock", "reload", "look", "signOut", "reload"]),

    "text overtakes an upload, which can be cancelled, and continues after a reload": async (world) => {
        const { page } = await atWork(world);
        let [parts, allowed] = [0, 2];
        await page.route(/upload\/part/, (route) => (parts < allowed ? route.continue(void parts++) : undefined));
        const scan = randomBytes(4_500_000);
        await attach(page, "scan.bin", scan);
        await page.press(FIELD, "Enter");
        await page.waitForSelector('.file:has-text("40")');
        await say(page, "Please come to bed 12 now");
        await page.waitForSelector(
            '.msg[data-event]:has-text("bed 12"):has-text("1 file belongs before this message")',
        );
        await inspect(page, "file-on-its-way");
        await open(page, "Pharmacy");
        await attach(page, "wrong.bin", scan);
        await page.press(FIELD, "Enter");
        await page.click('button:has-text("Cancel upload")');
        await page.waitForSelector(".file", { state: "detached" });
        await open(page, "Ward");
        await accountMenu(page, "Sign out");
        await page.waitForSelector('.dlg:has-text("not sent yet: 1.")');
        await inspect(page, "unsent");
        allowed = 100;
        await page.reload();
        assert.ok((await download(page, ".msg[data-event] .file")).equals(scan));
        assert.equal(parts, 5);
        await page.click('.msg:has-text("bed 12") button:has-text("Show file")');
        await page.waitForSelector('.msg.hit:has-text("scan.bin"):has-text("belongs further up")');
        await inspect(page, "file-arrived");
    },
};
