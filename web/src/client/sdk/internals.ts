/** The private parts of the SDK that this folder uses. `tests/sdk.test.ts` checks them against the pinned version. */
import type { OlmMachine, UserId } from "@matrix-org/matrix-sdk-crypto-wasm";
import type { MatrixClient, MatrixEvent, Method, Room, RoomMember } from "matrix-js-sdk";
import type { CryptoApi } from "matrix-js-sdk/lib/crypto-api/index.js";
import { logger } from "matrix-js-sdk/lib/logger.js";
import { SyncApi, type ISyncStateData } from "matrix-js-sdk/lib/sync.js";
import type { JoinedRoom } from "../../model/syncChunks.ts";
import { Failure } from "../failures.ts";

export type AuthCallback = (send: (auth: null) => Promise<unknown>) => Promise<void>;

export interface RoomEncryptor {
    keyClaimManager: CryptoInternals["keyClaimManager"];
    /** The content of `m.room.encryption`. */
    encryptionSettings: Record<string, unknown>;
    prepareForEncryption(...options: unknown[]): Promise<void>;
    /** Called when a member has left. */
    forceDiscardSession(): Promise<void>;
    onRoomMembership(member: RoomMember): void;
    /** Shares the key of the room with all devices that lack it. */
    ensureEncryptionSession(...options: unknown[]): Promise<void>;
}

export interface CryptoInternals extends CryptoApi {
    olmMachine: OlmMachine;
    roomEncryptors: Record<string, RoomEncryptor>;
    keyClaimManager: { ensureSessionsForUsers(log: typeof logger, users: UserId[]): Promise<void> };
    crossSigningIdentity: { resetCrossSigning?(): Promise<void> };
    backupManager: { deleteAllKeyBackupVersions(): Promise<void> };
    outgoingRequestProcessor: { makeOutgoingRequest(request: unknown, prove?: AuthCallback): Promise<void> };
    outgoingRequestsManager: { doProcessOutgoingRequests(): Promise<void> };
    perSessionBackupDownloader: { downloadLoopRunning: boolean };
    encryptEvent(event: MatrixEvent, room: Room): Promise<void>;
    onCryptoEvent(room: Room, event: MatrixEvent): Promise<void>;
    processSyncChanges(changes: { oneTimeKeysCounts?: { signed_curve25519?: number } }): Promise<unknown>;
    secretStorageHasAESKey(): Promise<boolean>;
    shareRoomHistoryWithUser(roomId: string, userId: string): Promise<void>;
    /** Signs the canonical JSON of an object with the keys of this device. */
    signObject(object: object): Promise<void>;
}

export const internalsOf = (crypto: CryptoApi): CryptoInternals => crypto as CryptoInternals;

export function cryptoOf(client: MatrixClient): CryptoInternals {
    const crypto = client.getCrypto();
    if (!crypto) throw new Failure("unknown");
    return internalsOf(crypto);
}

/** The SDK does not export this class, but every user id is one. */
export function toUserIds({ olmMachine }: CryptoInternals, ids: readonly string[]): UserId[] {
    const UserIdClass = olmMachine.userId.constructor as new (id: string) => UserId;
    return ids.map((id) => new UserIdClass(id));
}

interface SyncResponse {
    next_batch?: string;
    rooms?: { join?: Record<string, JoinedRoom> };
    device_lists?: { changed?: unknown };
}

interface SyncInternals {
    client: MatrixClient;
    running: boolean;
    catchingUp: boolean;
    getSyncParams(this: SyncInternals, options: unknown, since: string | null): { timeout: number; filter?: string };
    doSyncRequest(this: SyncInternals, options: unknown, since: string | null): Promise<SyncResponse>;
    syncOpts: { cryptoCallbacks?: object };
    processSyncResponse(this: SyncInternals, about: Partial<ISyncStateData>, answer: SyncResponse): Promise<void>;
}

export const syncPrototype = SyncApi.prototype as unknown as SyncInternals;

/** Passes a sync response to a client that does not sync. */
export function applySyncResponse(client: MatrixClient, response: object): Promise<void> {
    const sync = new SyncApi(client, { lazyLoadMembers: true }, { logger }) as unknown as SyncInternals;
    return sync.processSyncResponse({ fromCache: true }, response);
}

/** The SDK logs room and user ids. */
export const logErrorsOnly = (): void => (logger as unknown as { setLevel(level: string): void }).setLevel("error");

/** The SDK would upload avatars, and message keys for invited users, to a single node. */
export function replaceUploads(client: MatrixClient, upload: (file: Blob, roomId?: string) => Promise<string>): void {
    client.http.uploadContent = async (file, { type, roomId }: { type?: string; roomId?: string } = {}) => {
        const blob = file instanceof Blob && !type ? file : new Blob([file as BlobPart], type ? { type } : {});
        return { content_uri: await upload(blob, roomId) };
    };
}

export interface InviteHooks {
    maySendHistory(roomId: string, userId: string): Promise<boolean>;
    /** Called for the invites that this client has made. */
    onInvite(roomId: string, userIds: readonly string[], isNewRoom: boolean): void;
}

/** The SDK sends the keys of a room's history with each invite. */
export function watchInvites(client: MatrixClient, { maySendHistory, onInvite }: InviteHooks): void {
    const invite = client.invite.bind(client);
    client.invite = async (roomId, userId, options) => {
        const response = (await maySendHistory(roomId, userId))
            ? await invite(roomId, userId, options)
            : await inviteWithoutKeys(client, roomId, userId);
        onInvite(roomId, [userId], false);
        return response;
    };

    const createRoom = client.createRoom.bind(client);
    client.createRoom = async (options) => {
        const response = await createRoom(options);
        if (options.invite?.length) onInvite(response.room_id, options.invite, true);
        return response;
    };
}

function inviteWithoutKeys(client: MatrixClient, roomId: string, userId: string): Promise<Record<string, never>> {
    const path = `/rooms/${encodeURIComponent(roomId)}/invite`;
    return client.http.authedRequest("POST" as Method, path, undefined, { user_id: userId });
}
