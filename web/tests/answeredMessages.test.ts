import { MatrixEvent, type Room } from "matrix-js-sdk";
import { expect, test } from "vitest";
import { markAnsweredRead } from "../src/client/alerts/answeredMessages.ts";

/** Returns the message that receives the receipt. A message is written as "kind alert". */
async function receipt(messages: string[], { read = "", notLoaded = 0 } = {}) {
    const events = messages.map((message) => {
        const [notice, id] = message.split(" ");
        const content = { msgtype: notice === "alert" ? "m.text" : "m.notice", "io.alphorn.alert": { id, notice } };
        return new MatrixEvent({ event_id: message, type: "m.room.message", sender: "@_alerts:x", content });
    });
    const unread = messages.slice(messages.indexOf(read) + 1).filter((message) => message.startsWith("alert"));
    let sent: string | undefined;
    await markAnsweredRead({
        myUserId: "@anna:x",
        getLiveTimeline: () => ({ getEvents: () => events }),
        getEventReadUpTo: () => read,
        getUnreadNotificationCount: () => unread.length + notLoaded,
        client: { sendReadReceipt: (event: MatrixEvent) => (sent = event.getId()) },
    } as unknown as Room);
    return sent;
}

test("an answered alert is read up to its confirmation", async () => {
    expect(await receipt(["alert 1", "confirmation 1"])).toBe("confirmation 1");
    expect(await receipt(["alert 1", "alert 2", "confirmation 2"], { read: "alert 1" })).toBe("confirmation 2");
});

test("no receipt covers an alert without an answer, or another message", async () => {
    expect(await receipt(["alert 1", "alert 2", "confirmation 1"])).toBe("alert 1");
    expect(await receipt(["alert 1", "alert 2", "confirmation 2"])).toBeUndefined();
    expect(await receipt(["alert 1", "meeting 1", "confirmation 1"])).toBe("alert 1");
    expect(await receipt(["alert 2", "confirmation 2"], { notLoaded: 1 })).toBeUndefined();
});
