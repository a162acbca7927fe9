import { MatrixEvent } from "matrix-js-sdk";
import { CallMembership } from "matrix-js-sdk/lib/matrixrtc/CallMembership";
import { expect, test } from "vitest";
import { readUnstableMembers } from "../src/client/sdk/stickyMembers.ts";
import { STICKY_CALL_MEMBER } from "../src/model/calls.ts";

test("a participant of Element Call's Matrix 2.0 mode has the name that the call service issues", async () => {
    const sender = "@alice:example.com";
    const content = {
        slot_id: "m.call#ROOM",
        application: { type: "m.call" },
        member: { user_id: sender, device_id: "DEVICE123", id: "memberABC" },
        transports: { published: [], can_subscribe: ["livekit"] },
        versions: [],
        msc4354_sticky_key: "memberABC",
    };
    readUnstableMembers();

    const event = new MatrixEvent({ event_id: "$1", type: STICKY_CALL_MEMBER, sender, content, origin_server_ts: 7 });
    const member = await CallMembership.parseFromEvent(event);

    expect(member.rtcBackendIdentity).toBe("J+T45tGruxc+HrUOqJJlyQSV33m728Cme4+vt8/SWrU");
    expect([member.eventId, member.deviceId, member.createdTs()]).toEqual(["$1", "DEVICE123", 7]);
});
