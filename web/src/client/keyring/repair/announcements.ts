/** Somebody else may have used a colleague's invitation, so a room shows who receives its earlier messages. */
import type { ConsentStore } from "./consents.ts";
import { EventTimeline, type MatrixClient, type Room, RoomEvent } from "matrix-js-sdk";
import { HISTORY_SHARED } from "../../../model/keyRepair.ts";
import { toFailure } from "../../failures.ts";
import { apiPath, request } from "../../request.ts";
import { Job } from "../job.ts";
import { serverNow } from "../../serverTime.ts";

const WAIT_MS_MAX = 24 * 3_600_000;
const WAITING_MAX = 100;

export function hasClass(room: Room | null): boolean {
    const event = room?.getLiveTimeline().getState(EventTimeline.FORWARDS)?.getStateEvents("io.alphorn.class", "");
    return Object.values(event?.getContent() ?? {}).some(Boolean);
}

/** Returns false if this user cannot write there. It is not encrypted, so that it notifies nobody. */
async function announce(client: MatrixClient, roomId: string, userId: string, masterKey: string): Promise<boolean> {
    const events = client.getRoom(roomId)?.getLiveTimeline().getEvents() ?? [];
    const isKnown = events.some(
        (event) =>
            event.getType() === HISTORY_SHARED &&
            event.getContent().user_id === userId &&
            event.getContent().key === masterKey,
    );
    if (isKnown) return true;
    const path = apiPath`/rooms/${roomId}/send/${HISTORY_SHARED}/${masterKey.replace(/\W/g, "")}`;
    return request(client, "PUT", path, { user_id: userId, key: masterKey }).then(
        () => true,
        (error: unknown) =>
            ["forbidden", "class-rule"].includes(toFailure(error).kind) ? false : Promise.reject(error),
    );
}

function isUnread(room: Room | null): boolean {
    const last = room
        ?.getLiveTimeline()
        .getEvents()
        .findLast((event) => event.isEncrypted() && !event.getRelation());
    return !!room && !!last && !room.hasUserReadEvent(room.myUserId, last.getId()!);
}

/** Any event marks its room as read by its sender. So an announcement waits while the user has unread messages there. */
export class Announcements {
    readonly sendWaiting: Job;
    readonly #waitingRooms = new Set<string>();

    constructor(
        private readonly client: MatrixClient,
        private readonly consents: ConsentStore,
        stopped: AbortSignal,
    ) {
        this.sendWaiting = new Job("announce shared keys", stopped, () => this.#sendWaiting());
        client.on(RoomEvent.Receipt, (_event, room) => {
            if (this.#waitingRooms.has(room.roomId) && !isUnread(room)) this.sendWaiting.schedule();
        });
    }

    /** Returns false if this user cannot write there. */
    async add(roomId: string, userId: string, masterKey: string): Promise<boolean> {
        const room = this.client.getRoom(roomId);
        if (isUnread(room) && room?.currentState.maySendEvent(HISTORY_SHARED, room.myUserId)) {
            const [{ announcements = {} }, entry] = [await this.consents.read(), `${roomId} ${userId} ${masterKey}`];
            // Each change of the consents has the requests considered again.
            if (entry in announcements) return true;
            if (Object.keys(announcements).length < WAITING_MAX) {
                await this.consents.put("announcements", { [entry]: serverNow() });
                this.sendWaiting.schedule();
                return true;
            }
        }
        return announce(this.client, roomId, userId, masterKey);
    }

    async #sendWaiting(): Promise<void> {
        const { announcements = {} } = await this.consents.read();
        this.#waitingRooms.clear();
        for (const [entry, since = 0] of Object.entries(announcements)) {
            const [roomId, userId, masterKey] = entry.split(" ") as [string, string, string];
            if (isUnread(this.client.getRoom(roomId)) && serverNow() - since < WAIT_MS_MAX)
                this.#waitingRooms.add(roomId);
            else {
                await announce(this.client, roomId, userId, masterKey);
                await this.consents.put("announcements", { [entry]: undefined });
            }
        }
    }
}
