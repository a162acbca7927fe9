// Calls with Element Call, which is part of Element Web and Element X. `npm run e2e:calls` runs these tests.
import assert from "node:assert/strict";
import { prepareElementCall, withElementCall } from "../elementCall.mjs";
import { Browser, signIn, until } from "../harness.mjs";
import { connectionStatistics, heardPitches, hears, seenColours, withMedia } from "../media.mjs";

const MEDIA = [
    { colour: "red", hz: 440 },
    { colour: "green", hz: 700 },
    { colour: "blue", hz: 1000 },
    { colour: "grey", hz: 560 },
    { colour: "red", hz: 850 },
    { colour: "green", hz: 1200 },
    { colour: "blue", hz: 1450 },
    { colour: "grey", hz: 1700 },
];
const ENCRYPTION = { type: "m.room.encryption", state_key: "", content: { algorithm: "m.megolm.v1.aes-sha2" } };

function withCalls(test) {
    return Object.assign(test, { server: { settings: ["calls.listen=127.0.0.1:0"], publicUrl: true } });
}

/** An encrypted room with this many users. */
async function team(server, count) {
    const people = [];
    for (let index = 0; index < count; index++)
        people.push(await server.person(`user${index}`, { shown: `User ${index}` }));
    const first = await server.as(people[0]);
    const invite = people.slice(1).map((person) => person.id);
    const { room_id: room } = await first("POST", "/createRoom", {
        name: "Team",
        preset: "private_chat",
        invite,
        initial_state: [ENCRYPTION],
    });
    for (const person of people.slice(1))
        await (await server.as(person))("POST", `/rooms/${encodeURIComponent(room)}/join`, {});
    return { people, room };
}

/** The colours of all pictures that a frame shows, sorted. */
async function pictures(frame) {
    const videos = await frame.locator("video").all();
    return (await Promise.all(videos.map(seenColours))).sort();
}

async function enter(browser, server, person, room, media) {
    const page = await browser.visit(server, withMedia(media));
    return (await prepareElementCall(page, server, person, room))();
}

/** Sticky memberships are encrypted for the devices that exist, so all users sign in before the first one joins. */
async function prepareSticky({ browser, server }, person, room, media, intent) {
    const page = await browser.visit(server, withMedia(media));
    return prepareElementCall(page, server, person, room, { mode: "matrix_2_0", intent });
}

/** The users who have announced themselves with state events instead of sticky ones. */
async function stateMembers(server, person, room) {
    const state = await (await server.as(person))("GET", `/rooms/${encodeURIComponent(room)}/state`);
    return state.filter(({ type }) => type === "org.matrix.msc3401.call.member").map(({ sender }) => sender);
}

/** The user of this client, with the first media, and `person` in Element Call see and hear each other. */
async function checkMixedMedia(page, frame, person) {
    const video = page.locator(`.call-tile[data-user="${person.id}"] video`);
    await until("the picture from Element Call", async () => (await seenColours(video)) === "green white");
    await until("the sound from Element Call", () => hears(page, MEDIA[1].hz));
    await until("the sound to Element Call", () => hears(frame, MEDIA[0].hz));
    await until("the picture to Element Call", async () => (await pictures(frame)).includes("red white"));
}

/** Switches microphone and camera off, or on again. */
async function toggleDevices(frame) {
    for (const button of ["incall_mute", "incall_videomute"])
        await frame.dispatchEvent(`[data-testid="${button}"]:not([aria-disabled="true"], :disabled)`, "click");
}

/**
 * Pages that share two cores stall for seconds. Then memberships expire, and everybody changes keys, which causes more
 * stalls. So these pages do not log, rarely draw, and renew their memberships less often.
 */
async function adaptToSharedMachine(page) {
    const delayed_leave = { delay_ms: 180_000, restart_ms: 60_000, restart_timeout_ms: 60_000 };
    const config = { matrix_rtc_session: { wait_for_key_rotation_ms: 5_000, delayed_leave } };
    await page.route("**/element-call/config.json", (route) => route.fulfill({ json: config }));
    await page.addInitScript(() => {
        for (const level of ["trace", "debug", "log", "info", "warn"]) console[level] = () => undefined;
        globalThis.requestAnimationFrame = (draw) => setTimeout(() => draw(performance.now()), 500);
        globalThis.cancelAnimationFrame = (timer) => clearTimeout(timer);
        const style = new CSSStyleSheet();
        style.replaceSync(
            "iframe { opacity: 0 } *, ::before { animation: none !important; transition: none !important }",
        );
        document.adoptedStyleSheets.push(style);
        globalThis.audioContexts = [];
        globalThis.AudioContext = class extends AudioContext {
            constructor(...given) {
                super(...given);
                globalThis.audioContexts.push(this);
            }
        };
    });
}

