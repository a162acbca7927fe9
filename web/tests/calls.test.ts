import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import {
    CALL_DECLINE,
    CALL_MEMBER,
    CALL_NOTIFICATION,
    isRinging,
    parseCallMember,
    parseInvitation,
    STICKY_CALL_MEMBER,
    type CallEvent,
    type CallMember,
} from "../src/model/calls.ts";
import { formatDuration } from "../src/model/files.ts";

const ME = "@me:x";
const NADIA = "@nadia:x";

const join = (sender: string, at: number, deviceId = "A"): CallEvent => ({
    id: `$join${sender}${at}`,
    type: CALL_MEMBER,
    sender,
    at,
    content: { application: "m.call", call_id: "", device_id: deviceId },
});
const leave = (sender: string, at: number): CallEvent => ({ ...join(sender, at), id: `$left${at}`, content: {} });
const ring = (sender: string, at: number): CallEvent => ({
    id: `$ring${at}`,
    type: CALL_NOTIFICATION,
    sender,
    at,
    content: { notification_type: "ring", lifetime: 30_000, "m.call.intent": "audio" },
});
const decline = (sender: string, at: number, id: string): CallEvent => ({
    id: `$decline${at}`,
    type: CALL_DECLINE,
    sender,
    at,
    content: { "m.relates_to": { rel_type: "m.reference", event_id: id } },
});

/** What a device does that has received these events, in any order. */
function rings(events: readonly CallEvent[], now: number): boolean {
    const latest = new Map<string, CallEvent>();
    for (const event of events.filter(({ type }) => type === CALL_MEMBER)) {
        const before = latest.get(event.sender);
        if (!before || before.at < event.at) latest.set(event.sender, event);
    }
    const members = [...latest.values()].map(parseCallMember).filter((one): one is CallMember => one !== null);
    const invitation = events.map(parseInvitation).find((one) => one !== null);
    const declined = new Set(
        events
            .filter(({ type, sender }) => type === CALL_DECLINE && sender === ME)
            .map(({ content }) => (content["m.relates_to"] as { event_id: string }).event_id),
    );
    return (
        !!invitation && isRinging(invitation, { now, me: ME, members, ownChangeAt: latest.get(ME)?.at ?? 0, declined })
    );
}

describe("ringing", () => {
    const called = [join(NADIA, 1000), ring(NADIA, 1001)];
    const endings: [string, CallEvent[]][] = [
        ["the call is answered on any device", [join(ME, 2000)]],
        ["somebody answered and hung up", [join(ME, 2000), leave(ME, 3000)]],
        ["the call is declined", [decline(ME, 2000, "$ring1001")]],
        ["the caller gives up", [leave(NADIA, 2000)]],
    ];

    it("lasts until its time is over", () => {
        expect(rings(called, 5000)).toBe(true);
        expect(rings(called, 31_001)).toBe(false);
    });

    it.each(endings)("ends when %s, in whatever order the events arrive", async (_name, ending) => {
        const all = [...called, ...ending];
        await fc.assert(
            fc.property(fc.shuffledSubarray(all, { minLength: all.length }), (events) => !rings(events, 5000)),
        );
    });

    it("does not end because somebody else declines", () => {
        expect(rings([...called, decline("@elif:x", 2000, "$ring1001")], 5000)).toBe(true);
    });

    it("does not happen for the own call", () => {
        expect(rings([join(ME, 1000), ring(ME, 1001)], 2000)).toBe(false);
    });
});

describe("what others send", () => {
    it("never throws", async () => {
        await fc.assert(
            fc.property(
                fc.dictionary(fc.string(), fc.jsonValue()),
                fc.constantFrom(CALL_MEMBER, CALL_NOTIFICATION, CALL_DECLINE),
                (content, type) => {
                    const event = { id: "$x", type, sender: NADIA, at: 1, content };
                    parseCallMember(event);
                    parseInvitation(event);
                    return true;
                },
            ),
        );
    });

    it("cannot ring for hours", () => {
        const forever = { ...ring(NADIA, 0), content: { notification_type: "ring", lifetime: 1e15 } };
        expect(parseInvitation(forever)!.ringsUntil).toBeLessThanOrEqual(120_000);
    });
});

it("formats durations", () => {
    expect([0, 245_000, 3_845_000].map(formatDuration)).toEqual(["0:00", "4:05", "1:04:05"]);
});

describe("a sticky membership", () => {
    const content = {
        slot_id: "m.call#ROOM",
        application: { type: "m.call", "m.call.intent": "audio" },
        member: { user_id: ME, device_id: "A", id: "1" },
    };
    const event: CallEvent = { id: "$1", type: STICKY_CALL_MEMBER, sender: ME, at: 20, content, stickyMs: 500 };

    it("lasts as long as it is sticky", () => {
        expect(parseCallMember(event)).toEqual({ userId: ME, deviceId: "A", since: 20, until: 520, video: false });
    });

    it.each([
        { sender: NADIA },
        { stickyMs: undefined },
        { content: { slot_id: "m.call#ROOM" } },
        { content: { ...content, slot_id: "m.call#other" } },
        { content: { ...content, application: null } },
    ])("does not count with %j", (change) => {
        expect(parseCallMember({ ...event, ...change })).toBeNull();
    });
});
