// `node e2e/measureCatchUp.mjs [--runs 3] [BUILD…]`: measures the return after 2,000 messages in 50 encrypted rooms, with 50
// other rooms that have no news, and the opening of five. BUILD is a folder like `dist`.
// Several are measured in turns, each run with its own reader.
import { rmSync } from "node:fs";
import { loadavg } from "node:os";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { parseArgs } from "node:util";
import { Browser, Server, signIn, until } from "./harness.mjs";
import { startLine } from "./line.mjs";
import { bundle } from "./simulation/bundle.mjs";
import { Computer } from "./simulation/hospital.mjs";

const BUSY_ROOMS = 50;
const QUIET_ROOMS = 50;
const MESSAGES_PER_ROOM = 40;
const IDLE_MS = 5_000;
const WATCH_MS = 25_000;
const OPENED_ROOMS = 5;
const READING_MS = 1_500;
const ENCRYPTION = { type: "m.room.encryption", content: { algorithm: "m.megolm.v1.aes-sha2" } };

const web = fileURLToPath(new URL("../", import.meta.url));
const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: { runs: { type: "string", default: "3" } },
});
const builds = positionals.length > 0 ? positionals : [`${web}dist`];

/** Runs in the page. The first message of each busy room is a mention, so their number shows when all are counted. */
function watch({ rooms, messages }) {
    const times = { longestTask: 0 };
    const note = (name, holds) => {
        if (holds) times[name] ??= Math.round(performance.now());
    };
    const look = () => {
        const counts = [...document.querySelectorAll(".rrow .badge.quiet")].map((badge) => badge.textContent);
        const mentions = document.querySelector(".chips .chip:nth-child(3) b")?.textContent;

        note("list", document.querySelector(".rrow"));
        note("news", document.querySelector(".rrow.un"));
        note("counts", mentions === String(rooms) && counts.every((count) => count === String(messages)));
    };

    globalThis.times = times;
    setInterval(look, 20);
    new PerformanceObserver((tasks) => {
        for (const { duration } of tasks.getEntries()) times.longestTask = Math.max(times.longestTask, duration);
    }).observe({ type: "longtask", buffered: true });
}

async function prepareRooms(server, ben, readers) {
    const asBen = await server.as(ben);
    const rooms = [];

    for (let number = 0; number < BUSY_ROOMS + QUIET_ROOMS; number++) {
        const settings = { name: `Ward ${number}`, preset: "public_chat", initial_state: [ENCRYPTION] };
        const { room_id: id } = await asBen("POST", "/createRoom", settings);
        for (const { ask } of readers) await ask("POST", `/join/${id}`, {});
        rooms.push(id);
    }

    return rooms;
}

async function leaveForTheNight(browser, reader) {
    reader.page = await browser.visit(reader.line);
    await signIn(reader.page, reader.person);

    // The search index reads every room once.
    const pages = () => reader.line.requests.filter(({ path }) => path.includes("/messages?"));
    await until("the rooms are indexed", () => pages().length >= BUSY_ROOMS + QUIET_ROOMS);
    await until("the client is idle", () => pages().at(-1).at < Date.now() - IDLE_MS);
    await reader.page.goto("about:blank");
}

async function writeAllNight(server, ben, rooms, readers) {
    const client = await bundle(web);
    const device = new Computer(server.api, client.url, new URL("catchUp/device.mjs", import.meta.url));
    const everybody = { user_ids: readers.map(({ person }) => person.id) };

    await device.do("signIn", ben);
    const write = async (roomId) => {
        for (let number = 0; number < MESSAGES_PER_ROOM; number++) {
            const content = { msgtype: "m.text", body: `Bed ${number} is fine`, "m.mentions": number ? {} : everybody };
            await device.do("send", { roomId, type: "m.room.message", content });
        }
    };
    await Promise.all(rooms.map(write));

    await device.destroy();
    rmSync(client.folder, { recursive: true });
}

async function comeBack(browser, { page, line }, quiet) {
    line.requests.length = 0;
    await page.addInitScript(watch, { rooms: BUSY_ROOMS, messages: MESSAGES_PER_ROOM });
    await page.goto(line.url);
    const worked = await browser.worked();
    await sleep(WATCH_MS);

    const times = await page.evaluate(() => globalThis.times);
    const pages = line.requests.map(({ path }) => decodeURIComponent(path)).filter((path) => path.includes("/rooms/"));
    const result = {
        "list ms": times.list,
        "first news ms": times.news,
        "true counts ms": times.counts ?? Infinity,
        "longest task ms": times.longestTask,
        "work ms": worked(),
        "requests for rooms": pages.length,
        "for quiet rooms": pages.filter((path) => quiet.some((id) => path.includes(id))).length,
    };
    Object.assign(result, await openRooms(browser, page, line));
    await page.context().close();

    return result;
}

async function openRooms(browser, page, line) {
    line.requests.length = 0;
    const worked = await browser.worked();

    for (let number = 0; number < OPENED_ROOMS; number++) {
        await page.locator(".rrow").nth(number).click();
        await page.waitForSelector('.msg:has-text("Bed 0 is fine")');
        await sleep(READING_MS);
    }

    const requests = line.requests.filter(({ path }) => path.includes("/rooms/"));
    return { "opening ms": worked(), "opening requests": requests.length };
}

const median = (numbers) => numbers.toSorted((one, other) => one - other)[Math.floor(numbers.length / 2)];
const server = await Server.start();
const browser = await Browser.start({ shell: true, serviceWorker: false });
const readers = [];
try {
    const ben = await server.person("ben");
    for (let run = 0; run < Number(values.runs); run++) {
        for (const build of builds) {
            const person = await server.person(`reader${readers.length}`);
            readers.push({
                build,
                person,
                ask: await server.as(person),
                line: await startLine(server.api, build, Infinity),
            });
        }
    }

    const rooms = await prepareRooms(server, ben, readers);
    await Promise.all(readers.map((reader) => leaveForTheNight(browser, reader)));
    await writeAllNight(server, ben, rooms.slice(0, BUSY_ROOMS), readers);
    for (const reader of readers) reader.result = await comeBack(browser, reader, rooms.slice(BUSY_ROOMS));

    const rows = builds.map((build) => {
        const results = readers.filter((reader) => reader.build === build).map(({ result }) => result);

        return [
            build,
            Object.fromEntries(Object.keys(results[0]).map((key) => [key, median(results.map((one) => one[key]))])),
        ];
    });
    console.table(Object.fromEntries(rows));
    console.log(`medians of ${values.runs}, load ${loadavg()[0].toFixed(1)}`);
} finally {
    for (const { line } of readers) line.stop();
    await browser.stop();
    await server.stop();
}