/** Generating, sending and measuring silence takes most of the processor time, so only the speaker's sound runs. */
function switchSound(frame, action) {
    return frame.evaluate((method) => {
        for (const audio of globalThis.audioContexts) if (audio.state !== "closed") void audio[method]();
    }, action);
}

/** Shows whether sound is missing because packets do not arrive, are not decrypted, or are not played. */
async function describeSound(frame) {
    const streams = (await connectionStatistics(frame)).filter(
        ({ type, kind }) => type === "inbound-rtp" && kind === "audio",
    );
    const fields = ["packetsReceived", "totalSamplesReceived", "concealedSamples", "totalAudioEnergy"];
    return JSON.stringify(streams, fields);
}

async function waitForSpeaker(frame, hz, colour) {
    const isHeard = async () => (await heardPitches(frame)).some((heard) => Math.abs(heard - hz) < 12);
    await until(`${hz} Hz arrive`, isHeard).catch(async (error) => {
        throw new Error(`${error.message}: ${await describeSound(frame)}`);
    });
    await switchSound(frame, "suspend");
    await until(`${colour} arrives`, async () => (await pictures(frame)).includes(`${colour} white`));
}

/** Joins a call with one user in each browser, and returns their frames. */
async function joinMuted(server, browsers) {
    const { people, room } = await team(server, browsers.length);
    const [joins, frames] = [[], []];
    for (const [index, browser] of browsers.entries()) {
        const media = withMedia({ ...MEDIA[index], frameMs: 500 });
        const page = await browser.visit(server, { ...media, width: 900, height: 700, reducedMotion: "reduce" });
        await adaptToSharedMachine(page);
        joins.push(await prepareElementCall(page, server, people[index], room));
    }
    for (const join of joins) {
        const frame = await join();
        await toggleDevices(frame);
        const isConnected = () => globalThis.peerConnections.at(-1)?.connectionState === "connected";
        await until(`user ${frames.length} is connected`, () => frame.evaluate(isConnected));
        await switchSound(frame, "suspend");
        frames.push(frame);
    }
    return frames;
}

/** Eight browsers that send at the same time overload two cores, so each user speaks alone to all others. */
async function takeTurns(frames) {
    for (const [index, speaker] of frames.entries()) {
        const { hz, colour } = MEDIA[index];
        await toggleDevices(speaker);
        await switchSound(speaker, "resume");
        const listeners = frames.filter((frame) => frame !== speaker);
        await Promise.all(listeners.map((frame) => waitForSpeaker(frame, hz, colour)));
        await toggleDevices(speaker);
        await switchSound(speaker, "suspend");
    }
}

/** Everybody sees everybody, and hears everybody else. */
async function checkMedia(frames, media) {
    for (const [index, frame] of frames.entries()) {
        const others = media.filter((_, at) => at !== index).map(({ hz }) => hz);
        await until(`user ${index} hears the others`, () => hears(frame, ...others));
        const colours = media.map(({ colour }) => `${colour} white`);
        await until(`user ${index} sees all`, async () => {
            const seen = await pictures(frame);
            // The own picture is mirrored.
            return colours.filter((one) => seen.includes(one)).length >= new Set(colours).size - 1;
        });
    }
}

