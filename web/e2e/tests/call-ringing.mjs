// Who is rung: people who have never met, a whole team, and a third person. Each has a pitch of their own.
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";
import { program, signIn, until } from "../harness.mjs";
import { look, lookAtBothWidths } from "../look.mjs";
import { hears, withMedia } from "../media.mjs";
import { startSites } from "../sites.mjs";
import { ANNA, BEAT, choose, hearEachOther, press, withCalls } from "./calls.mjs";

const CLEO = { colour: "blue", hz: 1100 };
const ENCRYPTED = [{ type: "m.room.encryption", state_key: "", content: { algorithm: "m.megolm.v1.aes-sha2" } }];

const CALL = 'button[aria-label="Call"]';
const RINGING = ".call-card.rings";
const CALLS_PAGE = 'nav.rail a:has-text("Calls")';
/** Ringing ends by itself after 45 seconds, so a longer wait would prove nothing. */
const SILENCED = { state: "detached", timeout: 40_000 };

const rings = (...pages) => Promise.all(pages.map((page) => page.waitForSelector(`${RINGING}:has-text("Anna Meier")`)));
const silent = (...pages) => Promise.all(pages.map((page) => page.waitForSelector(RINGING, SILENCED)));
const answer = (page) => page.locator(RINGING).getByRole("button", { name: "Answer", exact: true }).click();
const decline = (page) => page.click(`${RINGING} button:has-text("Not now")`);
const roomPath = (room) => `/rooms/${encodeURIComponent(room)}`;

async function classCommand(server, ...words) {
    const options = ["--json", "--data-dir", join(server.folder, "data")];
    return JSON.parse((await promisify(execFile)(program(), [...options, "class", ...words])).stdout);
}

async function desk(browser, server, person, media) {
    const page = await browser.visit(server, withMedia(media, { checked: true }));
    await signIn(page, person);

    // Of two devices that create the identity at once, one would stay unverified.
    const as = await server.as(person);
    const keys = () => as("POST", "/keys/query", { device_keys: { [person.id]: [] } });
    await until(`${person.name} has an identity`, async () => (await keys()).master_keys[person.id]);
    return page;
}

async function strangers(browser, server, otherServer = server) {
    const anna = await server.person("anna", { shown: "Anna Meier" });
    const beat = await otherServer.person("beat", { shown: "Beat Lüthi" });
    const [a, b] = await Promise.all([desk(browser, server, anna, ANNA), desk(browser, otherServer, beat, BEAT)]);
    return { anna, beat, a, b, asAnna: await server.as(anna), asBeat: await otherServer.as(beat) };
}

/** Anna opens a chat that Beat has not accepted. */
async function openChat({ anna, beat, a, asAnna }, more = {}) {
    const chat = { is_direct: true, preset: "trusted_private_chat", invite: [beat.id], initial_state: ENCRYPTED };
    const { room_id: room } = await asAnna("POST", "/createRoom", { ...chat, ...more });
    await asAnna("PUT", `/user/${anna.id}/account_data/m.direct`, { [beat.id]: [room] });

    // A later room shows that the client has synced the mark of the direct chat.
    await asAnna("POST", "/createRoom", { name: "Notes" });
    await a.waitForSelector('.rrow:has-text("Notes")');
    await a.click('.rrow:has-text("Beat")');
    return room;
}

async function callAndBeDeclined(a, b, ...otherDevices) {
    await a.click(CALL);
    await rings(b, ...otherDevices);
    await Promise.all([a.waitForSelector('.call-status:has-text("can’t talk right now.")'), decline(b)]);
    await silent(b, ...otherDevices);
    await a.waitForSelector(".call", { state: "detached" });
}

async function firstCall({ server, browser }) {
    const { beat, a, b } = await strangers(browser, server);
    const phone = await desk(browser, server, beat, BEAT);

    await a.click('nav.rail a:has-text("People")');
    await a.fill(".people-search input", beat.name);
    await a.click('.prow:has-text("Beat Lüthi")');
    await a.locator(".dlg").getByRole("button", { name: "Call", exact: true }).click();
    await rings(b, phone);
    await answer(phone);

    await silent(b);
    await hearEachOther(a, phone, "at their first contact");
    await b.click(CALLS_PAGE);
    await b.waitForSelector('.call-list li.answered:has-text("Anna Meier")');
}

