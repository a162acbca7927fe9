import * as fc from "fast-check";
import { expect, test } from "vitest";
import { Stretches, type Stretch } from "../src/model/history/stretches.ts";

/** Token tN is before event N. */
const EVENTS = Array.from({ length: 400 }, (_none, number) => ({ id: `$${number}`, number }));
type Event = (typeof EVENTS)[number];

const token = (at: number): string => `t${at}`;
const placeOf = (text: string): number => Number(text.slice(1));
const before = (at: number): string | null => (at === 0 ? null : token(at));
const numbers = ({ events }: Stretch<Event>): number[] => events.map(({ number }) => number);
const range = (from: number, to: number): number[] => EVENTS.slice(from, to).map(({ number }) => number);

function synced(from: number, to: number): Stretches<Event> {
    const stretches = new Stretches<Event>(before(from));
    stretches.addLive({ events: EVENTS.slice(from, to), before: before(from), gapFrom: null });

    return stretches;
}

const step = fc.record({
    kind: fc.constantFrom("write", "sync", "older", "newer", "jump", "deliver", "deliver", "show", "trim"),
    size: fc.integer({ min: 1, max: 25 }),
    choice: fc.nat(),
});

test("in whatever order responses arrive, a stretch has exactly the events between its tokens", async () => {
    await fc.assert(
        fc.property(fc.array(step, { maxLength: 120, size: "max" }), (steps) => {
            const stretches = synced(20, 25);
            const responses: (() => void)[] = [];
            let [syncedTo, written] = [25, 25];

            for (const { kind, size, choice } of steps) {
                const some = stretches.all[choice % stretches.all.length]!;
                const { before: older, after: newer } = some;

                if (kind === "write") written = Math.min(written + size, EVENTS.length);
                if (kind === "sync") {
                    const from = Math.max(syncedTo, written - size);
                    const gapFrom = from > syncedTo ? token(syncedTo) : null;
                    stretches.addLive({ events: EVENTS.slice(from, written), before: token(from), gapFrom });
                    syncedTo = written;
                }
                if (kind === "older" && older) {
                    const from = Math.max(0, placeOf(older) - size);
                    responses.push(() => stretches.addOlder(older, EVENTS.slice(from, placeOf(older)), before(from)));
                }
                if (kind === "newer" && newer) {
                    const to = Math.min(written, placeOf(newer) + size);
                    responses.push(() => stretches.addNewer(newer, EVENTS.slice(placeOf(newer), to), token(to)));
                }
                if (kind === "jump") {
                    const [from, to] = [choice % written, Math.min(written, (choice % written) + size)];
                    responses.push(() => stretches.addDetached(EVENTS.slice(from, to), before(from), token(to)));
                }
                // Some responses arrive twice.
                if (kind === "deliver")
                    responses.splice(choice % (responses.length || 1), size % 4 === 0 ? 0 : 1)[0]?.();
                if (kind === "show") stretches.show(some);
                if (kind === "trim") stretches.trim(choice % 2 ? "older" : "newer", { max: size + 5, kept: size });

                for (const stretch of stretches.all) {
                    const from = stretch.before === null ? 0 : placeOf(stretch.before);
                    const end = from + stretch.events.length;

                    expect(numbers(stretch).join()).toBe(range(from, end).join());
                    expect(end).toBeGreaterThanOrEqual(stretch.after === null ? syncedTo : placeOf(stretch.after));
                }
                expect(stretches.all.includes(stretches.shown)).toBe(true);
            }
        }),
        { seed: 1, numRuns: 400 },
    );
});

test("what is on the screen stays there when a gap opens, and joins the live events when it is filled", () => {
    const stretches = synced(10, 20);
    stretches.show(stretches.live);

    expect(stretches.addLive({ events: EVENTS.slice(50, 55), before: "t50", gapFrom: "t20" })).toBe(true);
    expect(stretches.shown).toMatchObject({ before: "t10", after: "t20" });

    stretches.addOlder("t50", EVENTS.slice(30, 50), "t30");
    expect(numbers(stretches.shown)).toEqual(range(10, 20));

    stretches.addOlder("t30", EVENTS.slice(15, 30), "t15");
    expect(stretches.shown).toBe(stretches.live);
    expect(numbers(stretches.shown)).toEqual(range(10, 55));
});

test("an event that was loaded ahead of a limited sync does not hide the gap before it", () => {
    const stretches = synced(10, 20);
    stretches.addDetached(EVENTS.slice(52, 53), "t52", "t53");

    expect(stretches.addLive({ events: EVENTS.slice(50, 55), before: "t50", gapFrom: "t20" })).toBe(true);
    expect(stretches.all.map(numbers)).toEqual([range(10, 20), range(50, 55)]);
});

test("a page replaces what the server has removed since", () => {
    const stretches = synced(10, 20);
    stretches.addLive({ events: EVENTS.slice(30, 32), before: "t30", gapFrom: "t20" });
    const page = EVENTS.slice(12, 30).filter(({ number }) => number !== 15);

    stretches.addOlder("t30", page, "t12");

    expect(numbers(stretches.live)).toEqual([...range(10, 15), ...range(16, 32)]);
});