export const tests = withElementCall({
    "two users of Element Call see and hear each other, end-to-end encrypted": withCalls(
        async ({ server, browser }) => {
            const { people, room } = await team(server, 2);
            const frames = [];
            for (const [index, person] of people.entries())
                frames.push(await enter(browser, server, person, room, MEDIA[index]));
            await checkMedia(frames, MEDIA.slice(0, 2));
        },
    ),

    "a user of this client and one of Element Call see and hear each other": withCalls(async ({ server, browser }) => {
        const { people, room } = await team(server, 2);
        const page = await browser.visit(server, withMedia(MEDIA[0], { checked: true }));
        await signIn(page, people[0]);
        await page.goto(`${server.url}/chats/${encodeURIComponent(room)}`);
        const frame = await enter(browser, server, people[1], room, MEDIA[1]);
        await page.click('.main > header button:has-text("Join")');
        await page.click('.call-control:has-text("Camera")');
        await checkMixedMedia(page, frame, people[1]);
        await page.click('.call-control:has-text("Raise")');
        await frame.getByText("✋").first().waitFor();
        await frame.getByRole("button", { name: "Reactions" }).click();
        await frame.getByRole("button", { name: "Raise hand" }).click();
        await page.waitForSelector(`.call-tile[data-user="${people[1].id}"] .call-hand`);
        await page.click('.call-control:has-text("Leave")');
        await until("one tile is left", async () => (await frame.locator("video").count()) === 1);
    }),

    "with sticky events, two users of Element Call talk, and one whose page crashes disappears": withCalls(
        async (world) => {
            const { people, room } = await team(world.server, 2);
            const first = await prepareSticky(world, people[0], room, MEDIA[0]);
            const second = await prepareSticky(world, people[1], room, MEDIA[1]);
            const frames = [await first(), await second()];
            await checkMedia(frames, MEDIA.slice(0, 2));
            await until("the second picture", async () => (await pictures(frames[0])).includes("green white"));
            await until("the first picture", async () => (await pictures(frames[1])).includes("red white"));
            assert.deepEqual(await stateMembers(world.server, people[0], room), []);
            const name = frames[0].getByText("User 1").first();
            await name.waitFor({ state: "attached" });
            await frames[1].page().context().setOffline(true);
            await frames[1].page().close();
            await name.waitFor({ state: "detached" });
        },
    ),

    "with sticky events, Element Call rings this client, and both talk": withCalls(async (world) => {
        const { server, browser } = world;
        const { people, room } = await team(server, 2);
        const page = await browser.visit(server, withMedia(MEDIA[0], { checked: true }));
        await signIn(page, people[0]);
        await page.click('.rrow:has-text("Team")');
        const frame = await (await prepareSticky(world, people[1], room, MEDIA[1], "start_call_dm"))();
        await page.click('.call-card.rings button:has-text("Answer with video")');
        await checkMixedMedia(page, frame, people[1]);
        assert.deepEqual(await stateMembers(server, people[0], room), [people[0].id]);
        await frame.getByTestId("incall_leave").dispatchEvent("click");
        await page.waitForSelector(`.call-tile[data-user="${people[1].id}"]`, { state: "detached" });
        await page.click('.call-control:has-text("Leave")');
        await page.waitForSelector('button[aria-label="Video call"]');
        await page.waitForSelector(".call-faces .av", { state: "detached" });
    }),

    "with sticky events, this client finds a call that began many messages ago": withCalls(async (world) => {
        const { server, browser } = world;
        const { people, room } = await team(server, 2);
        const page = await browser.visit(server, withMedia(MEDIA[0], { checked: true }));
        await signIn(page, people[0]);
        const join = await prepareSticky(world, people[1], room, MEDIA[1]);
        await page.goto(`${server.url}/_matrix/client/versions`);
        const frame = await join();
        const [api, path] = [await server.as(people[0]), `/rooms/${encodeURIComponent(room)}`];
        await until("the membership", async () =>
            (await api("GET", `${path}/messages?dir=b`)).chunk.some((event) => event.msc4354_sticky),
        );
        for (let index = 0; index < 30; index++)
            await api("PUT", `${path}/send/m.room.message/${index}`, { msgtype: "m.text", body: "later" });
        await page.goto(`${server.url}/chats/${encodeURIComponent(room)}`);
        await page.click('.main > header button:has-text("Join")');
        await page.click('.call-control:has-text("Camera")');
        await checkMixedMedia(page, frame, people[1]);
    }),

    "eight users of Element Call see and hear each other": withCalls(async ({ server }) => {
        // Each user has a browser, because one Chromium opens only a limited number of audio streams.
        const browsers = await Promise.all(MEDIA.map(() => Browser.start({ shell: true })));
        try {
            await takeTurns(await joinMuted(server, browsers));
            assert.deepEqual(
                browsers.flatMap(({ faults }) => faults),
                [],
            );
        } finally {
            await Promise.all(browsers.map((browser) => browser.stop()));
        }
    }),
});
