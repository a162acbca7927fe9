/** Message search: unencrypted rooms on the server, encrypted ones on this device. */
import type { MatrixClient } from "matrix-js-sdk";
import { cleanName, localpart } from "../../model/names.ts";
import type { HitKind, SearchDoc } from "../../model/search.ts";
import type { Person } from "../../model/timeline.ts";
import type { AlphornClient } from "../client.ts";
import { isAlertRoom } from "../events/alertRoom.ts";
import { request } from "../request.ts";
import { messageContent, personOf } from "../events/eventToItem.ts";
import { openVault } from "../session/session.ts";
import { Indexer } from "./indexer.ts";
import { LocalIndex } from "./localIndex.ts";
import { logFailure } from "../../model/failureLog.ts";

export interface SearchHit {
    id: string;
    room: string;
    sender: Person;
    at: number;
    text: string;
    kind: HitKind;
}

export interface SearchResults {
    hits: readonly SearchHit[];
    total: number;
    /** The server did not answer: messages of unencrypted rooms are missing. */
    partial: boolean;
    tookMs: number;
}

export interface MessageQuery {
    words: string;
    room: string | null;
    since: number;
}

const LOCAL_MAX = 300;
const SERVER_MAX = 100;
const FILTER_ROOMS_MAX = 500;
const KINDS: Record<string, HitKind> = {
    "m.image": "picture",
    "m.video": "picture",
    "m.audio": "voice",
    "m.file": "file",
};

interface RawHit {
    result?: {
        event_id?: string;
        room_id?: string;
        sender?: string;
        origin_server_ts?: number;
        content?: Record<string, unknown>;
    };
}

export class MessageSearch {
    readonly index = new LocalIndex();
    readonly indexer: Indexer;

    constructor(private readonly client: MatrixClient) {
        this.indexer = new Indexer(client, this.index);
    }

    async start(): Promise<void> {
        await this.indexer.start((await openVault()).sealingKey);
    }

    close(): void {
        this.indexer.stop();
        this.index.close();
    }

    async find(wanted: MessageQuery): Promise<SearchResults> {
        const started = performance.now();
        const [local, open] = await Promise.all([this.#searchLocal(wanted), this.#searchServer(wanted)]);
        const hits = [...local.hits, ...(open?.hits ?? [])].sort((a, b) => b.at - a.at);
        return {
            hits,
            total: local.total + (open?.total ?? 0),
            partial: open === null,
            tookMs: Math.round(performance.now() - started),
        };
    }

    async #searchLocal({ words, room, since }: MessageQuery): Promise<{ hits: SearchHit[]; total: number }> {
        if (room && !this.client.getRoom(room)?.hasEncryptionStateEvent()) return { hits: [], total: 0 };
        const { hits, total } = await this.index
            .find({ words, room, since, limit: LOCAL_MAX })
            .catch(() => ({ hits: [] as SearchDoc[], total: 0 }));
        // Messages of ignored users are omitted.
        const visible = hits.filter((one) => !this.client.isUserIgnored(one.sender));
        return {
            hits: visible.map((one) => ({ ...one, sender: this.#person(one.room, one.sender) })),
            total: total - (hits.length - visible.length),
        };
    }

    /** Returns null if the server did not answer. */
    async #searchServer({ words, room, since }: MessageQuery): Promise<{ hits: SearchHit[]; total: number } | null> {
        const rooms = this.client
            .getRooms()
            .filter(
                (one) =>
                    one.getMyMembership() === "join" &&
                    !one.hasEncryptionStateEvent() &&
                    !one.isSpaceRoom() &&
                    !isAlertRoom(one) &&
                    (!room || one.roomId === room),
            );
        if (rooms.length === 0) return { hits: [], total: 0 };
        const filter = {
            limit: SERVER_MAX,
            ...(rooms.length <= FILTER_ROOMS_MAX ? { rooms: rooms.map((one) => one.roomId) } : {}),
        };
        try {
            const { search_categories } = await request<{
                search_categories: { room_events?: { count?: number; results?: RawHit[] } };
            }>(this.client, "POST", "/search", {
                search_categories: {
                    room_events: {
                        search_term: words,
                        order_by: "recent",
                        filter,
                        event_context: { before_limit: 0, after_limit: 0 },
                    },
                },
            });
            const found = search_categories.room_events;
            const hits = (found?.results ?? []).flatMap((one) => this.#toHit(one) ?? []);
            const wanted = hits.filter((one) => one.at >= since && !this.client.isUserIgnored(one.sender.id));
            return { hits: wanted, total: since > 0 ? wanted.length : Math.max(wanted.length, found?.count ?? 0) };
        } catch (error) {
            logFailure("messageSearch", error);
            return null;
        }
    }

    #toHit({ result }: RawHit): SearchHit | null {
        const { event_id: id, room_id: room, sender, origin_server_ts: at, content } = result ?? {};
        if (!id || !room || !sender || typeof at !== "number" || !content) return null;
        const message = messageContent(content);
        const text =
            message.type === "text"
                ? message.body
                : "file" in message
                  ? message.file.name
                  : typeof content.body === "string"
                    ? content.body
                    : String(content.name ?? content.topic ?? "");
        return {
            id,
            room,
            sender: this.#person(room, sender),
            at,
            text,
            kind: KINDS[String(content.msgtype)] ?? "text",
        };
    }

    #person(roomId: string, userId: string): Person {
        const room = this.client.getRoom(roomId);
        return room ? personOf(room, userId) : { id: userId, name: cleanName(null, localpart(userId)), avatar: null };
    }
}

const instances = new WeakMap<AlphornClient, MessageSearch>();

/** One search for each client. Indexing starts with the first call. */
export function messageSearchOf(client: AlphornClient): MessageSearch {
    let search = instances.get(client);
    if (!search) {
        search = new MessageSearch(client.sdk);
        instances.set(client, search);
        search.start().catch((error: unknown) => logFailure("the index does not start", error));
    }
    return search;
}
