/** The to-device messages with which members repair missing keys: docs/decisions/0111. */
import type { IMegolmSessionData, MatrixClient, MatrixEvent } from "matrix-js-sdk";
import type { Entitlement, Gap, Refusal } from "../../../model/keyRepair.ts";
import { encode, fromBase64, toBase64 } from "../../bytes.ts";
import type { Identities } from "../../sdk/identities.ts";
import { toFailure } from "../../failures.ts";
import { apiPath, request } from "../../request.ts";
import { KEYRING } from "../../session/credentials.ts";

export const REQUEST = `${KEYRING}.request`;
export const ANSWER = `${KEYRING}.answer`;

/** Everything that the sender asks of the recipient. It replaces the sender's earlier requests. */
export interface KeyRequest {
    sent_at: number;
    gaps: Gap[];
    /** The public key for the answer, and the signature of the sender's identity. A locked device has neither. */
    key?: string;
    signature?: string;
}

export interface KeyAnswer {
    /** Exported session keys, encrypted for the request's key. */
    keys?: string;
    /** By the id of the gap's first event. */
    refusals: Record<string, Refusal>;
}

const PURPOSE = `${KEYRING}.repair_key`;

const primitives = (): Promise<typeof import("../../encryption/primitives.ts")> =>
    import("../../encryption/primitives.ts");
const statement = (userId: string, key: string): string => [PURPOSE, userId, key].join("\n");

/** The key is derived from the master key, so that the answer can wait for any later device of the person. */
export async function answerKey(
    userId: string,
    privateMasterKey: string,
    identities: Identities,
): Promise<Pick<KeyRequest, "key" | "signature">> {
    const { deriveKeyPair, suite } = await primitives();
    const { publicKey } = await deriveKeyPair(privateMasterKey, PURPOSE);
    const key = toBase64(await suite.kem.serializePublicKey(publicKey));
    return { key, signature: await identities.sign(statement(userId, key)) };
}

export async function isSignedBy(userId: string, masterKey: string, { key, signature }: KeyRequest): Promise<boolean> {
    if (typeof key !== "string" || typeof signature !== "string") return false;
    return (await primitives()).isSigned(masterKey, signature, statement(userId, key));
}

export async function sealKeys(keys: readonly IMegolmSessionData[], key: string): Promise<string> {
    const { seal, suite } = await primitives();
    const recipientPublicKey = await suite.kem.deserializePublicKey(fromBase64(key));
    return seal({ recipientPublicKey, info: encode(ANSWER) }, encode(JSON.stringify(keys)));
}

/** Empty if they are for an earlier identity, or not valid. */
export async function openKeys(sealed: string, privateMasterKey: string): Promise<Partial<IMegolmSessionData>[]> {
    const { deriveKeyPair, open } = await primitives();
    const recipientKey = await deriveKeyPair(privateMasterKey, PURPOSE);
    const opened = await open({ recipientKey, info: encode(ANSWER) }, sealed);
    try {
        const keys: unknown = opened && JSON.parse(new TextDecoder().decode(opened));
        return Array.isArray(keys) ? keys.filter(Boolean) : [];
    } catch {
        return [];
    }
}

export interface Entitlements {
    events: Record<string, Entitlement>;
    invited_by?: string;
}

export function fetchEntitlements(
    client: MatrixClient,
    roomId: string,
    userId: string,
    eventIds: readonly string[],
): Promise<Entitlements> {
    const [path, body] = [apiPath`/rooms/${roomId}/entitlements`, { user_id: userId, event_ids: eventIds }];
    return request<Entitlements>(client, "POST", path, body, undefined, "/_alphorn/v1").catch((error: unknown) =>
        isGone(error) ? { events: {} } : Promise.reject(error),
    );
}

/** Loads a message and tries to decrypt it. Null if it was deleted, or is somebody else's in a room that this user has left. */
export async function loadMessage(client: MatrixClient, gap: Gap): Promise<MatrixEvent | null> {
    const { room: roomId, event: eventId, sender } = gap;
    const room = client.getRoom(roomId);
    if (room?.getMyMembership() !== "join" && sender !== client.getUserId()) return null;
    const fetched = (): Promise<MatrixEvent | null> =>
        client.fetchRoomEvent(roomId, eventId).then(
            (raw) => client.getEventMapper()({ ...raw, room_id: roomId }),
            (error: unknown) => (isGone(error) ? null : Promise.reject(error)),
        );
    const event = room?.findEventById(eventId) ?? (await fetched());
    if (!event?.isEncrypted() || event.getSender() !== sender) return null;
    if (event.isRedacted() || !event.getWireContent().ciphertext) return null;
    await client.decryptEventIfNeeded(event);
    return event;
}

function isGone(error: unknown): boolean {
    const status = (error as { httpStatus?: number }).httpStatus;
    return status === 400 || ["not-found", "forbidden"].includes(toFailure(error).kind);
}
