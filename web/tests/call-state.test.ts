import { describe, expect, test } from "vitest";
import { CallLines, type Line } from "../src/client/calls/callLines.ts";
import {
    backgroundTone,
    initialState,
    phaseOf,
    toneOf,
    transition,
    type CallState,
    type CallStateEvent,
    type PeerPresence,
} from "../src/model/callState.ts";

/** A number lets that many seconds pass. */
type Step = CallStateEvent | number;

const announced: Step = { type: "announced" };
const connected: Step = { type: "connected" };
const interrupted: Step = { type: "interrupted" };
const delayed: Step = { type: "delayed" };
const busy: Step = { type: "busy" };
const declined: Step = { type: "declined" };
const failed: Step = { type: "failed" };
const hold: Step = { type: "hold", held: true };
const resume: Step = { type: "hold", held: false };
const peer = (presence: PeerPresence): Step => ({ type: "peer", presence });

const RINGING = [announced, connected, peer("absent")];
const TALKING = [...RINGING, peer("present")];

function stateAfter(steps: Step[], start = initialState("outgoing", 0)): CallState {
    return steps.reduce<CallState>(
        (state, step) =>
            typeof step === "number"
                ? transition(state, { type: "tick" }, state.now + 1_000 * step)
                : transition(state, step, state.now),
        start,
    );
}

describe("a direct call", () => {
    test.each<[string, Step[], string, string | null]>([
        ["is silent until the peer rings", [connected], "dialling", null],
        ["fails if the peer never rings", [connected, 45], "failed", "failed"],
        ["rings back for the whole time after a slow start", [30, ...RINGING, 44], "ringing", "ringback"],
        ["is not answered", [...RINGING, 45], "unanswered", "unanswered"],
        ["is declined", [...RINGING, declined], "declined", "declined"],
        ["waits for a busy peer", [busy, ...RINGING], "busy", "busyRingback"],
        ["is ignored by a busy peer", [...RINGING, busy, 45], "busy", "busy"],
        ["is declined by a busy peer", [...RINGING, busy, declined], "busy", "busy"],
        ["stops ringing back before the media arrives", [...RINGING, peer("unreachable"), 50], "joining", null],
        ["ignores late replies of other devices", [...TALKING, busy, declined, 50], "connected", "connected"],
        ["ends when the peer hangs up", [...TALKING, peer("absent")], "over", "ended"],
        ["hides a short gap of its own", [...TALKING, interrupted, 0.5], "connected", "connected"],
        ["hides a short gap of the peer", [...TALKING, peer("unreachable"), 1], "connected", "connected"],
        ["reconnects", [...TALKING, interrupted, 1, interrupted], "reconnecting", "reconnecting"],
        ["waits for the peer's media", [...TALKING, peer("unreachable"), 2], "waitingForPeer", "waitingForPeer"],
        ["waits after a time-out", [...TALKING, peer("timedOut"), 119], "waitingForPeer", "waitingForPeer"],
        [
            "waits until the media is back too",
            [...TALKING, peer("timedOut"), 60, peer("unreachable")],
            "waitingForPeer",
            "waitingForPeer",
        ],
        ["goes on after a minute", [...TALKING, peer("timedOut"), 60, peer("present"), 600], "connected", "connected"],
        ["stops waiting in the end", [...TALKING, peer("timedOut"), 60, peer("timedOut"), 60], "lost", "failed"],
        ["stops waiting if the peer hangs up", [...TALKING, peer("timedOut"), peer("absent")], "over", "ended"],
        [
            "does not count its own gap against the peer",
            [...TALKING, peer("timedOut"), 30, interrupted, 100, connected, 5],
            "waitingForPeer",
            "waitingForPeer",
        ],
        ["names a busy server", [announced, delayed], "delayed", "reconnecting"],
        ["fails without a connection", [announced, interrupted, failed], "failed", "failed"],
        ["is lost after a connection", [...TALKING, interrupted, delayed, failed], "lost", "failed"],
        ["is held by the peer", [...TALKING, peer("holding")], "heldByPeer", "held"],
        ["does not disturb while it is on hold", [...TALKING, hold, interrupted, 5], "holding", null],
        ["stays on hold until both resume", [...TALKING, hold, peer("holding"), resume], "heldByPeer", "held"],
        ["is cancelled instead of held while it rings", [...RINGING, hold], "left", "ended"],
        ["moves without a tone", [...TALKING, { type: "end", reason: "moved" }], "moved", null],
        ["ends only once", [...TALKING, peer("absent"), failed, peer("present"), 1], "over", "ended"],
    ])("%s", (_name, steps, outcome, tone) => {
        const state = stateAfter(steps);

        expect([state.end ?? phaseOf(state), toneOf(state)]).toEqual([outcome, tone]);
    });

    test("does not ring back for the one who answers", () => {
        expect(phaseOf(stateAfter([announced, connected, 50], initialState("answering", 0)))).toBe("joining");
    });
});

test("the call of a group depends on nobody", () => {
    const steps = [...TALKING, busy, declined, peer("absent"), 600];

    expect(phaseOf(stateAfter(steps, initialState("group", 0)))).toBe("connected");
});

test("a second call knocks, and a forgotten one reminds", () => {
    expect(backgroundTone({ ringing: true, active: false, held: true })).toBe("ring");
    expect(backgroundTone({ ringing: true, active: true, held: false })).toBe("callWaiting");
    expect(backgroundTone({ ringing: false, active: false, held: true })).toBe("holdReminder");
    expect(backgroundTone({ ringing: false, active: true, held: true })).toBeNull();
});

describe("the lines of a device", () => {
    function device() {
        const lines = new CallLines<Line>();

        const create = (roomId: string, onClosed: () => void): Line => {
            let state = stateAfter(TALKING);
            return {
                roomId,
                getSnapshot: () => ({ phase: phaseOf(state) }),
                setHeld(held) {
                    state = stateAfter([{ type: "hold", held }], state);
                },
                async leave(reason = "left") {
                    state = stateAfter([{ type: "end", reason }], state);
                    onClosed();
                },
            };
        };

        const open = (roomId: string, replaces?: Line) =>
            lines.open(roomId, (onClosed) => create(roomId, onClosed), replaces);
        const shown = () => lines.all().map((call) => `${call.roomId} ${call.getSnapshot().phase}`);
        return { lines, open, shown, first: open("first")!, second: open("second")! };
    }

    test("hold one call for another, and return to it", () => {
        const { open, shown } = device();
        expect(shown()).toEqual(["second connected", "first holding"]);

        expect(open("first")).toBeNull();
        expect(shown()).toEqual(["first connected", "second holding"]);
    });

    test("never resume a call by themselves", async () => {
        const { lines, second, shown } = device();

        await second.leave();
        expect(shown()).toEqual(["first holding"]);

        lines.swap();
        expect(shown()).toEqual(["first connected"]);
    });

    test("drop no call for a third one", () => {
        const { open, shown } = device();

        expect(() => open("third")).toThrow("two-calls");
        expect(shown()).toEqual(["second connected", "first holding"]);
    });

    test("keep a call on hold that moves only after it has disappeared", async () => {
        const { lines, open, first, shown } = device();
        await lines.leaveAll();

        open("moved", first);
        expect(shown()).toEqual(["moved holding"]);
    });

    test("keep a call on hold when it moves", () => {
        const { open, first, shown } = device();

        open("moved", first);
        expect(shown()).toEqual(["second connected", "moved holding"]);
    });
});
