// `npm run catch-up`: a reader comes and goes while colleagues write, with the real client code and a real cluster. After
// each return, an observer compares what the client shows with what was said and seen. `--seed` selects what happens,
// `--rounds` how often, and `--web FOLDER` another version of the client. `--single` uses one server instead of three,
// `--only WORD` checks only the promises with this word, and `--patience SECONDS` limits the wait for each check.
import { rmSync } from "node:fs";
import { resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { isDeepStrictEqual, parseArgs } from "node:util";
import { until } from "../harness.mjs";
import { bundle } from "../simulation/bundle.mjs";
import { generator } from "../simulation/plan.mjs";
import { MAIN } from "./observer.mjs";
import { singleServer, threeNodes } from "./site.mjs";
import { Ward } from "./ward.mjs";

const ABSENCES = ["close", "sleep", "crash", "stay", "new device", "node", "sleep", "close"];
const DEEDS_MAX = 45;
const SCREEN_MESSAGES = 6;
/** More than the first sync response after a return contains. */
const NIGHT_MESSAGES = 15;

const { values: options } = parseArgs({
    options: {
        seed: { type: "string", default: "1" },
        rounds: { type: "string", default: String(ABSENCES.length) },
        patience: { type: "string", default: "90" },
        only: { type: "string", default: "" },
        single: { type: "boolean", default: false },
        web: { type: "string", default: fileURLToPath(new URL("../../", import.meta.url)) },
    },
});

class Trial {
    faults = [];
    checks = 0;
    /** The room and thread on the reader's screen. */
    #shown = null;
    #devices = 0;

    constructor(ward) {
        this.ward = ward;
    }

    async signIn() {
        await this.device?.destroy();
        this.device = this.ward.newDevice();
        await this.device.do("disturb", { seed: Math.floor(this.ward.random() * 2 ** 31) });
        await this.device.do("signIn", this.ward.reader);
        // With the dehydrated one.
        await this.ward.introduce(++this.#devices + 1);
    }

    /**
     * Chance rarely produces this: a thread is among the last things that she has loaded, and gets a reply near the end of
     * her absence. A client that loads this reply before it syncs may conclude that nothing lies in between.
     */
    async nightWithReply() {
        const { ward, device } = this;
        const roots = new Map();
        for (const room of ward.rooms) {
            roots.set(room, await ward.writePlainly(room));
            await ward.writePlainly(room, roots.get(room));
            await this.#show(room, MAIN);
            await this.#checkScrolling(room, MAIN);
        }

        await this.#checkLists();
        await device.do("close", { abruptly: false });
        for (const room of ward.rooms) {
            for (let count = 0; count < NIGHT_MESSAGES; count++) await ward.writePlainly(room);
            await ward.writePlainly(room, roots.get(room));
            await ward.writePlainly(room);
        }

        await device.do("open");
        await this.#checkCounts();
        for (const room of ward.rooms) {
            await this.#show(room, MAIN);
            await this.#checkScrolling(room, MAIN);
        }
    }

    async round(absence) {
        const { ward, device } = this;
        const isClosed = ["close", "crash", "new device"].includes(absence);

        if (isClosed) await this.#checkLists().then(() => device.do("close", { abruptly: absence === "crash" }));
        if (isClosed) this.#shown = null;
        if (absence === "sleep") await device.do("fallAsleep");
        if (absence === "node") await ward.site.failNode();

        for (const room of ward.rooms) {
            await ward.work(room, Math.floor(ward.random() * DEEDS_MAX));
            if (ward.random() < 0.3) await ward.readElsewhere(room);
        }

        if (absence === "node") await ward.site.repairNode();
        if (absence === "sleep") await device.do("wakeUp");
        if (absence === "new device") await this.signIn();
        else if (isClosed) await device.do("open");

        // She does not wait for the counts, or for the keys.
        if (isClosed && ward.random() < 0.5) await this.#show(ward.pick(ward.rooms), MAIN);
        await ward.writer.do("releaseKeys");
        await this.#checkCounts();
        if (this.#shown) await this.#checkScrolling(this.#shown.room, this.#shown.scope);

        for (const room of ward.rooms) {
            for (const scope of [ward.pick(room.threads), MAIN]) if (scope) await this.#visit(room, scope);
            if (ward.random() < 0.15) await this.#markRead(room);
        }
        await this.#checkCounts();
        await this.#checkLists();
        await this.#checkReceipts();
    }

    async #show(room, scope) {
        this.#shown = { room, scope };

        return this.device.do("show", { roomId: room.roomId, root: scope === MAIN ? null : scope });
    }

    /** She opens a timeline, scrolls through it, and stops to read somewhere. */
    async #visit(room, scope) {
        const unread = room.unread.filter((message) => message.scope === scope);
        const opensAt = await this.#show(room, scope);
        const isAtCorrection = unread.length === 0 && room.messages.some((one) => one.id === opensAt && one.isEdited);
        if (!isAtCorrection) this.#expect("opens at the first unread message", opensAt, unread[0]?.id ?? null);

        await this.#checkScrolling(room, scope);
        await this.#readCorrections(room, scope);
        if (unread.length === 0 || this.ward.random() < 0.25) return;

        const all = room.shownIn(scope).map(({ id }) => id);
        const end = all.indexOf((this.ward.random() < 0.5 ? unread.at(-1) : this.ward.pick(unread)).id) + 1;
        const ids = all.slice(Math.max(0, end - SCREEN_MESSAGES), end);
        await this.device.do("see", { ids });
        room.see(ids.at(-1));
    }

    /** Her marks wait before a correction, so she looks at those first. */
    async #readCorrections(room, scope) {
        const offered = () => this.device.do("corrections");
        const complaint = async () => room.checkCorrections(scope, await offered());
        await this.#eventually("each correction is news", complaint, null);

        const ids = await offered();
        for (const message of room.existing.filter((one) => one.scope === scope && ids.includes(one.id))) {
            await this.device.do("see", { ids: [message.id] });
            room.seeCorrection(message);
        }
    }

    async #markRead(room) {
        await this.device.do("markRoomRead", { roomId: room.roomId });
        room.seeAll();
    }

    async #checkScrolling(room, scope) {
        const timeline = scope === MAIN ? "room" : "thread";
        const expected = room.shownIn(scope);
        const scroll = async () => (await this.device.do("scroll")).filter(({ type }) => type !== "deleted");

        const numberOf = ({ id }) => `message ${room.messages.findIndex((message) => message.id === id) + 1}`;
        const numbers = async () => (await scroll()).map(numberOf);
        await this.#eventually(
            `scrolling in a ${timeline} finds each message once, in order`,
            numbers,
            expected.map(numberOf),
        );

        const repliesTo = (id) => (scope === MAIN ? room.existing.filter((reply) => reply.scope === id).length : 0);
        const forms = async () =>
            (await scroll()).map(({ type, text, replies }) => `${text ?? type}, ${replies} replies`);
        const latest = expected.map(({ id, text }) => `${text}, ${repliesTo(id)} replies`);
        await this.#eventually("each message has its latest form", forms, latest);
    }

    async #checkCounts() {
        const { rooms } = this.ward;
        const mentionsIn = (room) => room.unread.filter((message) => message.mentions);
        const expected = rooms.map((room) => ({ unread: room.unread.length, mentions: mentionsIn(room).length }));
        const counts = async () => {
            const list = await this.device.do("rooms");

            return rooms.map(({ roomId }) => {
                const { unread, mentions, isLowerBound } = list.find(({ id }) => id === roomId) ?? {};

                return { unread: isLowerBound ? `${unread}+` : unread, mentions };
            });
        };
        await this.#eventually("the list has the true counts", counts, expected);

        const ids = rooms.flatMap(mentionsIn).map(({ id }) => id);
        const listed = async () => (await this.device.do("mentions")).sort();
        await this.#eventually("the list of mentions is complete", listed, ids.sort());
    }

    async #checkLists() {
        const complaints = new Set();
        for (const { roomId, root, ids } of await this.device.do("lists")) {
            const room = this.ward.rooms.find((one) => one.roomId === roomId);
            complaints.add(room.checkNeighbours(root ?? MAIN, ids));
        }

        for (const complaint of complaints) this.#expect("no gap is hidden at any moment", complaint, null);
    }

    /** The server must have all that she has read, so that the next device knows it, and nothing else. */
    async #checkReceipts() {
        if (this.ward.random() < 0.7) await this.device.do("hidePage");

        for (const room of this.ward.rooms) {
            const complaint = async () => {
                const { receipts, events } = await this.ward.stateOf(room);

                return room.checkReceipts(receipts, events);
            };
            await this.#eventually("the receipts cover what was seen, and nothing else", complaint, null);
        }
    }

    async #eventually(promise, read, expected) {
        if (!promise.includes(options.only)) return;

        let found;
        const isRight = async () => {
            found = await read().catch((error) => error.message);

            return isDeepStrictEqual(found, expected);
        };

        await until(promise, isRight, 1000 * Number(options.patience)).catch(() => {});
        this.#expect(promise, found, expected);
    }

    #expect(promise, found, expected) {
        if (!promise.includes(options.only)) return;

        this.checks += 1;
        if (isDeepStrictEqual(found, expected)) return;

        const areLists = Array.isArray(found) && Array.isArray(expected) && typeof expected[0] === "string";
        const lacking = (list, other) => list.filter((one) => !other.includes(one));
        const detail = areLists
            ? { missing: lacking(expected, found), extra: lacking(found, expected) }
            : { found, expected };

        this.faults.push(promise);
        console.log(`broken: ${promise}: ${JSON.stringify(detail)}`);
    }
}

const client = await bundle(resolve(options.web));
const site = await (options.single ? singleServer() : threeNodes());
let hasPassed = false;
try {
    const ward = new Ward(site, client.url, generator(Number(options.seed)));
    const trial = new Trial(ward);
    await ward.open();
    await trial.signIn();
    await trial.nightWithReply();

    for (let round = 0; round < Number(options.rounds) && trial.faults.length < 10; round++) {
        const absence =
            round < ABSENCES.length ? ABSENCES[(round + Number(options.seed)) % ABSENCES.length] : ward.pick(ABSENCES);
        await trial.round(absence);
        const messages = ward.rooms.reduce((sum, room) => sum + room.messages.length, 0);
        console.log(`round ${round + 1} (${absence}): ${messages} messages, ${trial.checks} checks`);
    }
    hasPassed = trial.faults.length === 0;
} catch (error) {
    console.error(error);
} finally {
    await site.stop();
    rmSync(client.folder, { recursive: true });
}
console.log(`catch-up: ${Number(hasPassed)} passed, ${Number(!hasPassed)} failed`);
process.exit(hasPassed ? 0 : 1);
