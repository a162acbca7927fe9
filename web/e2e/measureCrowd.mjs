// `node e2e/measureCrowd.mjs [--members N] [BUILD...]`: how the page responds in a large encrypted room, while somebody
// types without a pause. Each BUILD, of at most four, is a folder with a client, and gets a new author in the room.
import assert from "node:assert/strict";
import { loadavg } from "node:os";
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import { CHEAP_PASSWORDS, everybody, gather } from "./crowd.mjs";
import { Browser, Server, signIn } from "./harness.mjs";
import { computer, ENCRYPTION, once, openRoom } from "./shifts.mjs";

const KEY_INTERVAL_MS = 250;
const QUIET_MS = 5_000;
const TYPING_MS = 20_000;
const CROWD_MS = 30_000;
const SEND_LIMIT_MS = 900_000;
/** One in N members does this. */
const ONE_IN = { reacts: 10, changesPresence: 10, addsDevice: 50, isChecked: 100 };

const { values, positionals: builds } = parseArgs({
    options: { members: { type: "string", default: "3000" } },
    allowPositionals: true,
});

/** Runs in the page: notes long tasks, and the time from each key until the next frame. */
function observe() {
    globalThis.observed = { tasks: [], keys: [] };
    const { tasks, keys } = globalThis.observed;

    const observer = new PerformanceObserver((list) => tasks.push(...list.getEntries().map((task) => task.duration)));
    observer.observe({ type: "longtask" });

    addEventListener("keydown", ({ timeStamp }) =>
        requestAnimationFrame(() => keys.push(performance.now() - timeStamp)),
    );
}

/** Prints a row of the table. Keys are pressed on time, whether or not the page has taken the earlier ones. */
async function measure(browser, page, name, act) {
    const take = () => page.evaluate(() => Object.values(globalThis.observed).map((list) => list.splice(0)));
    await take();
    const worked = await browser.worked();
    const startedAt = performance.now();

    const presses = [];
    const typing = setInterval(() => presses.push(page.keyboard.press("a")), KEY_INTERVAL_MS);
    const result = await act().finally(() => clearInterval(typing));
    const tookMs = performance.now() - startedAt;
    await Promise.all(presses);

    const [tasks, keys] = await take();
    keys.sort((one, other) => one - other);
    const key = (share) => keys[Math.floor(share * keys.length)] ?? 0;
    const figures = [tookMs, worked(), Math.max(0, ...tasks), key(0.5), key(0.95)].map(Math.round);
    console.log(`| ${name} | ${figures.join(" | ")} | ${loadavg()[0].toFixed(1)} |`);

    return result;
}

async function send(page) {
    const isSent = (response) => response.url().includes("/send/m.room.") && response.ok();
    const sent = page.waitForResponse(isSent, { timeout: SEND_LIMIT_MS });
    await page.keyboard.type("Hello\n");

    return (await (await sent).json()).event_id;
}

function respond(crowd, room, eventId) {
    const startedAt = performance.now();

    return everybody(crowd, async (member, number) => {
        await sleep(Math.max(0, startedAt + (CROWD_MS * number) / crowd.length - performance.now()));

        await member.read(room, eventId);
        if (number % ONE_IN.reacts === 0) await member.react(room, eventId);
        if (number % ONE_IN.addsDevice === 0) await member.addDevice();
        if (number % ONE_IN.changesPresence === 0)
            await member.ask("PUT", `/presence/${member.id}/status`, { presence: "online", status_msg: eventId });
    });
}

async function measureAuthor(world, author, room, crowd) {
    await once(world.server, author, (ask) => ask("POST", `/join/${room}`, {}));
    const page = await computer(world, { prepare: (context) => context.addInitScript(observe) });
    await signIn(page, author);
    await sleep(QUIET_MS);
    await openRoom(page, "Everybody");

    console.log("| in ms | duration | main thread | longest task | key, median | key, 95% | load |");
    const row = (name, act) => measure(world.browser, page, name, act);
    const sample = crowd.filter((_member, number) => number % ONE_IN.isChecked === 1);
    const countKeys = () => Promise.all(sample.map((member) => member.keysReceived()));
    const expected = (await countKeys()).map((count) => count + 1);

    await row("typing it", () => sleep(TYPING_MS));
    await row("first message", () => send(page));
    const eventId = await row("second message", () => send(page));
    assert.deepEqual(await countKeys(), expected, "each member gets one key for both messages");

    await row("nothing happens", () => sleep(QUIET_MS));
    await row("the crowd responds", async () => {
        await respond(crowd, room, eventId);
        await page.waitForSelector(
            `.mark[title*="${crowd.length.toLocaleString("en")}"], .mark[title*="${crowd.length}"]`,
        );
    });

    const members = Number(await page.getAttribute(".main", "data-members"));
    await crowd.pop().ask("POST", `/rooms/${room}/leave`, {});
    await page.waitForSelector(`.main[data-members="${members - 1}"]`);
    await sleep(QUIET_MS);
    await row("message with a new key", () => send(page));

    await page.context().close();
}

const world = {
    browser: await Browser.start({ shell: true, serviceWorker: false }),
    server: await Server.start(CHEAP_PASSWORDS),
};
try {
    const { server } = world;
    const options = { name: "Everybody", preset: "public_chat", initial_state: [ENCRYPTION] };
    const { room_id: room } = await once(server, await server.person("owner"), (ask) =>
        ask("POST", "/createRoom", options),
    );
    const crowd = await gather(server, room, Number(values.members));

    for (const [number, build] of (builds.length > 0 ? builds : ["dist"]).entries()) {
        console.log(`\n${build}`);
        await server.serveBuild(build);
        await measureAuthor(world, await server.person(`author${number}`), room, crowd);
    }
} finally {
    await world.browser.stop();
    await world.server.stop();
}
