// `npm run e2e:call-drill [-- FAULTS]`: an encrypted call on three nodes, of which one after the other fails. Nobody
// presses anything. Each microphone plays its own pitch, and each page measures for how long it misses each of the others.
// PEOPLE (6) and CAMERAS (2) set the size of the call. With MEASURED=2, only the first two people are measured, and the
// browsers of the others get the processor time that is left.
// The time limits need a core for each person. A smaller machine checks only that a smaller call recovers, prints its
// times, and reports that the limits are not measurable.
// With ALPHORN_ELEMENT_CALL (the folder that `npm run e2e:calls` downloads), the first person uses Element Call.
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { availableParallelism, loadavg } from "node:os";
import { setTimeout as sleep } from "node:timers/promises";
import { Cluster } from "./cluster.mjs";
import { prepareElementCall } from "./elementCall.mjs";
import { Browser, signIn, until } from "./harness.mjs";
import { LoadBalancer } from "./loadBalancer.mjs";
import { connectionStatistics, longestSilences, recordPitches, seenColours, withMedia } from "./media.mjs";

const CORES = availableParallelism();
const PEOPLE = Number(process.env.PEOPLE ?? 6);
const IS_MEASURABLE = CORES >= PEOPLE;
const SIZE = IS_MEASURABLE ? { people: PEOPLE, measured: PEOPLE, cameras: 2 } : { people: 3, measured: 2, cameras: 1 };
const PITCHES = [440, 700, 1000, 1230, 1560, 1870].slice(0, Number(process.env.PEOPLE ?? SIZE.people));
const MEASURED = Number(process.env.MEASURED ?? SIZE.measured);
const CAMERAS = Number(process.env.CAMERAS ?? SIZE.cameras);
const balancer = process.env.ALPHORN_ELEMENT_CALL ? await LoadBalancer.start() : null;
/** Element Call may need twice as long. */
const LIMIT_FACTOR = balancer ? 2 : 1;
const KILLED_TAB_MAX_MS = 18_000;
const COLOURS = ["red", "green", "blue"];
/** Long enough for all nodes and clients to notice a fault. */
const OBSERVED_MS = 6_000;

const FAULTS = {
    kill: { silenceMaxMs: 1_500, inject: (node) => node.kill() },
    freeze: { silenceMaxMs: 2_500, inject: (node) => node.freeze() },
    drain: { silenceMaxMs: 1_500, inject: (node) => node.leave() },
    // The log has no majority for longer than memberships of calls last without being renewed.
    log: {
        silenceMaxMs: 1_500,
        inject: async (_node, cluster) => {
            for (const node of cluster.nodes.slice(1)) node.freezeLog();
            await sleep(20_000);
        },
    },
};

async function createRoom(cluster, people) {
    const { room_id: room } = await cluster.node(0).api("POST", "/createRoom", people[0].token, {
        name: "Ward",
        preset: "public_chat",
        initial_state: [{ type: "m.room.encryption", state_key: "", content: { algorithm: "m.megolm.v1.aes-sha2" } }],
    });
    for (const { token } of people)
        await cluster.node(0).api("POST", `/rooms/${encodeURIComponent(room)}/join`, token, {});
    return room;
}

async function startElementCall(person, room) {
    const join = await prepareElementCall(person.page, { api: balancer.url }, person, room);
    person.page = await join();
    Object.defineProperty(person, "node", { get: () => balancer.callNode });
    await until("Element Call has joined", () => person.node);
}

async function joinCall(page, index) {
    const button = index === 0 ? 'button[aria-label="Call"]' : '.main > header button:has-text("Join")';
    // The card that announces the call can cover the button.
    await page.dispatchEvent(button, "click");
    await page.waitForSelector('.call[data-status="joined"]');
    if (index < CAMERAS) await page.click('.call-control:has-text("Camera")');
}

async function startCall(cluster, browser, background) {
    const people = [];
    for (const [index, hz] of PITCHES.entries())
        people.push({ ...(await cluster.person(`user${index}`)), hz, colour: COLOURS[index % 3], frameMs: 330 });
    const room = await createRoom(cluster, people);
    for (const [index, person] of people.entries()) {
        const options = { ...withMedia(person, { checked: true }), width: 800, height: 500 };
        person.page = await (index < MEASURED ? browser : background).visit(cluster.node(index % 3), options);
        person.usesElementCall = balancer !== null && index === 0;
        if (person.usesElementCall) continue;
        person.page.on("websocket", (socket) => {
            const { port } = new URL(socket.url());
            person.node = cluster.nodes.find((node) => [node.url, node.direct].some((url) => url.endsWith(`:${port}`)));
        });
        await signIn(person.page, person);
        await person.page.click('.rrow:has-text("Ward")');
    }
    for (const [index, person] of people.entries()) {
        await (person.usesElementCall ? startElementCall(person, room) : joinCall(person.page, index));
        const { page, hz } = person;
        const others = PITCHES.filter((other) => other !== hz);
        await recordPitches(page, others);
    }
    return people;
}

