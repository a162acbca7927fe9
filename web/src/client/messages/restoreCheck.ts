/** Notices that the server was restored, and asks it for the messages that this device shows as sent. */
import { ClientEvent, type MatrixClient, type Room } from "matrix-js-sdk";
import { toFailure } from "../failures.ts";
import { apiPath, request } from "../request.ts";
import { serverNow } from "../serverTime.ts";
import { lostMessages } from "./lostMessages.ts";
import type { SessionOutbox } from "./outbox.ts";
import { logged, logFailure } from "../../model/failureLog.ts";

const STORAGE_KEY = "alphorn.lostMessages";
const LOST_MAX = 500;

type Message = [roomId: string, eventId: string];

interface Known {
    /** The part of sync tokens that changes with a restore. */
    epoch: string;
    /** The time of the last sync in that epoch. */
    syncedAt: number;
    lost: Message[];
}

function read(): Known | null {
    try {
        const known = JSON.parse(localStorage.getItem(STORAGE_KEY) ?? "null") as Known | null;
        return Array.isArray(known?.lost) ? known : null;
    } catch (error) {
        logFailure("restoreCheck", error);
        return null;
    }
}

function write(known: Known): void {
    try {
        localStorage.setItem(STORAGE_KEY, JSON.stringify(known));
    } catch (error) {
        logFailure("restoreCheck", error);
        // It is valid for this page.
    }
}

/** Throws if the server does not tell. */
async function isLost(sdk: MatrixClient, [roomId, eventId]: Message): Promise<boolean> {
    try {
        await request(sdk, "GET", apiPath`/rooms/${roomId}/event/${eventId}`);
        return false;
    } catch (error) {
        if (["not-found", "forbidden"].includes(toFailure(error).kind)) return true;
        throw error;
    }
}

/** A restore loses the newest messages, so the search ends at the first older one that the server has. */
async function lostIn(sdk: MatrixClient, room: Room, syncedAt: number): Promise<Message[]> {
    const own = room
        .getLiveTimeline()
        .getEvents()
        .filter(
            (event) =>
                event.getSender() === room.myUserId && !event.isState() && !event.isRedacted() && event.status === null,
        );
    const lost: Message[] = [];
    for (const event of own.sort((one, other) => other.getTs() - one.getTs()).slice(0, LOST_MAX)) {
        const message: Message = [room.roomId, event.getId() ?? ""];
        if (await isLost(sdk, message)) lost.push(message);
        else if (event.getTs() < syncedAt) break;
    }
    return lost;
}

/** A message that the server has confirmed stays in the outbox until a sync brings it, which after a restore may never happen. */
async function lostFromOutbox(sdk: MatrixClient, outbox: SessionOutbox): Promise<Message[]> {
    const lost: Message[] = [];
    for (const { roomId, eventId } of outbox.getSnapshot())
        if (eventId && (await isLost(sdk, [roomId, eventId]))) lost.push([roomId, eventId]);
    return lost;
}

/** `onLost` is called with a room that has lost messages. Returns a function that stops watching. */
export function watchForRestores(
    sdk: MatrixClient,
    outbox: SessionOutbox,
    onLost: (roomId: string) => void,
): () => void {
    let known = read();
    let isChecking = false;
    // Other sites can bring messages back, so the list is checked once more at each start.
    let isListCurrent = false;
    const show = (lost: Message[]): void => lostMessages.set(new Set(lost.map(([, eventId]) => eventId)));
    show(known?.lost ?? []);
    const check = async (epoch: string): Promise<void> => {
        const [syncedAt, before] = [serverNow(), known?.lost ?? []];
        const [found, lost]: [Message[], Message[]] = [[], []];
        if (known && known.epoch !== epoch) {
            found.push(...(await lostFromOutbox(sdk, outbox)));
            for (const room of sdk.getRooms())
                if (room.getMyMembership() === "join") found.push(...(await lostIn(sdk, room, known.syncedAt)));
        }
        for (const message of before) if (isListCurrent || (await isLost(sdk, message))) lost.push(message);
        known = { epoch, syncedAt, lost: [...lost, ...found].slice(-LOST_MAX) };
        write(known);
        if (found.length > 0 || !isListCurrent) show(known.lost);
        isListCurrent = true;
        if (found[0]) onLost(found[0][0]);
    };
    const onSync = (): void => {
        const epoch = sdk.store.getSyncToken()?.split(".")[1];
        if (!epoch || isChecking) return;
        // The first epoch is noted even without a connection, because the restore may be under way.
        if (known && sdk.getSyncState() !== "SYNCING") return;
        isChecking = true;
        // After a failure, the next sync tries again.
        void check(epoch)
            .catch(logged("restoreCheck"))
            .finally(() => {
                isChecking = false;
            });
    };
    sdk.on(ClientEvent.Sync, onSync);
    onSync();
    return () => void sdk.off(ClientEvent.Sync, onSync);
}
