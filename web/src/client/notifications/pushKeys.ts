/** Puts the newest message key of each sender aside, so that the service worker can decrypt while the client is closed. */
import { type MatrixClient, type MatrixEvent, MatrixEventEvent } from "matrix-js-sdk";
import { PUSH_KEYS_ENTRY, type PushKey } from "../../model/push.ts";
import { openVault } from "../session/session.ts";
import { cryptoOf } from "../sdk/internals.ts";
import { logged } from "../../model/failureLog.ts";

const KEYS_MAX = 1_000;
const FIRST_EXPORT_MS = 500;
/** An export reads all keys of the store. The next one waits this many times as long as the last one took. */
const PAUSE_FACTOR = 50;

type Sighting = Omit<PushKey, "exported"> & { at: number };
type StoredKey = PushKey & { at: number };

const slotOf = ({ roomId, sender }: Sighting): string => `${roomId} ${sender}`;

function sightingOf(event: MatrixEvent): Sighting | null {
    const [roomId, sender, sessionId] = [event.getRoomId(), event.getSender(), event.getWireContent().session_id];
    const isUsable = roomId && sender && typeof sessionId === "string" && !event.isDecryptionFailure();
    return isUsable ? { roomId, sender, sessionId, at: event.getTs() } : null;
}

export async function removePushKeys(): Promise<void> {
    await (await openVault()).remove(PUSH_KEYS_ENTRY);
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
            await save(client, sightings, () => stopped).catch(logged("pushKeys"));
            pauseMs = Math.max(FIRST_EXPORT_MS, (performance.now() - started) * PAUSE_FACTOR);
            timer = undefined;
            schedule();
        }, pauseMs);
    };
    const note = (event: MatrixEvent): void => {
        const seen = sightingOf(event);
        if (!seen || seen.sender === client.getUserId() || seen.at < (pending.get(slotOf(seen))?.at ?? 0)) return;
        pending.set(slotOf(seen), seen);
        schedule();
    };
    for (const room of client.getRooms())
        for (const event of room.getLiveTimeline().getEvents()) if (event.getClearContent()) note(event);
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
    const newest = [...keys.values()].sort((a, b) => b.at - a.at).slice(0, KEYS_MAX);
    if (!isStopped()) await vault.put(PUSH_KEYS_ENTRY, newest);
}
