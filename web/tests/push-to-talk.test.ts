import type { MatrixClient, Room } from "matrix-js-sdk";
import { expect, test, vi } from "vitest";
import type { LocalMedia } from "../src/client/calls/localMedia.ts";
import { PushToTalk } from "../src/client/calls/pushToTalk.ts";

test("a server cannot open the microphone with a ticket in the user's name", () => {
    vi.useFakeTimers();
    const sdk = { getSafeUserId: () => "@anna:home", getDeviceId: () => "A" } as MatrixClient;
    const room = { on: vi.fn(), off: vi.fn(), getLiveTimeline: () => ({ getState: () => null }) } as unknown as Room;
    const setMicrophone = vi.fn();
    const talk = new PushToTalk(sdk, room, { setMicrophone } as unknown as LocalMedia, vi.fn());
    talk.receive("@anna:home:A", "1");
    vi.advanceTimersByTime(1_000);
    expect(setMicrophone).not.toHaveBeenCalled();

    talk.setPressed(true);
    vi.advanceTimersByTime(1_000);
    expect(setMicrophone).toHaveBeenLastCalledWith(true);
    talk.stop();
    vi.useRealTimers();
});
