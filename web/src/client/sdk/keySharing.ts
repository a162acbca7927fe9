/**
 * Before a message is encrypted, each device of each member gets the room's key. This prepares a few members at a
 * time, so that the page responds and other rooms can send in between.
 */
import { ClientEvent, type MatrixClient, type Room } from "matrix-js-sdk";
import { CryptoEvent } from "matrix-js-sdk/lib/crypto-api/index.js";
import { logger } from "matrix-js-sdk/lib/logger.js";
import { serverOf } from "../../model/sites.ts";
import { logged } from "../../model/failureLog.ts";
import { Store } from "../../model/store.ts";
import { Failure, isRefusal } from "../failures.ts";
import type { StoredValue } from "../storedValue.ts";
import { recipientsToTrack, trackOnDemand, trackUsers } from "./deviceTracking.ts";
import { cryptoOf, toUserIds, type RoomEncryptor } from "./internals.ts";
import { isLargeRoom } from "./largeRooms.ts";
import { shareKeysInParts } from "./keyInParts.ts";
import { KeyReuse } from "./keyReuse.ts";
import { withholdFromTelephones } from "./telephoneKeys.ts";

/** Values of `RequestType`, whose module is not part of the first load. */
const KEYS_QUERY = 1;
const KEYS_CLAIM = 2;

const MEMBERS_PER_STEP = 100;
/** If this many members lack the key, it is encrypted in parts. */
const MANY_MEMBERS = 1_000;
/** While members keep leaving, a message is not held back for longer. */
const SHARING_ATTEMPTS = 3;
/** Encrypting and sending the key takes the rest of the time. */
const PREPARATION_SHARE = 0.6;
/** A device that had no one-time key left is tried again after this time. */
const PREPARED_FOR_MS = 3_600_000;

/** The progress from 0 to 1, by the ids of the large rooms whose key is being shared. */
export class KeySharing extends Store<Readonly<Record<string, number | undefined>>> {
    readonly #adapted = new WeakSet<RoomEncryptor>();
    /** The users whose devices have been fetched. */
    readonly #fetched = new Set<string>();
    /** When sessions with all devices of a user were last ensured. */
    readonly #preparedAt = new Map<string, number>();
    readonly #withoutKey = new WeakSet<Room>();
    readonly #reuse: KeyReuse;
    #unansweredQueries = 0;
    #claimedUsers = 0;
    #shareInParts!: ReturnType<typeof shareKeysInParts>;

    constructor(
        private readonly client: MatrixClient,
        keyTimes: StoredValue<Record<string, number>>,
    ) {
        super({});
        this.#reuse = new KeyReuse(keyTimes, () => cryptoOf(client).olmMachine.deviceCreationTimeMs);
    }

