// A hostile user sends everything in the corpus. The other user's client must continue to work.
import assert from "node:assert/strict";
import { CONTENTS, KEYS, NAMES, POLLS } from "../../tests/hostile/corpus.mjs";
import { say, signIn } from "../harness.mjs";
import { drawn } from "../signs.mjs";

async function apiOf(server, { name, password }) {
    const ask = async (token, method, path, body) => {
        const headers = { "Content-Type": "application/json", ...(token ? { Authorization: `Bearer ${token}` } : {}) };
        const answer = await fetch(`${server.api}/_matrix/client/v3${path}`, {
            method,
            headers,
            body: JSON.stringify(body),
        });
        return { ok: answer.ok, body: await answer.json() };
    };
    const { body } = await ask(null, "POST", "/login", {
        type: "m.login.password",
        identifier: { type: "m.id.user", user: name },
        password,
    });
    return (method, path, given) => ask(body.access_token, method, path, given);
}

export const tests = {
    "hostile messages neither run scripts nor break the timeline": async ({ server, browser }) => {
        const anna = await server.person("anna", { shown: "Anna Meier" });
        const evil = await server.person("evil");
        const api = await apiOf(server, evil);
        const { body: made } = await api("POST", "/createRoom", {
            name: "Odd\u202e things",
            invite: [anna.id],
            preset: "private_chat",
        });
        const room = encodeURIComponent(made.room_id);
        const page = await browser.visit(server);
        await signIn(page, anna);
        await page.click('.rrow.invitation button:has-text("Accept")');
        await page.waitForSelector(".cmp textarea");
        let taken = 0;
        let number = 0;
        const send = async (type, content) => {
            const { ok, body } = await api("PUT", `/rooms/${room}/send/${type}/${number++}`, content);
            if (ok) taken += 1;
            return body.event_id;
        };
        const target = await send("m.room.message", { msgtype: "m.text", body: "first" });
        for (const name of NAMES)
            await api("PUT", `/profile/${encodeURIComponent(evil.id)}/displayname`, { displayname: name });
        for (const key of KEYS)
            await send("m.reaction", { "m.relates_to": { rel_type: "m.annotation", event_id: target, key } });
        for (const poll of POLLS)
            for (const type of ["m.poll.start", "org.matrix.msc3381.poll.start"]) await send(type, poll);
        for (const content of Object.values(CONTENTS)) await send("m.room.message", content);
        for (const content of Object.values(CONTENTS).slice(0, 40))
            await send("m.room.message", {
                msgtype: "m.text",
                body: "* x",
                "m.new_content": content,
                "m.relates_to": { rel_type: "m.replace", event_id: target },
            });
        await send("m.room.message", { msgtype: "m.text", body: "the last one" });
        assert.ok(taken > 200, `the server took ${taken}`);
        // The list stops following messages that arrive faster than it can show them.
        await page.waitForSelector('.rrow:has-text("the last one")');
        await page.press(".tl", "End");
        await page.waitForSelector('.msg:has-text("the last one")');
        // Scrolls through all messages, and sends one at the end.
        for (let screen = 0; screen < 60; screen++) {
            await page.evaluate(() =>
                document.querySelector(".tl").dispatchEvent(new WheelEvent("wheel", { bubbles: true })),
            );
            await page.evaluate(() => (document.querySelector(".tl").scrollTop -= 700));
            await drawn(page);
            const state = await page.evaluate(() => ({
                owned: globalThis.owned,
                bad: document.querySelectorAll(".tl :is(script,iframe,form,object,embed,style)").length,
                wide:
                    document.documentElement.scrollWidth > innerWidth ||
                    document.querySelector(".tl").scrollWidth > document.querySelector(".tl").clientWidth,
                over: document.elementFromPoint(30, 60)?.closest(".tl") !== null,
            }));
            assert.deepEqual(state, { owned: undefined, bad: 0, wide: false, over: false });
        }
        if (process.env.E2E_LOOK) await page.screenshot({ path: `${process.env.E2E_LOOK}/hostile.png` });
        await say(page, "Still here");
        await page.waitForSelector('.msg.own:has-text("Still here")');
        assert.equal(await page.locator(".empty").count(), 0, "no part of the client gave up");
        // The browser reports styles and handlers that the policy blocks while HTML is sanitised. The SDK requests
        // first messages of threads that do not exist.
        browser.faults = browser.faults.filter((fault) => !/Content Security Policy|M_NOT_FOUND/.test(fault));
    },
};
