import { expect, test } from "vitest";
import { lastAnswered } from "../src/client/alerts/answeredMessages.ts";
import { FakeRoom } from "./fakeRoom.ts";

/** Returns the message that receives the receipt. A message is written as "kind alert". */
async function receipt(messages: string[], { read = "start", notLoaded = 0 } = {}) {
    const room = new FakeRoom();
    room.add({}, { event_id: "start" });
    room.fill(notLoaded);
    for (const message of messages) {
        const [notice, id] = message.split(" ");
        const content = { msgtype: notice === "alert" ? "m.text" : "m.notice", "io.alphorn.alert": { id, notice } };
        room.add(content, { event_id: message, sender: "@_alerts:x" });
    }

    await room.sync(messages.length + Number(notLoaded === 0), read);

    return lastAnswered(room.history);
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
