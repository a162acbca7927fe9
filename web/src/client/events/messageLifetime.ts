/** How long messages of a room are visible. */
import { Method, type MatrixClient, type Room } from "matrix-js-sdk";
import {
    effectiveLifetime,
    lifetimeOf,
    NO_LIFETIMES,
    RETENTION_TYPES,
    parseServerLifetimes,
    type ServerLifetimes,
} from "../../model/messageLifetime.ts";
import { WritableStore } from "../../model/store.ts";
import { logged } from "../../model/failureLog.ts";
import { serverNow } from "../serverTime.ts";

/** The server's limits for all rooms. The device stores them, because messages also expire without the server. */
export const serverLifetimes = new WritableStore<ServerLifetimes>(NO_LIFETIMES);

/** Returns false, and changes nothing, if the server does not answer. */
export async function fetchServerLifetimes(client: MatrixClient): Promise<boolean> {
    const path = "/org.matrix.msc1763/retention/configuration";
    const answer = await client.http
        .authedRequest<unknown>(Method.Get, path, undefined, undefined, { prefix: "/_matrix/client/unstable" })
        .catch(logged("messageLifetime", null));
    if (answer === null) return false;
    const found = parseServerLifetimes(answer);
    if (JSON.stringify(found) !== JSON.stringify(serverLifetimes.getSnapshot())) serverLifetimes.set(found);
    return true;
}

/** The lifetime that the room itself sets. The server uses the first of these events that exists, too. */
export function ownLifetime(room: Room): number | null {
    for (const type of RETENTION_TYPES) {
        const event = room.currentState.getStateEvents(type, "");
        if (event && !event.isRedacted()) return lifetimeOf(event.getContent());
    }
    return null;
}

/** The effective lifetime of messages in a room. */
export function roomLifetime(room: Room): number | null {
    return classLifetime(room) ?? effectiveLifetime(ownLifetime(room), serverLifetimes.getSnapshot());
}

/** Messages of the room with an earlier time have expired. */
export function expiredBefore(room: Room): number {
    return serverNow() - (roomLifetime(room) ?? Infinity);
}

/** The lifetime that the class of a room sets. */
function classLifetime(room: Room): number | null {
    return serverLifetimes.getSnapshot().byClass?.[room.roomId] ?? null;
}
