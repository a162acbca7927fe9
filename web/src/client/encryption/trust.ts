/** How certain the identity of a user or of the sender of a message is. */
import type { MatrixClient, MatrixEvent } from "matrix-js-sdk";
import { CryptoEvent, EventShieldColour, EventShieldReason } from "matrix-js-sdk/lib/crypto-api/index.js";
import { isGuest, isHook } from "../../model/names.ts";
import { throttle, WritableStore, Store, type Readable } from "../../model/store.ts";
import { toFailure } from "../failures.ts";
import { logged, logFailure } from "../../model/failureLog.ts";
import { hasUntrackedMembers, trackUsers } from "../sdk/deviceTracking.ts";

export type PersonTrust =
    | "unknown"
    /** The user has no cross-signing keys. */
    | "no-keys"
    | "not-compared"
    | "compared"
    /** The keys differ from those that were known. */
    | "changed"
    /** The keys have changed although they had been compared. */
    | "changed-after";

export type Shield = "unconfirmed-device" | "changed" | "not-theirs" | "in-clear";

const SHIELDS: Partial<Record<EventShieldReason, Shield>> = {
    [EventShieldReason.UNSIGNED_DEVICE]: "unconfirmed-device",
    [EventShieldReason.UNKNOWN_DEVICE]: "unconfirmed-device",
    [EventShieldReason.VERIFICATION_VIOLATION]: "changed",
    [EventShieldReason.MISMATCHED_SENDER_KEY]: "not-theirs",
    [EventShieldReason.MISMATCHED_SENDER]: "not-theirs",
    [EventShieldReason.SENT_IN_CLEAR]: "in-clear",
};
const MESSAGES_MAX = 2000;
/** In larger rooms, somebody is always signed out, and loading all devices takes long. */
const CHECKED_MEMBERS_MAX = 500;
const CHECK_INTERVAL_MS = 2_000;

class PersonTrustStore extends Store<PersonTrust> {
    constructor(
        private readonly client: MatrixClient,
        private readonly userId: string,
    ) {
        super("unknown");
        client.on(CryptoEvent.UserTrustStatusChanged, (id) => void (id === userId && this.update()));
        client.on(CryptoEvent.DevicesUpdated, (ids) => void (ids.includes(userId) && this.update()));
    }

    protected override onFirstSubscribe(): void {
        void this.update();
    }

    async update(): Promise<void> {
        const crypto = this.client.getCrypto();
        if (!crypto) return;
        try {
            if (!(await crypto.userHasCrossSigningKeys(this.userId, true))) return this.set("no-keys");
            const status = await crypto.getUserVerificationStatus(this.userId);
            const changed = status.wasCrossSigningVerified() ? "changed-after" : "changed";
            if (status.isVerified()) this.set("compared");
            else this.set(status.needsUserApproval || status.wasCrossSigningVerified() ? changed : "not-compared");
        } catch (error) {
            logFailure("trust", error);
            // The last known state remains.
        }
    }
}

export class Trust {
    readonly #people = new Map<string, PersonTrustStore>();
    readonly #messages = new Map<string, WritableStore<Shield | null>>();
    /** The authors of these messages. */
    readonly #authors = new Set<string>();

    constructor(
        private readonly client: MatrixClient,
        private readonly findEvent: (roomId: string, eventId: string) => MatrixEvent | undefined,
    ) {}

    start(): void {
        const again = (userId: string): void => {
            if (userId !== this.client.getUserId() && !this.#authors.has(userId)) return;

            for (const [key, cell] of this.#messages) void this.#loadShield(key, cell);
        };
        this.client.on(CryptoEvent.UserTrustStatusChanged, again);
    }

    person(userId: string): Readable<PersonTrust> {
        let store = this.#people.get(userId);
        if (!store) {
            store = new PersonTrustStore(this.client, userId);
            this.#people.set(userId, store);
        }
        return store;
    }

    /** The warning for a message; usually null. */
    message(roomId: string, eventId: string): Readable<Shield | null> {
        const key = `${roomId} ${eventId}`;
        let cell = this.#messages.get(key);
        if (!cell) {
            cell = new WritableStore<Shield | null>(null);
            this.#messages.set(key, cell);
            void this.#loadShield(key, cell);
            const [oldest] = this.#messages.keys();
            if (this.#messages.size > MESSAGES_MAX && oldest) this.#messages.delete(oldest);
        }
        return cell;
    }

    /** Reports the members who have no device yet, not even a dehydrated one, until the returned function is called. */
    watchMembersWithoutDevices(roomId: string, report: (userIds: string[]) => void): () => void {
        let latest = 0;
        let isWatched = true;
        const update = throttle(() => {
            if (!isWatched) return;
            const run = ++latest;
            // Offline, the last result remains.
            this.#membersWithoutDevices(roomId).then(
                (found) => run === latest && report(found),
                () => undefined,
            );
        }, CHECK_INTERVAL_MS);
        update();
        this.client.on(CryptoEvent.DevicesUpdated, update);
        return () => {
            isWatched = false;
            latest++;
            this.client.off(CryptoEvent.DevicesUpdated, update);
        };
    }

    async #membersWithoutDevices(roomId: string): Promise<string[]> {
        const room = this.client.getRoom(roomId);
        if (!room || room.getInvitedAndJoinedMemberCount() > CHECKED_MEMBERS_MAX) return [];
        const members = (await room.getEncryptionTargetMembers()).map(({ userId }) => userId);
        const ownUserId = this.client.getSafeUserId();
        const others = members.filter(
            (userId) => userId !== ownUserId && !isHook(userId, ownUserId) && !isGuest(userId, ownUserId),
        );
        // Otherwise each check would fetch all devices again.
        if (hasUntrackedMembers(room)) await trackUsers(this.client, others);
        const devices = await this.client.getCrypto()?.getUserDeviceInfo(others, true);
        return devices ? others.filter((userId) => !devices.get(userId)?.size) : [];
    }

    /** Accepts the new keys of a user without comparing them. */
    async acceptKeys(userId: string): Promise<void> {
        const crypto = this.client.getCrypto();
        if (!crypto) return;
        try {
            const status = await crypto.getUserVerificationStatus(userId);
            if (status.wasCrossSigningVerified() && !status.isVerified())
                await crypto.withdrawVerificationRequirement(userId);
            else await crypto.pinCurrentUserIdentity(userId);
            await this.#people.get(userId)?.update();
        } catch (error) {
            throw toFailure(error);
        }
    }

    async #loadShield(key: string, cell: WritableStore<Shield | null>): Promise<void> {
        const [roomId, eventId] = key.split(" ") as [string, string];
        const room = this.client.getRoom(roomId);
        const event = this.findEvent(roomId, eventId);
        if (!room || !event?.isEncrypted()) return;

        const author = event.getSender()!;
        this.#authors.add(author);
        if (hasUntrackedMembers(room)) await trackUsers(this.client, [author]).catch(logged("trust"));
        if (event.isDecryptionFailure()) return;

        const info = await this.client.getCrypto()?.getEncryptionInfoForEvent(event).catch(logged("trust", null));
        const red = info?.shieldColour === EventShieldColour.RED && info.shieldReason !== null;
        const shield = red ? (SHIELDS[info.shieldReason!] ?? null) : null;
        const isExpected =
            shield === "unconfirmed-device" && isGuest(event.getSender() ?? "", this.client.getSafeUserId());
        cell.set(isExpected ? null : shield);
    }
}
