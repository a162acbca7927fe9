// Actions of administrators on accounts, rooms and files, and what the affected users see.
import assert from "node:assert/strict";
import { signIn, until } from "../harness.mjs";
import { act, administrator, section } from "./admin.mjs";
import { accessible } from "./accessibility.mjs";
import { look } from "../look.mjs";
import { settled } from "../signs.mjs";

/** Anna is an administrator. Beat has a room with her open. */
async function atWork(world) {
    const { server, browser } = world;
    const { anna, a } = await administrator(world);
    const beat = await server.person("beat", { shown: "Beat Lüthi" });
    const ask = await server.as(beat);
    const { room_id: id } = await ask("POST", "/createRoom", {
        name: "Ward 4B",
        preset: "private_chat",
        invite: [anna.id],
    });
    const annaAsks = await server.as(anna);
    await annaAsks("POST", `/rooms/${encodeURIComponent(id)}/join`, {});
    const b = await browser.visit(server);
    await signIn(b, beat);
    await b.click('.rrow:has-text("Ward 4B")');
    await b.waitForSelector(".cmp textarea");
    return { a, b, anna, beat, id, ask, annaAsks };
}

const gone = (page, selector) => page.waitForSelector(selector, { state: "detached" });

/** Runs in the page: returns true if the whole element is in the visible part of its dialog. */
function inView(element) {
    const [box, body] = [element, element.closest(".body")].map((one) => one.getBoundingClientRect());
    return box.top >= body.top && box.bottom <= body.bottom;
}

/** Sends a message without waiting for the result. */
async function write(page, text) {
    await page.fill(".cmp textarea", text);
    await page.press(".cmp textarea", "Enter");
}

/** Waits for entries of the audit log with these texts, in any order. */
async function audited(page, ...words) {
    await section(page, "Audit log");
    for (const one of words) await page.waitForSelector(`.tbl tr:has(.b:text-is("${one}")):has-text("anna")`);
}

const person = async (page, name) => {
    await section(page, "People");
    await page.click(`.tbl tr:has-text("${name}") .tbl-open`);
    await page.waitForSelector(`.pane h3:has-text("${name}")`);
};

const choose = async (page, verb) => {
    await page.click('.pane .row > button[aria-label="More actions"]');
    await page.click(`[role="menuitem"]:has-text("${verb}")`);
};

