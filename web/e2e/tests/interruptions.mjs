// Nothing that somebody wrote is lost or changed in silence.
import assert from "node:assert/strict";
import { createHash, randomBytes } from "node:crypto";
import { say, until } from "../harness.mjs";
import { atWork, attach, choose, download, FIELD, inspect, open } from "../writing.mjs";
import { letTimePass } from "../signs.mjs";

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
            await page.locator(".msg").last().hover();
            await page.locator('.hoverbar button[aria-label="Reply"]').last().click();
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

export const tests = {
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
        await page.waitForSelector('.msg[data-event]:has-text("bed 12")');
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
    },
};
