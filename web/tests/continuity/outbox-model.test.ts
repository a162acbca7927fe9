/**
 * Takes a message back, and corrects it, at every point of an attempt to send it.
 *
 * Every call of the store and the transport stops twice: before it takes effect, and before it returns. The driver lets
 * one stop pass at a time. A run is defined by the step at which the person presses, the step at which the page is closed
 * and opened again, what the network does, and whether the oldest or the newest stop passes first. All combinations run.
 */
import "fake-indexeddb/auto";
import { IDBFactory } from "fake-indexeddb";
import { expect, test } from "vitest";
import type { OutboxCipher } from "../../src/continuity/outbox/cipher.ts";
import { type Content, RejectedError, type Transport } from "../../src/continuity/outbox/item.ts";
import { Outbox } from "../../src/continuity/outbox/outbox.ts";
import { OutboxRecords } from "../../src/continuity/outbox/records.ts";
import { Sender } from "../../src/continuity/outbox/sender.ts";
import type { Runtime } from "../../src/continuity/runtime.ts";
import type { ServerClock } from "../../src/continuity/serverClock.ts";
import { openSessionDatabase, type SessionDatabase } from "../../src/continuity/sessionDatabase.ts";

const [WRONG, RIGHT] = ["give 100 mg", "give 10 mg"];
const STEPS_MAX = 300;

/** What happens to the first request. A late one arrives when everything else is done. */
const FAULTS = ["none", "request lost", "response lost", "response lost, then refused", "request late"] as const;

interface Run {
    fault: (typeof FAULTS)[number];
    /** Without echoes, every sync has a gap. */
    hasEchoes: boolean;
    hasFile: boolean;
    isNewestFirst: boolean;
    pressAt: number;
    closeAt: number;
}

/** Leaves the content readable, so that the test can look for it. */
const noCipher = {
    seal: async (data: unknown) => ({ data }),
    open: async ({ data }: { data: unknown }) => data,
    sealJson: async (value: unknown) => ({ data: JSON.stringify(value) }),
    openJson: async ({ data }: { data: string }) => JSON.parse(data),
} as unknown as OutboxCipher;

class World {
    readonly log: { txnId: string; content: Content }[] = [];
    outbox!: Outbox;
    database!: SessionDatabase;
    #now = 0;
    #ids = 0;
    #requests = 0;
    #running = 0;
    #page = { stops: [] as (() => void)[], timers: new Set<{ at: number; work: () => void }>() };
    #late: (() => void) | null = null;

    constructor(private readonly run: Run) {}