async function unansweredCalls({ server, browser }) {
    const people = await strangers(browser, server);
    const { beat, a, b, asBeat } = people;
    const room = await openChat(people);

    await a.click(CALL);
    await rings(b);
    await press(a, "Leave");
    await silent(b);

    const later = await desk(browser, server, beat, BEAT);
    const badges = [b, later].map((page) => page.locator(`${CALLS_PAGE} .badge:text-is("1")`));
    for (const badge of badges) await badge.waitFor();
    await later.click(CALLS_PAGE);
    await later.waitForSelector('.call-list li.missed:has-text("Anna Meier")');
    for (const badge of badges) await badge.waitFor({ state: "detached" });

    await callAndBeDeclined(a, b, later);

    await asBeat("POST", `${roomPath(room)}/leave`, {});
    await later.waitForSelector(".call-list li.missed:not(:has(a))");
    await lookAtBothWidths(later, "calls-missed");
    await a.waitForSelector('.sys:has-text("declined the invitation")');
    await a.click(CALL);
    await answer(b);
    await hearEachOther(a, b, "after Beat had left the chat");
}

async function ringTeam({ server, browser }) {
    const { beat, a, b, asAnna, asBeat } = await strangers(browser, server);
    const team = { name: "Ward 4B", invite: [beat.id], initial_state: ENCRYPTED };
    const { room_id: room } = await asAnna("POST", "/createRoom", team);
    await asBeat("POST", `${roomPath(room)}/join`, {});
    await a.click('.rrow:has-text("Ward 4B")');
    await lookAtBothWidths(a, "calls-team");

    await a.click('button[aria-label="Ring everybody"]');
    await b.waitForSelector(`${RINGING}:has-text("Ward 4B")`);
    await look(b, "calls-team-rings");
    await decline(b);
    await b.click(CALLS_PAGE);
    await b.waitForSelector(".call-list li.declined");

    await choose(a, "Ring everybody");
    await answer(b);
    await hearEachOther(a, b, "after the second ring");

    await classCommand(server, "save", "trading", "--name", "Trading", "--forbid-calls");
    await Promise.all([
        a.waitForSelector('.call-status:has-text("doesn’t allow calls")'),
        classCommand(server, "assign", "trading", room),
    ]);
    await press(a, "Leave");
    await a.getByRole("button", { name: "The class “Trading” doesn’t allow calls." }).click();
    assert.equal(await a.locator(CALL).count(), 0);
    await lookAtBothWidths(a, "calls-forbidden");
}

async function addPerson({ server, browser }) {
    await classCommand(server, "save", "care", "--name", "Patient care", "--local");
    const cleo = await server.person("cleo", { shown: "Cleo Rossi" });
    const [people, c] = await Promise.all([strangers(browser, server), desk(browser, server, cleo, CLEO)]);
    const { beat, a, b, asBeat } = people;
    const chat = await openChat(people, { "io.alphorn.class": "care" });
    await a.click(CALL);
    await answer(b);
    await hearEachOther(a, b, "before");
    await press(b, "Mute");

    await choose(a, "Add a person");
    await a.fill(".dlg input", "Cleo");
    await lookAtBothWidths(a, "calls-add");
    await a.getByRole("option", { name: "Cleo Rossi" }).click();
    await answer(c);

    await until("Beat hears both", () => hears(b, ANNA.hz, CLEO.hz));
    await until("Cleo hears only Anna", () => hears(c, ANNA.hz));
    await press(b, "Muted");
    await until("Cleo hears both", () => hears(c, ANNA.hz, BEAT.hz));
    await until("Anna hears both", () => hears(a, BEAT.hz, CLEO.hz));

    const { joined_rooms } = await (await server.as(cleo))("GET", "/joined_rooms");
    assert.ok(!joined_rooms.includes(chat));
    const { classes } = await classCommand(server, "list");
    assert.equal(classes[0].rooms, 2, "the new room lacks the class of the chat");
    const { calls } = await asBeat("GET", `/user/${beat.id}/account_data/io.alphorn.calls`);
    assert.equal(calls.filter(({ caller }) => caller !== beat.id).length, 1, "Beat was rung again");
}

async function firstCallToSite({ server: sites, browser }) {
    const people = await strangers(browser, sites.hochmatt, sites.seeburg);
    const { a, b } = people;
    await openChat(people);

    await callAndBeDeclined(a, b);
    await a.click(CALL);
    await answer(b);
    await hearEachOther(a, b, "at the other site");
}

export const tests = {
    "a first call rings on all devices, and is answered on one": withCalls(firstCall),
    "unanswered first calls are the same on every device, and a chat that was left rings": withCalls(unansweredCalls),
    "a team is rung twice, and its class ends the call": withCalls(ringTeam),
    "a third person joins a direct call without its chat": withCalls(addPerson),
    "a first call reaches another site": Object.assign(firstCallToSite, { start: startSites }),
};