/** Waits until everybody hears and sees everybody else. */
async function checkMedia(people) {
    for (const { page, name, usesElementCall } of people) {
        for (const [index, other] of people.entries()) {
            if (other.page === page) continue;
            const isHeard = async () => (await longestSilences(page, Date.now() - 1_000))[other.hz] < 600;
            await until(`${name} hears ${other.name}`, isHeard);
            const video = page.locator(`.call-tile[data-user="${other.id}"] video`);
            const isSeen = async () => (await seenColours(video)) === `${other.colour} white`;
            if (index < CAMERAS && !usesElementCall) await until(`${name} sees ${other.name}`, isSeen);
        }
    }
}

/** Returns the longest silence of pairs with somebody from `affected`, and of all other pairs. */
async function measure(people, affected, since) {
    const longest = { moved: 0, others: 0 };
    const measured = people.slice(0, MEASURED);
    for (const listener of measured) {
        const silences = await longestSilences(listener.page, since);
        for (const speaker of measured.filter((one) => one !== listener)) {
            const group = affected.includes(listener) || affected.includes(speaker) ? "moved" : "others";
            longest[group] = Math.max(longest[group], silences[speaker.hz]);
        }
    }
    return longest;
}

/** Compares a time with its limit, and returns the result in words. A time that is too long fails the drill. */
function judge(timeMs, limitMs) {
    if (!IS_MEASURABLE) return `not judged (limit ${limitMs * LIMIT_FACTOR} ms)`;
    if (timeMs <= limitMs * LIMIT_FACTOR) return "ok";
    process.exitCode = 1;
    return "TOO LONG";
}

/** Injects a fault into the node of the first person, repairs it, and judges the silence. */
async function drill(cluster, people, name) {
    const { node } = people[0];
    const affected = people.filter((person) => person.node === node);
    const since = Date.now();
    await FAULTS[name].inject(node, cluster);
    await sleep(OBSERVED_MS);
    await checkMedia(people);
    // The node that returns must not disturb the call either.
    await cluster.recover();
    await sleep(OBSERVED_MS);
    await checkMedia(people);
    const { moved, others } = await measure(people, affected, since);
    const result = judge(Math.max(moved, others), FAULTS[name].silenceMaxMs);
    console.log(
        `${name}: ${affected.length} of ${people.length} people on the node, silence ${moved} ms,`,
        `between the others ${others} ms, load ${loadavg()[0].toFixed(1)} ... ${result}`,
    );
}

/** A membership that ends even for a moment would end a call between two people. */
async function checkNobodyLeft(cluster, { token }) {
    const get = (path) => cluster.node(0).api("GET", path, token);
    const [room] = (await get("/joined_rooms")).joined_rooms;
    const { chunk } = await get(`/rooms/${encodeURIComponent(room)}/messages?dir=b&limit=100`);
    const memberships = chunk.filter(({ type }) => type.endsWith(".call.member"));
    const history = JSON.stringify(memberships.map((one) => [one.origin_server_ts, one.sender, one.content]));
    assert.equal(memberships.length, PITCHES.length, history);
}

async function lowerPriority(browser) {
    const session = await browser.chromium.newBrowserCDPSession();
    for (const { id } of (await session.send("SystemInfo.getProcessInfo")).processInfo)
        spawnSync("chrt", ["--all-tasks", "--idle", "--pid", "0", String(id)]);
}

/** Kills the tab of the last person, who has to disappear from the call without saying goodbye. */
async function killTab(people) {
    const { page, id } = people.at(-1);
    const tile = people.at(-2).page.locator(`.call-tile[data-user="${id}"]`);
    await tile.waitFor();
    const session = await page.context().newCDPSession(page);
    const since = Date.now();
    session.send("Page.crash").catch(() => undefined);
    await tile.waitFor({ state: "detached" });
    const goneMs = Date.now() - since;
    console.log(`killed tab: gone after ${goneMs} ms ... ${judge(goneMs, KILLED_TAB_MAX_MS)}`);
}

/** Shows whether a missing stream was not sent, did not arrive, or was not decoded. */
async function printStreams(browser) {
    const columns = ["kind", "mid", "packetsSent", "packetsReceived", "packetsLost", "audioLevel", "framesDecoded"];
    for (const page of browser.chromium.contexts().flatMap((context) => context.pages())) {
        const streams = (await connectionStatistics(page)).filter(({ type }) => /^(in|out)bound-rtp/.test(type));
        console.table(streams, columns);
    }
}

const names = process.argv.length > 2 ? process.argv.slice(2) : Object.keys(FAULTS);
for (const name of names) assert.ok(name in FAULTS, `the faults are ${Object.keys(FAULTS).join(", ")}`);
const cluster = await Cluster.start({ publicUrl: balancer?.url });
for (const node of cluster.nodes) balancer?.add(node);
const browser = await Browser.start({ shell: true });
const background = await Browser.start({ shell: true });
try {
    const people = await startCall(cluster, browser, background);
    await lowerPriority(background);
    await checkMedia(people);
    for (const name of names) await drill(cluster, people, name);
    await checkNobodyLeft(cluster, people[0]);
    assert.deepEqual([...browser.faults, ...background.faults], []);
    await killTab(people);
    if (!IS_MEASURABLE)
        console.log(`NOT MEASURABLE the limits for ${PEOPLE} people need ${PEOPLE} cores, found ${CORES}`);
} catch (error) {
    await printStreams(browser).catch(() => undefined);
    throw error;
} finally {
    await browser.stop();
    await background.stop();
    await cluster.stop();
}