    /** What a closed page was waiting for never happens. */
    async openPage(): Promise<void> {
        this.database ??= await openSessionDatabase(new IDBFactory(), "@anna:x", "DEVICE");
        const page: typeof this.page = { stops: [], timers: new Set() };
        this.#page = page;

        const runtime = {
            now: () => this.#now,
            elapsed: () => this.#now,
            random: () => 0,
            setTimeout: (work: () => void, ms: number) => {
                const timer = { at: this.#now + ms, work };
                page.timers.add(timer);
                return timer;
            },
            clearTimeout: (timer: never) => void page.timers.delete(timer),
        } as unknown as Runtime;
        const records = this.#withStops(new OutboxRecords(this.database, noCipher));
        const clock = runtime as unknown as ServerClock;
        this.outbox = new Outbox({ records, clock, channel: null, id: () => `t${this.#ids++}` });
        new Sender(runtime, this.outbox, this.#withStops(this.#transport())).start(null, "");
    }

    get page() {
        return this.#page;
    }

    /** Lets one thing happen. Returns false if nothing is left. */
    async step(): Promise<boolean> {
        do await new Promise(setImmediate);
        while (this.#running > 0);

        const { stops, timers } = this.#page;
        const [timer] = [...timers].sort((one, other) => one.at - other.at);
        if (stops.length > 0) (this.run.isNewestFirst ? stops.pop() : stops.shift())!();
        else if (this.#late && !(timer && timer.at - this.#now < 60_000)) this.#late();
        else if (timer) {
            timers.delete(timer);
            this.#now = Math.max(this.#now, timer.at);
            timer.work();
        } else return false;

        do await new Promise(setImmediate);
        while (this.#running > 0);
        return true;
    }

    /** The texts that colleagues can read. */
    readable(): unknown[] {
        const deleted = this.log.map(({ content }) => content.redacts);
        return this.log.flatMap(({ content }, at) => (deleted.includes(`$${at}`) ? [] : (content.body ?? [])));
    }

    #withStops<T extends object>(target: T): T {
        const { stops } = this.#page;
        const stop = () => new Promise<void>((resolve) => stops.push(resolve));

        const call = async (method: (...given: unknown[]) => unknown, given: unknown[]) => {
            await stop();
            this.#running += 1;
            try {
                return await method.apply(target, given);
            } finally {
                this.#running -= 1;
                await stop();
            }
        };
        return new Proxy(target, {
            get:
                (_target, name) =>
                (...given: unknown[]) =>
                    call(Reflect.get(target, name) as never, given),
        });
    }

    #store(txnId: string, content: Content): string {
        const known = this.log.findIndex((one) => one.txnId === txnId);
        if (known >= 0) return `$${known}`;

        const eventId = `$${this.log.push({ txnId, content }) - 1}`;
        if (this.run.hasEchoes) this.#page.stops.push(() => this.outbox.confirmEcho(eventId, txnId));
        return eventId;
    }

    #transport(): Transport {
        const { fault } = this.run;
        return {
            send: async ({ txnId, content }) => {
                const attempt = content.body === WRONG ? ++this.#requests : 0;
                if (attempt === 2 && fault === "response lost, then refused") throw new RejectedError("forbidden", "");
                if (attempt !== 1 || fault === "none") return this.#store(txnId, content);

                if (fault.startsWith("response lost")) this.#store(txnId, content);
                if (fault === "request late")
                    this.#late = () => {
                        this.#late = null;
                        this.#store(txnId, content);
                    };
                throw new TypeError("the connection broke");
            },
            upload: async ({ content }) => ({ ...content, url: "mxc://x/file" }),
            recall: async ({ txnId }) => {
                const at = this.log.findIndex((one) => one.txnId === txnId);
                return at < 0 ? null : `$${at}`;
            },
        };
    }
}

/** Returns whether the run was long enough for the press and the closing. */
async function check(run: Run): Promise<{ hasPressed: boolean; hasClosed: boolean }> {
    const world = new World(run);
    const message = (body: string) => ({ roomId: "!ward", type: "m.room.message", content: { body } });
    const attachments = run.hasFile ? [{ part: "file", name: "dose.txt", blob: new Blob(["…"]) }] : [];
    const seen = { txnId: "", answer: "none", isCorrected: false, hasPressed: false, hasClosed: false };

    const edit = async (): Promise<void> => {
        const { outbox } = world;
        seen.hasPressed = true;
        const isTakenBack = await outbox.discard(seen.txnId);
        seen.answer = isTakenBack ? "taken back" : world.readable().includes(WRONG) ? "too late" : "refused too early";
        if (!isTakenBack) return;

        await outbox.add(message(RIGHT));
        seen.isCorrected = true;
    };

    await world.openPage();
    void world.outbox.add({ ...message(WRONG), attachments }).then(({ txnId }) => (seen.txnId = txnId));
    while (!seen.txnId) await world.step();

    for (let step = 0; ; step++) {
        if (step === run.closeAt) {
            seen.hasClosed = true;
            await world.openPage();
        }
        // She can only press on a message that she sees.
        const isShown = world.outbox.getSnapshot().items.some(({ txnId }) => txnId === seen.txnId);
        if (step === run.pressAt && isShown) void edit();
        if (!(await world.step())) break;
        if (step > STEPS_MAX) throw new Error(`no end: ${JSON.stringify(run)}`);
    }

    const [readable, where] = [world.readable(), JSON.stringify(run)];
    expect(seen.answer, where).not.toBe("refused too early");
    expect(new Set(readable).size, where).toBe(readable.length);
    if (seen.isCorrected) expect(readable, where).toEqual([RIGHT]);
    if (seen.answer === "taken back") expect(readable, where).not.toContain(WRONG);
    if (seen.answer === "too late" || !seen.hasPressed) expect(readable, where).toEqual([WRONG]);
    if (seen.hasPressed && !seen.hasClosed) expect(seen.answer, where).not.toBe("none");

    // Only what is refused keeps its text on the device.
    const stored = (await world.database.getAll("outbox")).filter(({ state }) => state !== "refused");
    expect(JSON.stringify(stored), where).not.toContain("give");

    return seen;
}

const BOTH = [false, true];
/** More than an attempt has, with its repetition. */
const PRESSES = 30;

test.each(FAULTS.flatMap((fault) => BOTH.map((hasEchoes) => ({ fault, hasEchoes }))))(
    "what is taken back is never left beside its correction (fault: $fault, echoes: $hasEchoes)",
    async (network) => {
        let presses = 0;
        for (const hasFile of BOTH)
            for (const isNewestFirst of BOTH)
                for (let pressAt = 0; pressAt < PRESSES; pressAt++) {
                    const run = { ...network, hasFile, isNewestFirst, pressAt, closeAt: Infinity };
                    if (!(await check(run)).hasPressed) break;
                    presses += 1;

                    // A file only adds steps before those of a text.
                    let closeAt = 0;
                    while (!hasFile && (await check({ ...run, closeAt })).hasClosed) closeAt++;
                }

        expect(presses).toBeGreaterThan(PRESSES / 2);
    },
);
