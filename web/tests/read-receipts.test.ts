import { MatrixEvent, type Room } from "matrix-js-sdk";
import { expect, test } from "vitest";
import { readerships, type MissingKeyReports } from "../src/client/timeline/readReceipts.ts";

test("an edited message is read only by those who have read the edit", () => {
    const event = (id: string, edit?: string) =>
        ({
            getId: () => id,
            getSender: () => "@me",
            getType: () => "m.room.message",
            isState: () => false,
            replacingEventId: () => edit,
        }) as MatrixEvent;
    const events = [event("$earlier"), event("$dose", "$edit"), event("$edit")];
    const receipts: Record<string, object[]> = { $dose: [{ userId: "@anna" }], $edit: [{ userId: "@ben" }] };
    const room = {
        myUserId: "@me",
        hasEncryptionStateEvent: () => false,
        getReceiptsForEvent: (one: MatrixEvent) => receipts[one.getId()!] ?? [],
    };
    const found = readerships(
        room as unknown as Room,
        events,
        { unableToRead: () => [] } as unknown as MissingKeyReports,
        () => true,
    );
    expect(events.map((one) => found.get(one)?.readers)).toEqual([["@ben", "@anna"], ["@ben"], ["@ben"]]);
});

test("a message keeps its readers when thousands react to it", () => {
    const message = new MatrixEvent({ type: "m.room.message", event_id: "$news", sender: "@me" });
    const reactions = Array.from(
        { length: 3_000 },
        (_, n) => new MatrixEvent({ type: "m.reaction", event_id: `$${n}`, sender: `@${n}` }),
    );
    const room = { myUserId: "@me", hasEncryptionStateEvent: () => false, getReceiptsForEvent: () => [] };
    const reports = { unableToRead: () => [] };

    const found = readerships(room as never, [message, ...reactions], reports as never, (one) => one === message);

    expect(found.get(message)?.readers).toHaveLength(3_000);
});
