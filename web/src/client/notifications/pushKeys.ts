/** Puts the newest message key of each sender aside, so that the service worker can decrypt while the client is closed. */
import { type MatrixClient, type MatrixEvent, MatrixEventEvent, type Room } from "matrix-js-sdk";
import type { KnownChanges } from "../../model/knownChanges.ts";
import { PUSH_KEYS_ENTRY, type PushKey } from "../../model/push.ts";
import { openVault } from "../session/session.ts";
import { cryptoOf } from "../sdk/internals.ts";
import { logged } from "../../model/failureLog.ts";

const KEYS_MAX = 1_000;
const FIRST_EXPORT_MS = 500;
/** An export reads all keys of the store. The next one waits this many times as long as the last one took. */
const PAUSE_FACTOR = 50;

/** The message for which a key was put aside. Version 1.2 did not store its id. */
type Sighting = Omit<PushKey, "exported"> & { at: number; eventId?: string };
type StoredKey = Sighting & PushKey;

const changesOf = new WeakMap<MatrixClient, KnownChanges>();
const roomReaders = new WeakMap<MatrixClient, (room: Room) => void>();
let queue: Promise<unknown> = Promise.resolve();

/** The stored keys are read and written as a whole, by one caller at a time. */
function inTurn(work: () => Promise<void>): Promise<void> {
    const turn = queue.then(work);
    queue = turn.catch(logged("pushKeys"));
    return turn;
}

const slotOf = ({ roomId, sender }: Sighting): string => `${roomId} ${sender}`;

function sightingOf(event: MatrixEvent): Sighting | null {
    const [roomId, sender, sessionId] = [event.getRoomId(), event.getSender(), event.getWireContent().session_id];
    const isUsable = roomId && sender && typeof sessionId === "string" && !event.isDecryptionFailure();
    return isUsable ? { roomId, sender, sessionId, at: event.getTs(), eventId: event.getId() } : null;
}

function isGone(client: MatrixClient, { roomId, at, eventId = "" }: Sighting): boolean {
    const changes = changesOf.get(client)?.of(roomId);
    return changes !== undefined && (changes.hasExpired({ origin_server_ts: at }) || changes.isDeleted(eventId));
}

export function removePushKeys(): Promise<void> {
    return inTurn(async () => (await openVault()).remove(PUSH_KEYS_ENTRY));
}

/** Removes the keys whose message is gone. One that a living message of the timeline uses is put aside again. */
export function cleanPushKeys(client: MatrixClient, changes: KnownChanges, dropped: readonly string[]): Promise<void> {
    changesOf.set(client, changes);

    return inTurn(async () => {
        const vault = await openVault();
        const keys = (await vault.get<StoredKey[]>(PUSH_KEYS_ENTRY)) ?? [];
        const ended = keys.filter((key) => dropped.includes(key.roomId) || isGone(client, key));
        if (ended.length === 0) return;

        const living = keys.filter((key) => !ended.includes(key));
        await vault.put(PUSH_KEYS_ENTRY, living);

        for (const room of new Set(ended.map(({ roomId }) => client.getRoom(roomId))))
            if (room?.getMyMembership() === "join") roomReaders.get(client)?.(room);
    });
}

/** Returns a function that stops it. */
export function keepPushKeys(client: MatrixClient): () => void {
    const pending = new Map<string, Sighting>();
    let timer: ReturnType<typeof setTimeout> | undefined;
    let pauseMs = FIRST_EXPORT_MS;
    let stopped = false;
    const schedule = (): void => {
        if (stopped || pending.size === 0) return;
        timer ??= setTimeout(async () => {
            const started = performance.now();
            const sightings = [...pending.values()];
            pending.clear();
            await inTurn(() => save(client, sightings, () => stopped)).catch(logged("pushKeys"));
            pauseMs = Math.max(FIRST_EXPORT_MS, (performance.now() - started) * PAUSE_FACTOR);
            timer = undefined;
            schedule();
        }, pauseMs);
    };
    const note = (event: MatrixEvent): void => {
        const seen = sightingOf(event);
        if (!seen || seen.sender === client.getUserId() || seen.at < (pending.get(slotOf(seen))?.at ?? 0)) return;
        if (isGone(client, seen)) return;
        pending.set(slotOf(seen), seen);
        schedule();
    };
    const readRoom = (room: Room): void => {
        for (const event of room.getLiveTimeline().getEvents()) if (event.getClearContent()) note(event);
    };
    for (const room of client.getRooms()) readRoom(room);
    roomReaders.set(client, readRoom);
    client.on(MatrixEventEvent.Decrypted, note);
    return () => {
        stopped = true;
        clearTimeout(timer);
        client.off(MatrixEventEvent.Decrypted, note);
    };
}

async function save(client: MatrixClient, sightings: Sighting[], isStopped: () => boolean): Promise<void> {
    const vault = await openVault();
    const keys = new Map(((await vault.get<StoredKey[]>(PUSH_KEYS_ENTRY)) ?? []).map((key) => [slotOf(key), key]));
    const fresh = sightings.filter((seen) => {
        const known = keys.get(slotOf(seen));
        return !known || (known.sessionId !== seen.sessionId && known.at <= seen.at);
    });
    if (fresh.length === 0) return;
    const wanted = new Set(fresh.map((seen) => seen.sessionId));
    const { olmMachine } = cryptoOf(client);
    const text = await olmMachine.exportRoomKeys((session) => wanted.has(session.sessionId));
    const all = JSON.parse(text) as { room_id: string; session_id: string }[];
    for (const seen of fresh) {
        const exported = all.find((key) => key.room_id === seen.roomId && key.session_id === seen.sessionId);
        if (exported) keys.set(slotOf(seen), { ...seen, exported });
    }
    const living = [...keys.values()].filter((key) => !isGone(client, key));
    const newest = living.sort((a, b) => b.at - a.at).slice(0, KEYS_MAX);
    if (!isStopped()) await vault.put(PUSH_KEYS_ENTRY, newest);
}