    /** Call this before the first sync. */
    start(): void {
        this.#countRequests();
        this.#countMessages();
        this.client.on(CryptoEvent.DevicesUpdated, (userIds) => this.#forget(userIds));
        // The sender may have opened a new session, because the previous one was broken or missing.
        this.client.on(ClientEvent.ReceivedToDeviceMessage, ({ message }) => this.#reuse.noteChange([message.sender]));

        const crypto = cryptoOf(this.client);
        withholdFromTelephones(crypto);
        this.#shareInParts = shareKeysInParts(crypto);

        const setUp = crypto.onCryptoEvent.bind(crypto);
        crypto.onCryptoEvent = async (room, event) => {
            await setUp(room, event);

            const encryptor = crypto.roomEncryptors[room.roomId];
            if (encryptor && !this.#adapted.has(encryptor)) this.#adapt(encryptor, room);
        };
    }

    /** Shares the key of a large room while its author is still typing. */
    prepareAhead(roomId: string): void {
        const room = this.client.getRoom(roomId);
        const isUnderWay = this.getSnapshot()[roomId] !== undefined;

        if (room && isLargeRoom(room) && !isUnderWay) cryptoOf(this.client).prepareToEncrypt(room);
    }

    #adapt(encryptor: RoomEncryptor, room: Room): void {
        this.#adapted.add(encryptor);
        trackOnDemand(encryptor, room);

        // Sessions in a large room are prepared in steps.
        const claims = encryptor.keyClaimManager;
        encryptor.keyClaimManager = {
            ensureSessionsForUsers: async (log, users) => {
                const lacking = users.filter((user) => !isLargeRoom(room) || !this.#isPrepared(user.toString()));
                await claims.ensureSessionsForUsers(log, lacking);
            },
        };

        const discard = encryptor.forceDiscardSession.bind(encryptor);
        encryptor.forceDiscardSession = () => {
            this.#withoutKey.add(room);
            this.#reuse.forget(room.roomId);
            return isLargeRoom(room) ? this.#reuse.replace(room.roomId, discard) : discard();
        };

        // Sending tries again, and reports a failure.
        const prepare = encryptor.prepareForEncryption.bind(encryptor);
        encryptor.prepareForEncryption = (...options) => prepare(...options).catch(logged("keySharing"));

        const share = encryptor.ensureEncryptionSession.bind(encryptor);
        encryptor.ensureEncryptionSession = async (...options) => {
            try {
                const userIds = await recipientsToTrack(room);
                if (isLargeRoom(room)) return await this.#shareInLargeRoom(room, userIds, () => share(...options));

                this.#reuse.forget(room.roomId);
                if (userIds.some((id) => !this.#fetched.has(id))) await this.#fetchDevices(userIds);
                await share(...options);
            } finally {
                this.#report(room, undefined);
            }
        };
    }

    async #shareInLargeRoom(room: Room, userIds: readonly string[], share: () => Promise<void>): Promise<void> {
        const { roomId } = room;
        const encryptor = cryptoOf(this.client).roomEncryptors[roomId]!;
        const claimedBefore = this.#claimedUsers;
        await this.#prepareInSteps(room, userIds);

        if (await this.#reuse.isWornOut(roomId, encryptor.encryptionSettings)) await encryptor.forceDiscardSession();

        const shareOnce = (): Promise<void> => {
            const lacking = this.#withoutKey.delete(room) ? userIds.length : this.#claimedUsers - claimedBefore;
            const report = (done: number): void =>
                this.#report(room, PREPARATION_SHARE + (1 - PREPARATION_SHARE) * done);
            if (lacking >= MANY_MEMBERS) this.#shareInParts(roomId, report);

            return share();
        };

        // Somebody may leave during the preparation, or during the sharing, which then gives them the key.
        for (let attempt = 0; attempt < SHARING_ATTEMPTS; attempt++) {
            const audience = { userIds: await recipientsToTrack(room), historyVisibility: room.getHistoryVisibility() };
            if (await this.#reuse.shareIfChanged(roomId, audience, shareOnce)) return;
        }
    }

    async #prepareInSteps(room: Room, userIds: readonly string[]): Promise<void> {
        this.#report(room, 0);
        // Those of known members may have changed.
        await this.#fetchDevices([]);

        // Other servers may have failed before.
        const isRemote = (id: string): boolean => serverOf(id) !== this.client.getDomain();
        const waiting = userIds.filter((id) => !this.#isPrepared(id) || isRemote(id));
        for (let done = 0; done < waiting.length; done += MEMBERS_PER_STEP) {
            this.#report(room, (PREPARATION_SHARE * done) / waiting.length);
            await this.#prepare(waiting.slice(done, done + MEMBERS_PER_STEP));
        }

        this.#report(room, PREPARATION_SHARE);
    }

    async #prepare(userIds: readonly string[]): Promise<void> {
        const crypto = cryptoOf(this.client);
        await this.#fetchDevices(userIds);

        // A user who gets a device in the meantime loses this entry, and stays unprepared.
        for (const id of userIds) this.#preparedAt.set(id, -Infinity);
        await crypto.keyClaimManager.ensureSessionsForUsers(logger, toUserIds(crypto, userIds));

        for (const id of userIds) if (this.#preparedAt.has(id)) this.#preparedAt.set(id, performance.now());
    }

    #isPrepared(userId: string): boolean {
        return performance.now() - (this.#preparedAt.get(userId) ?? -Infinity) < PREPARED_FOR_MS;
    }

    #forget(userIds: readonly string[]): void {
        for (const id of userIds) this.#preparedAt.delete(id);
    }

    /** Throws without an answer. The SDK would go on without the devices, and nobody could read the message. */
    async #fetchDevices(userIds: readonly string[]): Promise<void> {
        const before = this.#unansweredQueries;
        await trackUsers(this.client, userIds);
        if (this.#unansweredQueries > before) throw new Failure("offline");

        for (const id of userIds) this.#fetched.add(id);
    }

    #countRequests(): void {
        const processor = cryptoOf(this.client).outgoingRequestProcessor;
        const send = processor.makeOutgoingRequest.bind(processor);

        processor.makeOutgoingRequest = (request, prove) => {
            const sent = request as { type?: number; body: string };
            const field = sent.type === KEYS_CLAIM ? "one_time_keys" : sent.type === KEYS_QUERY && "device_keys";
            const userIds = field ? Object.keys(JSON.parse(sent.body)[field]) : [];
            if (sent.type === KEYS_CLAIM) this.#claimedUsers += userIds.length;

            return send(request, prove)
                .catch((error: unknown) => {
                    if (!isRefusal(error) && sent.type === KEYS_QUERY) this.#unansweredQueries++;
                    throw error;
                })
                .finally(() => this.#reuse.noteChange(userIds));
        };
    }

    #countMessages(): void {
        const { olmMachine } = cryptoOf(this.client);
        const encrypt = olmMachine.encryptRoomEvent.bind(olmMachine);

        olmMachine.encryptRoomEvent = async (room, ...event) => {
            const roomId = room.toString();
            const encrypted = await encrypt(room, ...event).catch((error: unknown) => {
                // The attempt may have used the key up.
                this.#reuse.forget(roomId);
                throw error;
            });

            this.#reuse.noteMessage(roomId, JSON.parse(encrypted).ciphertext);
            return encrypted;
        };
    }

    #report({ roomId }: Room, progress: number | undefined): void {
        if (this.getSnapshot()[roomId] !== progress) this.set({ ...this.getSnapshot(), [roomId]: progress });
    }
}
