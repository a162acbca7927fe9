// Meetings: guests join by link, and hosts keep order. What arrives is compared with what was sent.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { PATIENCE_MS, say, signIn, until } from "../harness.mjs";
import { lookAtBothWidths } from "../look.mjs";
import { hears, withMedia } from "../media.mjs";
import { accessible } from "./accessibility.mjs";
import { ANNA, BEAT, hearEachOther, press, sees } from "./calls.mjs";

const CLEO = { colour: "blue", hz: 1000 };
const SLOW_CAMERA = { frameMs: 330 };

/** How long an overloaded machine takes depends on the machine. */
const OVERLOADED_MS = 3 * PATIENCE_MS;

const inOrganisation = (test) =>
    Object.assign(test, { server: { registration: "closed", settings: ["calls.listen=127.0.0.1:0"] } });
const overloading = (test) => Object.assign(inOrganisation(test), { overloads: true });

export const button = (page, label, within = "") => page.click(`${within} button:has-text("${label}")`);
const says = (page, text) => page.waitForSelector(`:is([role=alert], [role=status]):has-text("${text}")`);

/** Runs in the page: notes the keys that it gets, as `identity index`. */
function noteKeys() {
    globalThis.mediaKeys = [];
    const post = Worker.prototype.postMessage;
    Worker.prototype.postMessage = function (message, ...rest) {
        const { participantIdentity, keyIndex } = message?.data ?? {};
        if (message?.kind === "setKey") globalThis.mediaKeys.push(`${participantIdentity} ${keyIndex}`);
        return post.call(this, message, ...rest);
    };
}

async function visit({ server, browser }, media, options = {}) {
    const { prepare } = withMedia({ ...media, ...SLOW_CAMERA });
    const page = await browser.visit(server, {
        width: 1366,
        height: 768,
        prepare: (context) => Promise.all([prepare(context), context.addInitScript(noteKeys)]),
        ...options,
    });
    return page;
}

export async function onCallsPage(page, person) {
    await signIn(page, person);
    await page.click('a[href="/calls"]');
    await page.waitForSelector(".call-list");
    return page;
}

/** `fill` fills in the form. Returns the link. */
export async function createMeeting(page, fill) {
    await button(page, "New meeting");
    await fill?.();
    await button(page, "Create link");
    await page.waitForSelector(".dlg input[readonly]");
    return page.evaluate(() => document.querySelector(".dlg input[readonly]").value);
}

export async function passLobby(page) {
    await page.waitForSelector(".dlg .lobby");
    await page.click(".dlg footer button");
    await page.waitForSelector('.call[data-status="joined"]');
}

export async function askToJoin(page, link, name) {
    await page.goto(link);
    await page.fill('.guest input[autocomplete="name"]', name);
    await button(page, "Ask to join");
    await says(page, "Please wait");
    return page;
}

/** Admits the guest who waits, and returns them. */
export async function admit(host, name) {
    await button(host, "Admit", `.call-card:has-text("${name} (guest)")`);
    const tile = await host.waitForSelector(`.call-tile:has-text("${name} (guest)")`);
    return { name, id: await tile.getAttribute("data-user") };
}

const rowOf = (name) => `.call-people li:has-text("${name}")`;
const keysOf = (page, person) =>
    page.evaluate((id) => globalThis.mediaKeys.filter((key) => key.startsWith(id)), person.id);

async function chatWithGuest(host, guest) {
    await press(guest, "Chat");
    await guest.fill(".guest-chat input", "Can you <b>hear</b> me?");
    await guest.press(".guest-chat input", "Enter");
    await host.waitForSelector('.call-control .call-count[data-count="1"]');
    await press(host, "Chat");
    await host.waitForSelector('.msg:has-text("Can you <b>hear</b> me?")');
    await say(host, "Loud and clear");
    await guest.waitForSelector('.guest-chat p:has-text("Loud and clear")');
    await lookAtBothWidths(guest, "meeting-guest-chat");
    await guest.click('.call-panel button[aria-label="Close"]');
    await host.click('.call-mini button[aria-label="Back to the call"]');
}

async function removeGuest({ a, anna, guest, other }) {
    const before = (await keysOf(a, anna)).at(-1);
    await a.click(`${rowOf("Gina")} button[aria-label^="More actions"]`);
    await a.click('.menu-item:has-text("Remove from the meeting")');
    await button(a, "Remove", ".dlg footer");
    await says(guest, "A host has removed you");
    const key = await until("the host has a new key", async () => {
        const newest = (await keysOf(a, anna)).at(-1);
        return newest !== before && newest;
    });
    await until("the other guest has it", async () => (await keysOf(other, anna)).includes(key));
    await until("the other guest hears the host", () => hears(other, ANNA.hz));
    const known = await keysOf(guest, anna);
    assert.ok(known.length > 0 && !known.includes(key), `${known}`);
}

