/**
 * Before a message is encrypted, each device of each member gets the room's key. In a large room, this prepares a few
 * members at a time, so that the page responds and other rooms can send in between.
 */
import type { MatrixClient, Room } from "matrix-js-sdk";
import { logger } from "matrix-js-sdk/lib/logger.js";
import { Store } from "../../model/store.ts";
import { recipientsToTrack, trackOnDemand, trackUsers } from "./deviceTracking.ts";
import { cryptoOf, toUserIds, type RoomEncryptor } from "./internals.ts";
import { isLargeRoom } from "./largeRooms.ts";
import { Failure, toFailure } from "../failures.ts";

/** `RequestType.KeysQuery`, whose module is not part of the first load. */
const KEYS_QUERY = 1;
const MEMBERS_PER_STEP = 100;
/** Encrypting and sending the key takes the rest of the time. */
const PREPARATION_SHARE = 0.8;

/** The progress from 0 to 1, by the ids of the large rooms whose key is being shared. */
export class KeySharing extends Store<Readonly<Record<string, number | undefined>>> {
    readonly #adapted = new WeakSet<RoomEncryptor>();
    readonly #preparedUsers = new Set<string>();
    #unansweredQueries = 0;

    constructor(private readonly client: MatrixClient) {
        super({});
    }

    /** Call this before the first sync. */
    start(): void {
        this.#countUnansweredQueries();

        const crypto = cryptoOf(this.client);
        const setUp = crypto.onCryptoEvent.bind(crypto);

        crypto.onCryptoEvent = async (room, event) => {
            await setUp(room, event);

            const encryptor = crypto.roomEncryptors[room.roomId];
            if (encryptor && !this.#adapted.has(encryptor)) this.#adapt(encryptor, room);
        };
    }

    #adapt(encryptor: RoomEncryptor, room: Room): void {
        this.#adapted.add(encryptor);
        trackOnDemand(encryptor, room);

        const share = encryptor.ensureEncryptionSession.bind(encryptor);
        encryptor.ensureEncryptionSession = async (...options) => {
            try {
                const userIds = await recipientsToTrack(room);
                await this.#prepare(room, userIds);

                await share(...options);
            } finally {
                this.#report(room, undefined);
            }
        };
    }

    async #prepare(room: Room, userIds: readonly string[]): Promise<void> {
        const crypto = cryptoOf(this.client);
        const waiting = userIds.filter((id) => !this.#preparedUsers.has(id));

        for (let done = 0; done < waiting.length; done += MEMBERS_PER_STEP) {
            this.#report(room, (PREPARATION_SHARE * done) / waiting.length);

            const step = waiting.slice(done, done + MEMBERS_PER_STEP);
            await this.#fetchDevices(step);
            if (isLargeRoom(room)) await crypto.keyClaimManager.ensureSessionsForUsers(logger, toUserIds(crypto, step));

            for (const id of step) this.#preparedUsers.add(id);
        }

        this.#report(room, PREPARATION_SHARE);
    }

    /** The SDK would go on without the devices, and nobody could read the message. */
    async #fetchDevices(userIds: readonly string[]): Promise<void> {
        const before = this.#unansweredQueries;
        await trackUsers(this.client, userIds);

        if (this.#unansweredQueries > before) throw new Failure("offline");
    }

    #countUnansweredQueries(): void {
        const processor = cryptoOf(this.client).outgoingRequestProcessor;
        const send = processor.makeOutgoingRequest.bind(processor);

        processor.makeOutgoingRequest = (request, prove) =>
            send(request, prove).catch((error: unknown) => {
                const isTemporary = ["offline", "too-many"].includes(toFailure(error).kind);
                if (isTemporary && (request as { type?: number }).type === KEYS_QUERY) this.#unansweredQueries++;
                throw error;
            });
    }

    #report(room: Room, share: number | undefined): void {
        const [roomId, progress] = [room.roomId, isLargeRoom(room) ? share : undefined];
        if (this.getSnapshot()[roomId] !== progress) this.set({ ...this.getSnapshot(), [roomId]: progress });
    }
}
