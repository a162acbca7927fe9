// `node e2e/record-morning.mjs [--full FILE] [--crowd N]`: counts the requests of one person's client at each step of a
// morning, as the model for the load generator. `--full` also writes each request to a file, with its body shortened.
import { writeFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import { CHEAP_PASSWORDS, everybody, gather } from "./crowd.mjs";
import { Browser, Server, signIn } from "./harness.mjs";
import { arrive, computer, ENCRYPTION, once, openRoom, openWard, reads, thumbUp, ward, write } from "./shifts.mjs";

/** Longer than the ten seconds for which the SDK delays a key backup. */
const SETTLE_MS = 11_000;
const IDLE_MS = 60_000;
const DOWN_MS = 5_000;
const STRING_MAX = 48;
const ENTRIES_MAX = 6;

const { values: options } = parseArgs({
    options: { full: { type: "string" }, crowd: { type: "string", default: "250" } },
});

function patternOf(url) {
    return url.pathname
        .replace(/\/(!|%21)[^/]+/g, "/{room}")
        .replace(/\/(@|%40)[^/]+/g, "/{user}")
        .replace(/\/(\$|%24)[^/]+/g, "/{event}")
        .replace(/(\/(send|sendToDevice)\/[^/]+)\/.+/, "$1/{txn}")
        .replace(/(\/room_keys\/keys\/\{room\}|\/download|\/thumbnail)\/.+/, "$1/{id}")
        .replace(/(\/dehydrated_device|\/alerts)\/[^/]+\//, "$1/{id}/");
}

function shorten(_key, value) {
    if (typeof value === "string" && value.length > STRING_MAX) return `<${value.length} characters>`;

    const entries = value && typeof value === "object" ? Object.entries(value) : [];
    if (entries.length <= ENTRIES_MAX || Array.isArray(value)) return value;

    return Object.fromEntries([...entries.slice(0, ENTRIES_MAX), ["…", `${entries.length} in all`]]);
}

function bodyOf(request) {
    const body = request.postData();
    if (!body) return "";

    return `(${body.length} bytes) ${body.startsWith("{") ? JSON.stringify(JSON.parse(body), shorten) : ""}`;
}

class Recording {
    lines = [];
    #counts = new Map();
    #startedAt = 0;

    add(request) {
        const url = new URL(request.url());
        if (!/^\/(_matrix|_alphorn|\.well-known|oauth2)\//.test(url.pathname)) return;

        const route = `${request.method()} ${patternOf(url)}`;
        this.#counts.set(route, (this.#counts.get(route) ?? 0) + 1);

        const address = decodeURIComponent(url.pathname + url.search);
        this.lines.push(`+${Date.now() - this.#startedAt} ms ${request.method()} ${address} ${bodyOf(request)}`);
    }

    async step(name, act) {
        this.#startedAt = Date.now();
        this.#counts.clear();
        this.lines.push(`\n## ${name}`);

        const result = await act();
        await sleep(SETTLE_MS);

        console.log(`\n## ${name} (${Math.round((Date.now() - this.#startedAt) / 1000)} s)`);
        for (const [route, count] of this.#counts) console.log(`${count} ${route}`);

        return result;
    }
}

/** Anna and Beat have used the client before. They share a team, and a large room with the crowd. */
async function prepare(world) {
    const { server } = world;
    const { anna, beat } = await ward(server);

    const large = { name: "Everybody", preset: "public_chat", initial_state: [ENCRYPTION] };
    const { room_id: room } = await once(server, beat, (ask) => ask("POST", "/createRoom", large));
    await once(server, anna, (ask) => ask("POST", `/join/${room}`, {}));
    const crowd = await gather(server, room, Number(options.crowd));

    const root = await server.person("root", { admin: true });
    const admin = await server.admin(root);
    const second = await server.admin(await server.person("second", { admin: true }));
    const sender = await server.person("sender");
    await admin("PUT", `/../../v1/alerts/roles/${sender.id}`, { sender: "critical" });
    await second("POST", `/../../v1/alerts/roles/${sender.id}/confirm`, { sender: "critical" });

    const yesterday = await arrive(world, anna, { first: true });
    await yesterday.context().close();
    const colleague = await arrive(world, beat, { first: true });
    await write(colleague, "See you tomorrow");

    return { anna, beat, colleague, room, crowd, alerts: await server.admin(sender) };
}

async function recordTeam(recording, page, { colleague }) {
    await recording.step("opens the team's room", () => openWard(page));
    await recording.step("idles", () => sleep(IDLE_MS - SETTLE_MS));
    await recording.step("types and sends the first message", () => write(page, "Good morning"));
    await recording.step("types and sends a second message", () => write(page, "Teams is down"));

    await recording.step("receives a message with a new key, and reads it", async () => {
        await write(colleague, "So I hear");
        await reads(page, "So I hear");
    });

    await recording.step("reacts", () => thumbUp(page, "So I hear"));
}

async function recordAnnouncement(recording, page, { colleague, crowd, room }) {
    await recording.step("opens the large room", () => openRoom(page, "Everybody"));

    const eventId = await recording.step("receives an announcement with an image file", async () => {
        await openRoom(colleague, "Everybody");
        const file = { name: "plan.png", mimeType: "image/png", buffer: await colleague.screenshot() };
        await colleague.setInputFiles('.cmp input[type="file"]', file);
        await colleague.waitForSelector(".tile");

        const sent = await write(colleague, "The plan for today");
        await page.waitForSelector(".msg .picture img");
        return sent;
    });

    await recording.step("the crowd reads and reacts", () =>
        everybody(crowd, (member) => Promise.all([member.read(room, eventId), member.react(room, eventId)])),
    );
    await recording.step("somebody of the crowd signs in on a new device", () => crowd[0].addDevice());
}

async function recordMorning(world, recording) {
    const scene = await prepare(world);

    const page = await recording.step("signs in on a new device", async () => {
        const listen = (context) => context.on("request", (request) => recording.add(request));
        const opened = await computer(world, { prepare: listen });
        await signIn(opened, scene.anna);
        return opened;
    });

    await recordTeam(recording, page, scene);
    await recordAnnouncement(recording, page, scene);

    await scene.colleague.context().close();
    await recording.step("a colleague of the team signs in on a new device", () => arrive(world, scene.beat));

    await recording.step("receives and answers a critical alert", async () => {
        const steps = [{ audience: [{ kind: "person", id: scene.anna.id }], wait_seconds: 600 }];
        const plan = { title: "Smoke", severity: "critical", answers: ["I am safe"], steps, lifetime_seconds: 3_600 };
        await scene.alerts("POST", "/../../v1/alerts", { transaction_id: "morning", plan });

        await page.click("[data-digit]:enabled");
    });

    await recording.step("the server restarts", async () => {
        await world.server.kill();
        await sleep(DOWN_MS);
        await world.server.up();
    });
}

const world = {
    browser: await Browser.start({ shell: true, serviceWorker: false }),
    server: await Server.start(CHEAP_PASSWORDS),
};
const recording = new Recording();
try {
    await recordMorning(world, recording);
} finally {
    if (options.full) writeFileSync(options.full, recording.lines.join("\n"));
    await world.browser.stop();
    await world.server.stop();
}
