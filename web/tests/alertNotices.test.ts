import { MatrixEvent, type Room } from "matrix-js-sdk";
import { expect, test } from "vitest";
import type { InboxEntry } from "../src/client/alerts/api.ts";
import { countUnseen, messagesOf } from "../src/client/alerts/notices.ts";
import { isAlertRoom } from "../src/client/events/alertRoom.ts";
import type { RoomHistory } from "../src/client/history/roomHistory.ts";

const SERVICE = "@_alerts:x";

function roomOf(creator: string, name?: string): Room {
    const state: Record<string, unknown> = {
        "m.room.create": { getSender: () => creator },
        "m.room.name": name === undefined ? null : { getContent: () => ({ name }) },
    };
    const currentState = { getStateEvents: (type: string) => state[type] ?? null };

    return { roomId: "!a", client: { getDomain: () => "x" }, currentState } as unknown as Room;
}

/** Unread messages, each written as "kind alert", or as one word if it is about no alert. */
function unread(...texts: string[]) {
    const events = texts.map((body) => {
        const [notice, id] = body.split(" ");
        const content = { body, "io.alphorn.alert": id && { id, notice } };
        return {
            id: body,
            kind: "message",
            at: 1,
            event: new MatrixEvent({ type: "m.room.message", sender: SERVICE, content }),
        };
    });
    const history = { room: roomOf(SERVICE), news: { all: [{ events }] } } as unknown as RoomHistory;

    return messagesOf(history, history.news.all[0]!.events);
}

const entry = (id: string, isAnswered: boolean) => ({ alert: { id }, answer: isAnswered ? {} : null }) as InboxEntry;

test("only the service's own room without a name is hidden", () => {
    expect(isAlertRoom(roomOf(SERVICE))).toBe(true);
    expect(isAlertRoom(roomOf(SERVICE, "Power failure"))).toBe(false);
    expect(isAlertRoom(roomOf(SERVICE, ""))).toBe(false);
    expect(isAlertRoom(roomOf("@anna:x"))).toBe(false);
    expect(isAlertRoom(roomOf("@_alerts:elsewhere"))).toBe(false);
});

test("whatever no card shows is a notice, also a kind of a later version", () => {
    const notices = unread("alert 1", "update 1", "shortfall 1", "handover", "novelty 1").filter(({ card }) => !card);

    expect(notices.map(({ text }) => text)).toEqual(["shortfall 1", "handover", "novelty 1"]);
});

test("the badge counts each notice, and each alert once", () => {
    expect(countUnseen(unread("alert 1", "update 1", "handover"), [entry("1", false)])).toBe(2);
    expect(countUnseen([], [entry("1", false)])).toBe(1);
    expect(countUnseen(unread("alert 1"), [entry("1", true)])).toBe(0);
    expect(countUnseen(unread("alert 1", "meeting 1"), [entry("1", true)])).toBe(1);
    expect(countUnseen(unread("alert 2"), [])).toBe(1);
});
