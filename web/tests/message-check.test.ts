import { expect, test } from "vitest";
// @ts-expect-error The checks are scripts without types.
import { checkMessages } from "../scripts/checks/messages.mjs";

const findings = (path: string, text: string): string[] => checkMessages([{ path, text }]);

test.each([
    ["src/views/x/View.tsx", "const { body } = event.getContent();"],
    ["src/views/x/View.tsx", 'import { eventToItem } from "../../client/events/eventToItem.ts";'],
    ["src/client/x/list.ts", "client.on(RoomEvent.Timeline, (event) => texts.push(event.getContent().body));"],
    ["src/client/x/list.ts", "const text = histories.find(room, id)?.getOriginalContent().body;"],
    ["src/client/x/list.ts", "const { content } = await client.fetchRoomEvent(room, id);"],
    ["src/client/x/list.ts", 'import { fetchEvent } from "../history/pages.ts";'],
])("%s may not read a message with: %s", (path, text) => {
    expect(findings(path, text)).toEqual([expect.stringContaining("messageSource")]);
});

test("state, and messages from the source, may be read anywhere", () => {
    expect(findings("src/client/x/a.ts", 'room.currentState.getStateEvents(TYPE, "")?.getContent();')).toEqual([]);
    expect(findings("src/views/x/View.tsx", "useMessage(roomId, eventId)?.content;")).toEqual([]);
});
