import type { MatrixEvent, Room } from "matrix-js-sdk";
import { expect, test } from "vitest";
import { readerships, type MissingKeyReports } from "../src/client/timeline/readReceipts.ts";

test("an edited message is read only by those who have read the edit", () => {
    const event = (id: string, edit?: string) =>
        ({
            getId: () => id,
            getSender: () => "@me",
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
