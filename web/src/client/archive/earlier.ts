/** Passes the keys of messages from before a room was archived to the archive. */
import type { MatrixClient } from "matrix-js-sdk";
import { apiPath, request } from "../request.ts";
import type { ArchiveSchemas } from "./api.ts";
import { cryptoOf } from "../sdk/internals.ts";
import { DAY_MS } from "../../model/time.ts";

/** The account data of a room that says when the person last answered. */
const ANSWER = "io.alphorn.archive.earlier";

/** If keys are still missing after this time, the person is asked again. */
const PAUSE_MS = 30 * DAY_MS;

export function fetchEarlierMessages(
    client: MatrixClient,
    roomId: string,
): Promise<ArchiveSchemas["EarlierMessagesOfMember"]> {
    return request(client, "GET", apiPath`/rooms/${roomId}/earlier`, undefined, undefined, "/_alphorn/v1/archive");
}

export function hasAnswered(client: MatrixClient, roomId: string): boolean {
    const time: unknown = client.getRoom(roomId)?.getAccountData(ANSWER)?.getContent().answered_at_ms;
    return typeof time === "number" && Date.now() - time < PAUSE_MS;
}

export async function recordAnswer(client: MatrixClient, roomId: string): Promise<void> {
    await client.setRoomAccountData(roomId, ANSWER as never, { answered_at_ms: Date.now() } as never);
}

/** Returns false if this device is not verified. The library then sends nothing. */
export async function passOnKeys(client: MatrixClient, roomId: string, archive: string): Promise<boolean> {
    const crypto = cryptoOf(client);
    if (!(await crypto.getUserVerificationStatus(client.getSafeUserId()))?.isCrossSigningVerified()) return false;
    await crypto.shareRoomHistoryWithUser(roomId, archive);
    return true;
}
