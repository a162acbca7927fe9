/**
 * An invite shares the history of a room (MSC4268), but only with devices that exist at that time. This remembers the
 * invite, so that the person can ask for these keys later. Other clients do not ask, and get them at their first sign-in.
 */
import { HistoryVisibility, type MatrixClient } from "matrix-js-sdk";
import { CryptoEvent } from "matrix-js-sdk/lib/crypto-api/index.js";
import type { Identities } from "../../sdk/identities.ts";
import { signedDevices } from "../../sdk/crypto.ts";
import { Job } from "../job.ts";
import { type Announcements, hasClass } from "./announcements.ts";
import { entryOf, type ConsentStore } from "./consents.ts";
import { cryptoOf, watchInvites } from "../../sdk/internals.ts";
import { logged } from "../../../model/failureLog.ts";

const SHARING: readonly unknown[] = [HistoryVisibility.Shared, HistoryVisibility.WorldReadable];

export class Invites {
    /** Sends the keys to those who had no identity when they were invited, and have one now. */
    readonly deliver: Job;
    #waiting = new Set<string>();

    constructor(
        private readonly client: MatrixClient,
        private readonly identities: Identities,
        private readonly consents: ConsentStore,
        private readonly announcements: Announcements,
        stopped: AbortSignal,
    ) {
        this.deliver = new Job("share the history of a room", stopped, () => this.#deliver());
        client.on(CryptoEvent.DevicesUpdated, (users) => {
            if (users.some((userId) => this.#waiting.has(userId))) this.deliver.schedule();
        });
        // Only invites that were made on the user's own devices count: the server could forge their events.
        watchInvites(this.client, (roomId, userIds, isNewRoom) => {
            if (isNewRoom || this.#sharesHistory(roomId))
                this.#record(roomId, userIds, isNewRoom).catch(logged("invites"));
        });
    }

    async #record(roomId: string, userIds: readonly string[], isNewRoom: boolean): Promise<void> {
        await this.identities.fetch(userIds);
        const entries: Record<string, boolean> = {};
        for (const userId of userIds) {
            const hasIdentity = (await this.identities.find(userId)) !== null;
            // A new room has no history yet.
            if (!hasIdentity || !isNewRoom) entries[entryOf(roomId, userId)] = hasIdentity;
        }
        if (Object.keys(entries).length > 0) await this.consents.put("invites", entries);
        // The job may have read the invites just before, and the person may have signed in since.
        if (Object.values(entries).includes(false)) this.deliver.schedule();
    }

    #sharesHistory(roomId: string): boolean {
        const room = this.client.getRoom(roomId);
        return room?.hasEncryptionStateEvent() === true && SHARING.includes(room.getHistoryVisibility());
    }

    async #deliver(): Promise<void> {
        const { invites } = await this.consents.read();
        const owed = Object.keys(invites)
            .filter((entry) => !invites[entry])
            .map((entry) => entry.split(" ") as [string, string]);
        this.#waiting = new Set(owed.map(([, userId]) => userId));
        if (owed.length > 0) await this.identities.fetch([...this.#waiting]);
        for (const [roomId, userId] of owed) {
            const identity = await this.identities.find(userId);
            if (!identity || (await signedDevices(this.client, userId)).length === 0) continue;
            const members = this.#sharesHistory(roomId)
                ? await this.client.getRoom(roomId)!.getEncryptionTargetMembers()
                : [];
            if (
                members.some((member) => member.userId === userId) &&
                !hasClass(this.client.getRoom(roomId)) &&
                (await this.identities.isFirst(userId, identity)) &&
                (await this.announcements.add(roomId, userId, identity.masterKey))
            )
                await cryptoOf(this.client).shareRoomHistoryWithUser(roomId, userId);
            await this.consents.put("invites", { [entryOf(roomId, userId)]: true });
        }
    }
}
