/** The database of a session: unsent messages, and what can be read without a server. It is deleted at sign-out. */

import type { DBSchema, IDBPDatabase } from "idb";
import { deleteDatabase, openDatabase, runTransaction, type UpgradeTransaction } from "./database.ts";
import { logged, logFailure } from "../model/failureLog.ts";

/** Encrypted with the key of the session. */
export interface SealedData {
    iv: Uint8Array<ArrayBuffer>;
    data: ArrayBuffer;
}

/** An event of the outbox, except what is `sealed`: see `outbox/records.ts`. */
export interface OutboxRecord {
    order?: number;
    txnId: string;
    roomId: string;
    state: "waiting" | "sent" | "refused" | "withdrawn";
    createdAt: number;
    notBefore?: number;
    sendAt?: number;
    eventId: string | null;
    refusal: { errcode: string; reason: string } | null;
    tried: boolean;
    /** Version 1.2 did not store it. */
    revision?: number;
    sealed: SealedData;
}

/** A response to `/sync`. */
export interface JournalEntry {
    /** The token of the request. */
    since: string;
    next: string;
    body: string;
    at: number;
    /** The SDK has processed the response, including the messages to this device. */
    taken: boolean;
}

export type Event = Record<string, unknown>;

/** Where an event of a room's history is: see `history/history.ts`. */
export interface EventRow {
    room: string;
    segment: number;
    place: number;
    id: string;
    event: Event;
    /** The id of the event directly before it; null if that is not known. Version 1.1 did not store it. */
    previous?: string | null;
    /** The time of an event that has something to lose by expiry. */
    at?: number;
    /** The id of the event that it edits or deletes, or of the edit that it carries. */
    target?: string;
}

export type EventKey = [room: string, segment: number, place: number];

export interface SegmentRow {
    room: string;
    segment: number;
    /** The first and the last place in use. */
    first: number;
    last: number;
    /** Where version 1.1 continued before the first event. */
    before: { segment: number; place: number } | null;
    /** The room has no events before the first one. */
    whole?: boolean;
    bytes: number;
    usedAt: number;
}

/** A pagination token of the server. */
export interface TokenRow {
    room: string;
    token: string;
    segment: number;
    /** The token is before the event with this place. */
    place: number;
}

export interface SessionSchema extends DBSchema {
    keys: { key: string; value: { name: string; key: CryptoKey } };
    outbox: { key: number; value: OutboxRecord; indexes: { txn: string } };
    /** Files of the outbox. */
    blobs: { key: [string, string]; value: SealedData & { txnId: string; part: string } };
    /** Cached responses. */
    answers: { key: string; value: { key: string; body: string | Uint8Array; at: number } };
    journal: { key: string; value: JournalEntry };
    events: {
        key: EventKey;
        value: EventRow;
        indexes: { id: [string, string]; at: [string, number]; target: [string, string] };
    };
    /** While rows of version 1.2 remain to be cleaned: the last one that has been. */
    progress: { key: "events"; value: { after: EventKey | null } };
    tokens: { key: [string, string]; value: TokenRow; indexes: { place: [string, number, number] } };
    segments: { key: [string, number]; value: SegmentRow };
    /** Member events of senders. */
    people: { key: [string, string]; value: { room: string; user: string; event: Event } };
}

export type SessionDatabase = IDBPDatabase<SessionSchema>;

// Part of the format: databases of earlier versions have these names.
const databaseName = (user: string, device: string): string => `alphorn-kept:${user}:${device}`;

export function openSessionDatabase(factory: IDBFactory, user: string, device: string): Promise<SessionDatabase> {
    return openDatabase<SessionSchema>(factory, databaseName(user, device), createStores, indexChanges);
}

function createStores(database: SessionDatabase): void {
    database.createObjectStore("keys", { keyPath: "name" });
    database
        .createObjectStore("outbox", { keyPath: "order", autoIncrement: true })
        .createIndex("txn", "txnId", { unique: true });
    database.createObjectStore("blobs", { keyPath: ["txnId", "part"] });
    database.createObjectStore("answers", { keyPath: "key" });
    database.createObjectStore("journal", { keyPath: "since" });
    database.createObjectStore("events", { keyPath: ["room", "segment", "place"] }).createIndex("id", ["room", "id"]);
    database
        .createObjectStore("tokens", { keyPath: ["room", "token"] })
        .createIndex("place", ["room", "segment", "place"]);
    database.createObjectStore("segments", { keyPath: ["room", "segment"] });
    database.createObjectStore("people", { keyPath: ["room", "user"] });
}

/** `history/earlierRows.ts` gives the existing rows the fields of these indexes. */
function indexChanges(database: SessionDatabase, transaction: UpgradeTransaction<SessionSchema>): void {
    const events = transaction.objectStore("events");
    events.createIndex("at", ["room", "at"]);
    events.createIndex("target", ["room", "target"]);

    database.createObjectStore("progress").put({ after: null }, "events").catch(logged("sessionDatabase"));
}

/** About the size of a burst of new messages. */
const PROBE_BYTES = 256 * 1024;

/** Tries to write, because browsers only estimate the free space. */
export async function hasFreeSpace(database: SessionDatabase): Promise<boolean> {
    const body = new Uint8Array(PROBE_BYTES);
    const key = "room";
    try {
        await runTransaction(
            database,
            ["answers"],
            "readwrite",
            (transaction) => transaction.objectStore("answers").put({ key, body, at: 0 }),
            "strict",
        );
        await database.delete("answers", key);
        return true;
    } catch (error) {
        logFailure("sessionDatabase", error);
        return false;
    }
}

export function deleteSessionDatabase(factory: IDBFactory, user: string, device: string): Promise<void> {
    return deleteDatabase(factory, databaseName(user, device));
}
