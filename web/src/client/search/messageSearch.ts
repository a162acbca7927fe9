/** Message search: unencrypted rooms on the server, encrypted ones on this device. */
import type { IEvent, MatrixClient } from "matrix-js-sdk";
import { cleanName, localpart } from "../../model/names.ts";
import { matchesWords, type HitKind, type SearchDoc } from "../../model/search.ts";
import type { Person } from "../../model/timeline.ts";
import type { AlphornClient } from "../client.ts";
import { isAlertRoom } from "../events/alertRoom.ts";
import { request } from "../request.ts";
import { personOf } from "../events/eventToItem.ts";
import { expiredBefore } from "../events/messageLifetime.ts";
import type { MessageSource } from "../history/messageSource.ts";
import { openVault } from "../session/session.ts";
import { Indexer } from "./indexer.ts";
import { LocalIndex } from "./localIndex.ts";
import { searchDocOf } from "./searchDoc.ts";
import { logged, logFailure } from "../../model/failureLog.ts";

export interface SearchHit {
    id: string;
    room: string;
    sender: Person;
    at: number;
    text: string;
    kind: HitKind;
    isState?: boolean;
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

interface Found {
    docs: SearchDoc[];
    total: number;
}

const NOTHING: Found = { docs: [], total: 0 };

export class MessageSearch {
    readonly index = new LocalIndex();
    readonly indexer: Indexer;
    private readonly client: MatrixClient;
    readonly #source: MessageSource;

    constructor(client: AlphornClient) {
        [this.client, this.#source] = [client.sdk, client.messageSource];
        this.indexer = new Indexer(client, this.index);

        const key = openVault().then((vault) => vault.sealingKey);
        this.indexer.open(key).catch((error: unknown) => logFailure("the index does not start", error));
        client.stopped.addEventListener("abort", () => {
            this.indexer.stop();
            this.index.close();
        });
    }

    /** A hit as its message is now. Null if that is gone, or does not have the words any more. */
    present<Hit extends Pick<SearchDoc, "id" | "room" | "at" | "text" | "isState">>(
        hit: Hit,
        words: string,
    ): Hit | null {
        const room = this.client.getRoom(hit.room);
        if (hit.isState) return hit;

        const item = this.#source.peek(hit.room, hit.id);
        if (!room || item === null) return null;
        if (item === undefined || (item.content.type === "locked" && !item.content.isEdit))
            return hit.at >= expiredBefore(room) ? hit : null;

        const text = searchDocOf(hit.room, item)?.text ?? "";

        return text === hit.text ? hit : matchesWords(text, words) ? { ...hit, text } : null;
    }

    async find(wanted: MessageQuery): Promise<SearchResults> {
        const started = performance.now();
        const [local, open] = await Promise.all([this.#searchLocal(wanted), this.#searchServer(wanted)]);
        const docs = [...local.docs, ...(open?.docs ?? [])].sort((a, b) => b.at - a.at);
        const hits = docs
            .filter((doc) => !this.client.isUserIgnored(doc.sender))
            .flatMap((doc) => this.present(doc, wanted.words) ?? [])
            .map((doc) => ({ ...doc, sender: this.#person(doc.room, doc.sender) }));
        return {
            hits,
            total: local.total + (open?.total ?? 0) - (docs.length - hits.length),
            partial: open === null,
            tookMs: Math.round(performance.now() - started),
        };
    }

    /** The indexer reports it if the index has failed. */
    async #searchLocal({ words, room, since }: MessageQuery): Promise<Found> {
        if (room && !this.client.getRoom(room)?.hasEncryptionStateEvent()) return NOTHING;

        await this.indexer.flush();
        const found = await this.index
            .find({ words, room, since, limit: LOCAL_MAX })
            .catch(logged("messageSearch", null));

        return found ? { docs: found.hits, total: found.total } : NOTHING;
    }

    /** Returns null if the server did not answer. */
    async #searchServer({ words, room, since }: MessageQuery): Promise<Found | null> {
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
        if (rooms.length === 0) return NOTHING;
        const filter = {
            limit: SERVER_MAX,
            ...(rooms.length <= FILTER_ROOMS_MAX ? { rooms: rooms.map((one) => one.roomId) } : {}),
        };
        try {
            const { search_categories } = await request<{
                search_categories: { room_events?: { count?: number; results?: { result?: Partial<IEvent> }[] } };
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
            const results = found?.results ?? [];
            const all = await Promise.all(results.map(({ result }) => this.#docOf(result ?? {})));
            const docs = all.filter((doc): doc is SearchDoc => doc !== null && doc.at >= since);
            const beyond = since > 0 ? 0 : Math.max(0, (found?.count ?? 0) - results.length);
            return { docs, total: docs.length + beyond };
        } catch (error) {
            logFailure("messageSearch", error);
            return null;
        }
    }

    /** The server also finds the names and topics of rooms. */
    async #docOf(raw: Partial<IEvent>): Promise<SearchDoc | null> {
        const { event_id: id, room_id: room, sender, origin_server_ts: at, content } = raw;
        if (!id || !room || !sender || typeof at !== "number" || !content) return null;
        if (raw.state_key !== undefined)
            return {
                id,
                room,
                sender,
                at,
                text: String(content.name ?? content.topic ?? ""),
                kind: "text",
                edit: 0,
                isState: true,
            };

        const item = await this.#source.adopt(room, raw);

        return item && searchDocOf(room, item);
    }

    #person(roomId: string, userId: string): Person {
        const room = this.client.getRoom(roomId);
        return room ? personOf(room, userId) : { id: userId, name: cleanName(null, localpart(userId)), avatar: null };
    }
}

const instances = new WeakMap<AlphornClient, MessageSearch>();

/** One search for each client. Its index follows changes from the first call on. */
export function messageSearchOf(client: AlphornClient): MessageSearch {
    const search = instances.get(client) ?? new MessageSearch(client);

    instances.set(client, search);

    return search;
}
