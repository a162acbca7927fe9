import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { parseCallList, RING_MS, unseenCalls } from "../src/model/callList.ts";
import { describeCallPush, type PushSettings } from "../src/model/push.ts";

const entry = (at: number, outcome: string) => ({ room_id: "!chat", caller: "@anna:x", at, outcome });

describe("the list of calls", () => {
    it("counts a call as missed when its time has run out", () => {
        const outcomeAt = (now: number) => parseCallList({ calls: [entry(0, "ringing")] }, now)[0]?.outcome;
        expect([RING_MS - 1, RING_MS].map(outcomeAt)).toEqual(["ringing", "missed"]);
    });

    it("has the missed calls after the last one that was seen, the latest first", () => {
        const entries = [entry(1, "missed"), entry(2, "missed"), entry(3, "declined"), entry(4, "missed")];
        const calls = parseCallList({ calls: entries }, 5);

        expect(unseenCalls(calls, { at: 1 }).map(({ at }) => at)).toEqual([4, 2]);
        expect(unseenCalls(calls, { at: "soon" })).toHaveLength(3);
    });

    it("skips what it does not understand", async () => {
        const keepsTheValidOne = (other: unknown): boolean =>
            parseCallList({ calls: [other, entry(1, "made"), entry(2, "forwarded")] }, 3).length === 1;
        await fc.assert(fc.property(fc.jsonValue(), keepsTheValidOne));
    });
});

describe("the push of a call", () => {
    const settings: PushSettings = {
        showsText: false,
        sounds: true,
        texts: { from: "", priority: "", newMessage: "", invitation: "", activated: "" },
        callTexts: { ringing: "Incoming", missed: "Missed", answered: "Answered", declined: "", made: "" },
    };

    it.each([
        ["ringing", 1_000, "Incoming", true],
        ["ringing", 3_600_000, "Missed", false],
        ["answered", 1_000, "Answered", false],
    ])("that is %s says after %i ms: %s", (outcome, now, body, rings) => {
        const push = { sender: "@anna:x", sender_display_name: "Anna", content: entry(0, outcome) };
        expect(describeCallPush(push, settings, now)).toEqual({ title: "Anna", body, rings });
    });
});
