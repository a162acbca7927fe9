/**
 * Element Call's Matrix 2.0 mode announces participants with sticky events of an unstable type (MSC4143), and the call
 * service names them as that version does. The SDK only reads the stable type, whose names the service does not issue.
 */
import { encodeUnpaddedBase64, EventType } from "matrix-js-sdk";
import { CallMembership } from "matrix-js-sdk/lib/matrixrtc/CallMembership";
import { STICKY_CALL_MEMBER } from "../../model/calls.ts";

const parse = CallMembership.parseFromEvent.bind(CallMembership);

/** The name of a participant at the media server. */
async function identityOf({ userId, deviceId, memberId }: CallMembership): Promise<string> {
    const text = new TextEncoder().encode(JSON.stringify([userId, deviceId, memberId]));
    return encodeUnpaddedBase64(new Uint8Array(await crypto.subtle.digest("SHA-256", text)));
}

/** Lets the SDK read the unstable type instead of the stable one. */
export function readUnstableMembers(): void {
    Object.assign(EventType, { RTCMembershipStable: STICKY_CALL_MEMBER });

    CallMembership.parseFromEvent = async (event) => {
        if (event.getType() !== STICKY_CALL_MEMBER) return parse(event);

        const content = event.getContent();
        const joined = { ...content, member: { membership: "join", ...content.member } };
        const member = await parse(Object.assign(Object.create(event), { getContent: () => joined }));

        return Object.assign(member, { rtcBackendIdentity: await identityOf(member) });
    };
}