export const tests = {
    "locked, suspended and promoted users, and those with a new password, notice it immediately": async (world) => {
        const { a, b, beat, id, annaAsks } = await atWork(world);
        await a.click('.rail a:has-text("Admin")');
        await person(a, "Beat Lüthi");

        await a.click('.pane button:has-text("Lock account")');
        await act(a, "Lock account");
        await write(b, "What now?");
        await b.waitForSelector('.bar:has-text("Your account is locked")');
        await b.waitForSelector('.msg:has-text("What now?") .st button:has-text("Try again")');
        await look(b, "locked");
        await a.click('.pane button:has-text("Unlock account")');
        await act(a, "Unlock account");
        await b.click('.msg:has-text("What now?") .st button:has-text("Try again")');
        await gone(b, '.msg:has-text("What now?") .st');
        await gone(b, '.bar:has-text("Your account is locked")');

        await choose(a, "Make read-only");
        await a.fill('.dlg input[name="reason"]', "Wrote to the whole hospital");
        await act(a, "Make read-only");
        await a.waitForSelector('.tbl tr:has-text("Beat Lüthi") .tag:has-text("Read-only")');
        await write(b, "May I?");
        await b.waitForSelector('.msg:has-text("May I?") .st:has-text("Your account is read-only")');
        await annaAsks("PUT", `/rooms/${encodeURIComponent(id)}/send/m.room.message/1`, {
            msgtype: "m.text",
            body: "You can read this",
        });
        await b.waitForSelector('.msg:has-text("You can read this")');
        await look(b, "suspended");
        await accessible(b, "suspended");
        await choose(a, "Allow writing again");
        await act(a, "Allow writing again");
        await gone(a, '.tbl tr:has-text("Beat Lüthi") .tag:has-text("Read-only")');
        await b.click('.msg:has-text("May I?") .st button:has-text("Try again")');
        await gone(b, '.msg:has-text("May I?") .st');

        assert.equal(await b.locator('.rail a:has-text("Admin")').count(), 0);
        await choose(a, "Make administrator");
        await act(a, "Make administrator");
        await a.waitForSelector('.tbl tr:has-text("Beat Lüthi") .tag:has-text("Administrator")');
        await a.waitForSelector('.pane:has-text("Remove administrator rights before")');
        await comesBack(b, () => b.locator('.rail a:has-text("Admin")').count());
        await b.click('.rail a:has-text("Admin")');
        await section(b, "People");
        await b.waitForSelector('.tbl tr:has-text("Anna Meier")');
        await choose(a, "Remove administrator rights");
        await act(a, "Remove administrator rights");
        await gone(a, '.tbl tr:has-text("Beat Lüthi") .tag:has-text("Administrator")');
        // The next request is refused, and the administration disappears.
        await b.click('.adm-nav a:has-text("Rooms")');
        await b.waitForSelector("text=Only administrators can open this page");
        await gone(b, '.rail a:has-text("Admin")');
        await look(b, "rights-taken");

        await a.click('.pane button:has-text("Password")');
        await a.click('.dlg button:has-text("By phone")');
        await look(a, "password");
        // Devices stay signed in by default. The dialog warns before signing them out.
        await a.click('.dlg footer button:has-text("Set password")');
        await a.waitForSelector(".dlg .copied output");
        await a.click('.dlg footer button:has-text("Done")');
        await settled(world.server, b);
        await b.waitForSelector(".rail");
        await a.click('.pane button:has-text("Password")');
        await a.click('.dlg button:has-text("By phone")');
        await a.click('.dlg label:has-text("Sign out all devices")');
        await a.waitForSelector('.dlg [role="alert"]:has-text("may lose")');
        const { width, height } = a.viewportSize();
        await a.setViewportSize({ width: 360, height: 640 });
        for (const way of ["By link", "By phone"]) {
            await a.click(`.dlg button:has-text("${way}")`);
            await until("what has to be ticked is seen", () =>
                a.locator('.dlg input[name="accept-loss"]').evaluate(inView),
            );
        }
        await look(a, "password-history-lost-phone");
        await a.setViewportSize({ width, height });
        await look(a, "password-history-lost");
        await accessible(a, "history lost");
        await a.waitForSelector('.dlg footer button:disabled:has-text("Set password")');
        await a.check('.dlg input[name="accept-loss"]');
        await a.click('.dlg footer button:has-text("Set password")');
        const password = await a.locator(".dlg .copied output").textContent();
        await look(a, "password-set");
        await accessible(a, "password set");
        await a.click('.dlg footer button:has-text("Done")');
        await b.waitForSelector('.notice:has-text("been signed out")');
        await b.fill('input[name="user"]', beat.name);
        await b.fill('input[name="password"]', beat.password);
        await b.click('button[type="submit"]');
        await b.waitForSelector('[role="alert"]');
        await look(b, "old-password");
        await signIn(b, { ...beat, password });
        await b.waitForSelector('.rrow:has-text("Ward 4B")');

        await audited(
            a,
            "Locked an account",
            "Unlocked an account",
            "Made an account read-only",
            "Allowed an account to write again",
        );
        await audited(a, "Granted administrator rights", "Removed administrator rights", "Reset a password");
        await a.click('.tbl tr:has(.b:text-is("Made an account read-only")) .tbl-open');
        await a.waitForSelector('.tbl tr.below:has-text("Wrote to the whole hospital")');
    },

    "members of a closed room learn that it was closed, and quarantined files are not shown": async (world) => {
        const { a, b, id } = await atWork(world);
        const picture = {
            name: "plan.png",
            mimeType: "image/png",
            buffer: await b.screenshot({ clip: { x: 0, y: 0, width: 320, height: 240 } }),
        };
        await b.setInputFiles('.cmp input[type="file"]', picture);
        await b.waitForSelector(".cmp .tile");
        await b.press(".cmp textarea", "Enter");
        await b.waitForSelector(".msg.own .picture img");
        await gone(b, ".msg.own .picture .over");
        await until("it is sent", () =>
            b.locator('.msg.own [aria-label="Sent"], .msg.own [aria-label^="Read"]').count(),
        );

        await a.click('.rail a:has-text("Admin")');
        await section(a, "Files");
        await a.click('.tbl tr:has-text("beat") .tbl-open');
        await a.click('.tbl tr:has-text("image/png") button[aria-haspopup="menu"]');
        await a.click('[role="menuitem"]:has-text("Quarantine")');
        await act(a, "Quarantine");
        await a.waitForSelector('.tbl tr:has-text("image/png") .tag:has-text("Quarantined")');
        await look(a, "file-held");
        // Neither the open page nor a new one shows the file.
        for (const page of [a, b]) {
            await page.goto(`${world.server.url}/chats/${encodeURIComponent(id)}`);
            await page.waitForSelector('.msg .file:has-text("plan.png"):has-text("quarantined by an administrator")');
            assert.equal(await page.locator(".msg .picture img").count(), 0);
        }
        await look(a, "file-not-shown");
        await a.click('.rail a:has-text("Admin")');
        await section(a, "Files");
        await a.click('.adm-main button:has-text("Quarantined"), .adm-main [role="radio"]:has-text("Quarantined")');
        await a.click('.tbl tr:has-text("image/png") button[aria-haspopup="menu"]');
        await a.click('[role="menuitem"]:has-text("Release")');
        await act(a, "Release");
        await b.reload();
        await b.waitForSelector(".msg .picture img");

        const room = async () => {
            await section(a, "Rooms");
            await a.click('.tbl tr:has-text("Ward 4B") .tbl-open');
        };
        await room();
        await a.click('.pane button:has-text("Close room")');
        await a.click('.dlg label:has-text("Let members keep reading")');
        await act(a, "Close room");
        await a.waitForSelector('.tbl tr:has-text("Ward 4B") .tag:has-text("Closed")');
        await write(b, "Is it over?");
        await b.waitForSelector('.msg:has-text("Is it over?") .st:has-text("An administrator closed this room")');
        await look(b, "room-closed");
        await a.click('.pane button:has-text("Reopen room")');
        await act(a, "Reopen room");
        await gone(a, '.tbl tr:has-text("Ward 4B") .tag:has-text("Closed")');
        await b.click('.msg:has-text("Is it over?") .st button:has-text("Try again")');
        await gone(b, '.msg:has-text("Is it over?") .st');

        await a.click('.pane button:has-text("Close room")');
        await act(a, "Close room");
        await gone(b, '.rrow:has-text("Ward 4B")');
        await b.waitForSelector('.main:has-text("Ward 4B was closed"):has-text("removed all members")');
        await look(b, "room-left");
        await audited(
            a,
            "Quarantined a file",
            "Released a file",
            "Made a room read-only",
            "Reopened a room",
            "Closed a room and removed its members",
        );
        await look(a, "audit-acts");
    },
};

/** Switches to the page until it has noticed the change. */
async function comesBack(page, heard) {
    await until("the page has asked again", async () => {
        await page.evaluate(() => dispatchEvent(new Event("focus")));
        return heard();
    });
}
