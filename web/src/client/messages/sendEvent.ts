/** Sends an event with the transaction id under which it was stored, encrypted if the room requires it. */
import { EventStatus, MatrixEvent, Method, type MatrixClient, type Room } from "matrix-js-sdk";
import { OWN_FILES, PRIORITY, urgencyOf } from "../../model/compose.ts";
import { DELAYED_API } from "../../model/scheduled.ts";
import { RECIPIENTS, WRITTEN_AFTER } from "../../model/keyRepair.ts";
import { roomClasses } from "../compliance/status.ts";
import { recordRecipients } from "../encryption/recipients.ts";
import { signAsSender } from "../encryption/senderSignature.ts";
import { Failure } from "../failures.ts";
import { apiPath } from "../request.ts";
import { serverNow } from "../serverTime.ts";
import { isSharedComputer } from "../session/sharedComputer.ts";
import type { Transport } from "../../continuity/outbox/item.ts";
import { cryptoOf } from "../sdk/internals.ts";
import { logged } from "../../model/failureLog.ts";
import { isEncryptedIn } from "./sendRights.ts";

/** A slow key backup must not hold a message up for longer. */
const BACKUP_WAIT_MS = 2_000;

/** Throws if the user is not in the room, or if that is not known yet. */
function joinedRoom(client: MatrixClient, roomId: string): Room {
    const room = client.getRoom(roomId);
    if (room?.getMyMembership() === "join") return room;

    // Until the first sync response, a room may be missing, or have an older state from the store.
    const current = client.isInitialSyncComplete() && !client.getSyncStateData()?.fromCache;
    throw new Failure(current ? "not-member" : "offline");
}

/** `unlockingTried`: a message that leaves before the sign-in has unlocked this device would lack its signature. */
export function eventSender(client: MatrixClient, unlockingTried?: () => Promise<void>): Transport["send"] {
    return async ({ roomId, txnId, type, content, sendAt }, abortSignal) => {
        const room = joinedRoom(client, roomId);
        if (type === "m.room.redaction") return redact(client, roomId, txnId, content);
        if (isEncryptedIn(room, type)) await unlockingTried?.();
        const event = await encryptedIfRequired(client, room, { type, content, txnId });
        abortSignal?.throwIfAborted();
        if (sendAt !== undefined) return schedule(client, event, txnId, sendAt);

        const segments = [roomId, "send", event.getWireType(), txnId].map(encodeURIComponent);
        const answer = await client.http.authedRequest<{ event_id: string }>(
            Method.Put,
            `/rooms/${segments.join("/")}`,
            undefined,
            event.getWireContent(),
            { abortSignal },
        );
        return answer.event_id;
    };
}

/** Encrypts an event if the room requires it. `getWireType` and `getWireContent` return what the server receives. */
async function encryptedIfRequired(
    client: MatrixClient,
    room: Room,
    { type, content, txnId }: { type: string; content: Record<string, unknown>; txnId: string },
): Promise<MatrixEvent> {
    const encrypts = isEncryptedIn(room, type);
    const latest = room
        .getLiveTimeline()
        .getEvents()
        .findLast(({ status }) => status === null);
    const { [OWN_FILES]: files, [RECIPIENTS]: _copied, ...message } = content;
    const classForbids = roomClasses.getSnapshot()[room.roomId]?.class?.forbids_passing_keys === true;
    const proofs = encrypts && {
        [WRITTEN_AFTER]: latest?.getId(),
        [RECIPIENTS]: await recordRecipients(room, classForbids),
    };
    const event = new MatrixEvent({
        type,
        content: { ...message, ...proofs },
        room_id: room.roomId,
        event_id: `~${room.roomId}:${txnId}`,
        sender: client.getSafeUserId(),
    });
    event.setStatus(EventStatus.SENDING);
    if (encrypts) {
        await cryptoOf(client).encryptEvent(event, room);
        await signAsSender(client, event);
        if (isSharedComputer()) await backUpKeys(client);
        // The server decides whether closed apps ring during quiet hours. It learns that a message is urgent, not what it says.
        const mentionsRoom = (content["m.mentions"] as { room?: unknown } | undefined)?.room === true;
        if (urgencyOf(content) || mentionsRoom)
            event.getWireContent()[PRIORITY] = urgencyOf(content) ? "urgent" : "everybody";
        if (files) event.getWireContent()[OWN_FILES] = files;
    }
    return event;
}

/** The window may be closed as soon as the message is sent, and may have the only copy of its key. */
async function backUpKeys(client: MatrixClient): Promise<void> {
    const { flushKeyBackup, sleep } = await import("../sdk/crypto.ts");
    // After a failure, the SDK repeats the upload.
    await Promise.race([flushKeyBackup(client).catch(logged("sendEvent")), sleep(BACKUP_WAIT_MS)]);
}

/** A message whose time has passed is sent at once. Returns the id of the delay. */
async function schedule(client: MatrixClient, event: MatrixEvent, txnId: string, sendAt: number): Promise<string> {
    const path = apiPath`/rooms/${event.getRoomId() ?? ""}/delayed_event/${event.getWireType()}/${txnId}`;
    const body = { delay_ms: Math.max(1, Math.round(sendAt - serverNow())), content: event.getWireContent() };
    const options = { prefix: DELAYED_API };

    return (await client.http.authedRequest<{ delay_id: string }>(Method.Put, path, undefined, body, options)).delay_id;
}

async function redact(
    client: MatrixClient,
    roomId: string,
    txnId: string,
    { redacts, reason }: Record<string, unknown>,
): Promise<string> {
    const segments = [roomId, "redact", String(redacts), txnId].map(encodeURIComponent);
    const body = typeof reason === "string" ? { reason } : {};
    return (
        await client.http.authedRequest<{ event_id: string }>(
            Method.Put,
            `/rooms/${segments.join("/")}`,
            undefined,
            body,
        )
    ).event_id;
}
