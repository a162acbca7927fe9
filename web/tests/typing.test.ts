import { expect, test, vi } from "vitest";
import { RoomActions } from "../src/client/rooms/roomActions.ts";

test("the end of typing waits for its start, and only the latest state follows", async () => {
    const answers: (() => void)[] = [];
    const sendTyping = vi.fn((_room, _is) => new Promise<void>((resolve) => answers.push(resolve)));
    const actions = new RoomActions({ sendTyping } as never, null as never);
    const sent = () => sendTyping.mock.calls.map(([, is]) => is);
    const answer = () => {
        answers.shift()?.();
        return new Promise((resolve) => setTimeout(resolve));
    };

    for (const is of [true, false, true, false]) actions.setTyping("!a", is);
    expect(sent()).toEqual([true]);

    await answer();
    await answer();
    expect(sent()).toEqual([true, false]);

    actions.setTyping("!a", true);
    expect(sent()).toEqual([true, false, true]);
});