export const tests = {
    "a guest joins a meeting by link, and the host keeps order": inOrganisation(async (world) => {
        const anna = await world.server.person("anna", { shown: "Anna Meier" });
        const a = await onCallsPage(await visit(world, ANNA), anna);
        const link = await createMeeting(a);
        await lookAtBothWidths(a, "meeting-link");
        await button(a, "Join", ".dlg footer");
        await passLobby(a);

        const guest = await visit(world, BEAT, { width: 390, height: 780 });
        await guest.goto(`${link.slice(0, -1)}`);
        await says(guest, "This link doesn’t work");
        await guest.goto(`${link}.`);
        await guest.waitForSelector(".guest .lobby");
        await accessible(guest, "the page of a link");
        await lookAtBothWidths(guest, "meeting-guest-entrance");
        await guest.route(
            "**/links/guests",
            (route) => route.fulfill({ status: 400, json: { errcode: "M_INVALID_PARAM", error: "no" } }),
            { times: 1 },
        );
        await guest.fill('.guest input[autocomplete="name"]', "Gina");
        await button(guest, "Ask to join");
        await says(guest, "couldn’t be connected");
        await button(guest, "Join again");
        await askToJoin(guest, `${link}.`, "Gina");
        await lookAtBothWidths(a, "meeting-knock");
        const gina = await admit(a, "Gina");
        await hearEachOther(a, guest, "in the meeting");
        await Promise.all([sees(a, gina, "green white"), sees(guest, anna, "red white")]);
        await lookAtBothWidths(guest, "meeting-guest-call");
        await chatWithGuest(a, guest);

        await a.click('.call button[aria-label="People"]');
        await button(a, "Mute", rowOf("Gina"));
        await says(guest, "A host has muted you");
        await until("Anna hears nothing", () => hears(a));
        await button(a, "Let speak", rowOf("Gina"));
        await says(guest, "You can speak now");
        await press(guest, "Muted");
        await hearEachOther(a, guest, "again");

        const other = await askToJoin(await visit(world, CLEO), link, "Otto");
        await button(a, "Deny", rowOf("Otto"));
        await says(other, "didn’t let you in");
        await button(other, "Join again");
        await button(other, "Ask to join");
        await a.waitForSelector(rowOf("Otto"));
        await accessible(a, "the people of a meeting");
        await lookAtBothWidths(a, "meeting-people");
        await button(a, "Admit", rowOf("Otto"));
        await until("Otto hears both", () => hears(other, ANNA.hz, BEAT.hz));
        await lookAtBothWidths(other, "meeting-three");
        await a.click('.call-people label:has-text("Lock the meeting")');
        await a.waitForSelector('.switch-row:has-text("Lock the meeting") input:checked');
        await removeGuest({ a, anna, guest, other });
        await says(guest, "has locked this meeting");

        await button(a, "End for everyone", ".call-people");
        await button(a, "End for everyone", ".dlg footer");
        await says(other, "A host has ended the call");
        assert.deepEqual(
            await other.evaluate(() =>
                indexedDB.databases().then((all) => all.filter(({ name }) => /matrix/.test(name))),
            ),
            [],
        );
        await a.waitForSelector(".call", { state: "detached" });
        await until("the duration", async () => /You started a call · \d+:\d\d/.test(await a.innerText(".main")));
    }),

    "an invited colleague is reminded of a town hall, listens, and gets the floor": inOrganisation(async (world) => {
        const anna = await world.server.person("anna", { shown: "Anna Meier" });
        const beat = await world.server.person("beat", { shown: "Beat Lüthi" });
        const zurich = { timezoneId: "Europe/Zurich" };
        const a = await onCallsPage(await visit(world, ANNA, zurich), anna);
        const b = await onCallsPage(await visit(world, BEAT), beat);
        const inMinutes = (minutes) =>
            new Date(Date.now() + minutes * 60_000)
                .toLocaleString("sv", { timeZone: "Europe/Zurich" })
                .slice(0, 16)
                .replace(" ", "T");
        await createMeeting(a, async () => {
            await a.getByLabel("Title").fill("Staff information");
            await a.getByLabel("Set a date and time").click();
            await a.getByLabel("Start").fill(inMinutes(3 * 24 * 60));
            await a.getByLabel("Repeats").selectOption("weekly");
            await a.getByLabel("Invite colleagues").fill("Beat");
            await a.click('[role=option]:has-text("Beat Lüthi")');
            await a.getByLabel("Only presenters speak").click();
            await accessible(a, "a new meeting");
            await lookAtBothWidths(a, "meeting-form");
        });
        await b.waitForSelector('section[aria-label="Upcoming meetings"]:has-text("Staff information")');
        await lookAtBothWidths(b, "meeting-list");
        const [file] = await Promise.all([a.waitForEvent("download"), button(a, "Add to calendar")]);
        assert.match(readFileSync(await file.path(), "utf8"), /TZID=Europe\/Zurich.*RRULE:FREQ=WEEKLY/s);
        await button(a, "Edit meeting");
        await a.getByLabel("Start").fill(inMinutes(3));
        await button(a, "Save");
        await button(a, "Join", ".dlg footer");
        await passLobby(a);

        await b.reload();
        await b.waitForSelector('.call-card:has-text("Staff information")');
        await lookAtBothWidths(b, "meeting-reminder");
        await button(b, "Join", '.call-card[aria-label="A meeting is starting"]');
        await says(b, "Only presenters speak");
        await until("Beat hears Anna", () => hears(b, ANNA.hz));
        await sees(b, anna, "red white");
        await press(b, "Raise");
        await lookAtBothWidths(b, "meeting-listener");
        await a.click('.call button[aria-label="People"]:has(.call-count)');
        assert.equal(await a.locator(".call-tile").count(), 1);
        await button(a, "Let speak", rowOf("Beat"));
        await says(b, "You can speak now");
        await a.waitForSelector(".call header .call-count", { state: "detached" });
        await press(b, "Muted");
        await hearEachOther(a, b, "after his question");
    }),

    "an alert opens a meeting, which those who have answered can join": inOrganisation(async (world) => {
        const { server } = world;
        const anna = await server.person("anna", { shown: "Anna Meier" });
        const beat = await server.person("beat", { shown: "Beat Lüthi" });
        const admin = await server.admin(await server.person("root", { admin: true }));
        await admin("PUT", `/../../v1/alerts/roles/${anna.id}`, { sender: "urgent" });
        const [a, b] = [await visit(world, ANNA), await visit(world, BEAT)];
        await Promise.all([signIn(a, anna), signIn(b, beat)]);
        const steps = [{ audience: [{ kind: "person", id: beat.id }], wait_seconds: 600 }];
        const plan = { title: "Flood", severity: "urgent", answers: ["Coming"], steps, lifetime_seconds: 3_600 };
        await (await server.admin(anna))("POST", "/../../v1/alerts", { transaction_id: "flood", plan });
        await button(b, "Coming");
        await a.getByRole("link", { name: "Alerts" }).first().click();
        await a.getByRole("link", { name: "Flood" }).first().click();
        await lookAtBothWidths(a, "meeting-alert");
        await button(a, "Open a meeting");
        await passLobby(a);
        await b.click('.rail a:has-text("Alerts"):has(.badge)');
        await button(b, "Join the meeting");
        await passLobby(b);
        await hearEachOther(a, b, "about the flood");
    }),

    "three cameras on a slow computer leave room for the sound": overloading(async (world) => {
        const anna = await world.server.person("anna");
        const open = (media) => visit(world, { ...media, realCamera: true });
        const pages = [await onCallsPage(await open(ANNA), anna)];
        const link = await createMeeting(pages[0]);
        await button(pages[0], "Join", ".dlg footer");
        await passLobby(pages[0]);
        for (const media of [BEAT, CLEO]) pages.push(await askToJoin(await open(media), link, media.colour));
        await pages[0].click('.call-card button:has-text("2 people are waiting")');
        await button(pages[0], "Admit all");
        const pitches = [ANNA.hz, BEAT.hz, CLEO.hz];
        for (const [index, page] of pages.entries()) {
            const others = pitches.toSpliced(index, 1);
            await until(`person ${index} hears the others`, () => hears(page, ...others), OVERLOADED_MS);
            const pictures = () => page.$$eval(".call-tile video", (all) => all.filter((one) => one.videoWidth).length);
            await until("all pictures", async () => (await pictures()) === 3, OVERLOADED_MS);
        }

        // The microphone is on, but nothing leaves it.
        await pages[1].evaluate(() => {
            const senders = globalThis.peerConnections.flatMap((connection) => connection.getSenders());
            return senders.find(({ track }) => track?.kind === "audio").replaceTrack(null);
        });
        await pages[0].waitForSelector('.call-tile:has-text("green"):has-text("no sound is arriving")');
        const notices = pages[0].locator('.call-tile:has-text("no sound is arriving")');
        await until("only one tile has the notice", async () => (await notices.count()) === 1);
    }),
};
