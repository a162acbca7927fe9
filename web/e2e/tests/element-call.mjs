// Calls with Element Call, which is part of Element Web and Element X. `npm run e2e:calls` runs these tests.
import assert from "node:assert/strict";
import { openElementCall, withElementCall } from "../elementCall.mjs";
import { signIn, until } from "../harness.mjs";
import { hears, seenColours, withMedia } from "../media.mjs";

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
    return openElementCall(page, server, person, room);
}

/** Everybody sees everybody, and hears everybody else. */
async function checkMedia(frames, media) {
    for (const [index, frame] of frames.entries()) {
        const others = media.filter((_, at) => at !== index).map(({ hz }) => hz);
        await until(`user ${index} hears the others`, () => hears(frame, ...others), 60_000);
        const colours = media.map(({ colour }) => `${colour} white`);
        await until(
            `user ${index} sees all`,
            async () => {
                const seen = await pictures(frame);
                // The own picture is mirrored.
                return colours.filter((one) => seen.includes(one)).length >= new Set(colours).size - 1;
            },
            60_000,
        );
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
        const video = page.locator(`.call-tile[data-user="${people[1].id}"] video`);
        await until("the picture from Element Call", async () => (await seenColours(video)) === "green white");
        await until("the sound from Element Call", () => hears(page, MEDIA[1].hz));
        await until("the sound to Element Call", () => hears(frame, MEDIA[0].hz));
        await until("the picture to Element Call", async () => (await pictures(frame)).includes("red white"));
        await page.click('.call-control:has-text("Raise")');
        await frame.getByText("✋").first().waitFor();
        await frame.getByRole("button", { name: "Reactions" }).click();
        await frame.getByRole("button", { name: "Raise hand" }).click();
        await page.waitForSelector(`.call-tile[data-user="${people[1].id}"] .call-hand`);
        await page.click('.call-control:has-text("Leave")');
        await until("one tile is left", async () => (await frame.locator("video").count()) === 1);
    }),

    "eight users of Element Call see and hear each other": withCalls(async ({ server, browser }) => {
        const { people, room } = await team(server, MEDIA.length);
        const frames = [];
        for (const [index, person] of people.entries())
            frames.push(await enter(browser, server, person, room, MEDIA[index]));
        assert.equal(frames.length, 8);
        await checkMedia(frames, MEDIA);
    }),
});
