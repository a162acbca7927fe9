/** A room on a simulated server, and the real histories of a client in it. Token tN is before event N. */
import { createClient, type IEvent, type MatrixClient } from "matrix-js-sdk";
import { logger } from "matrix-js-sdk/lib/logger.js";
import { SyncApi } from "matrix-js-sdk/lib/sync.js";
import { Histories } from "../src/client/history/histories.ts";
import { MessageSource } from "../src/client/history/messageSource.ts";
import { Reading } from "../src/client/history/reading.ts";
import type { RoomHistory } from "../src/client/history/roomHistory.ts";
import { Unread } from "../src/client/history/unread.ts";
import { logErrorsOnly, type syncPrototype } from "../src/client/sdk/internals.ts";

logErrorsOnly();

export const [ROOM, ME, BEN] = ["!ward:x", "@anna:x", "@ben:x"];

type Raw = Partial<IEvent>;

export class FakeRoom {
    readonly events: Raw[] = [];
    /** The paths and queries of all requests. */
    readonly requests: string[] = [];
    /** Pages omit these. */
    isHidden: (event: Raw) => boolean = () => false;
    /** The next sync has these as the changes in its gap. */
    changes: { events?: Raw[]; limited?: boolean } | undefined;
    isOffline = false;
    /** Added to each page. */
    extra: object = {};
    readonly client: MatrixClient;
    readonly histories: Histories;
    readonly messageSource: MessageSource;
    readonly unread: Unread;
    readonly reading: Reading;
    #syncedTo: number | null = null;

    constructor(private readonly members = 2) {
        const fetchFn = async (url: unknown): Promise<Response> => {
            if (this.isOffline) throw new TypeError("no network");
            const answer = this.#respond(new URL(String(url)));

            return answer ? Response.json(answer) : Response.json({ errcode: "M_NOT_FOUND" }, { status: 404 });
        };

        this.client = createClient({
            baseUrl: "http://x",
            userId: ME,
            accessToken: "t",
            fetchFn,
            timelineSupport: true,
        });
        this.client.clientRunning = true;
        this.histories = new Histories(this.client, () => null);
        this.messageSource = new MessageSource(this.client, this.histories);
        this.unread = new Unread(this.client, this.histories);
        this.reading = new Reading(this.client, this.histories, this.unread, (event) => event.isDecryptionFailure());
    }

    get history(): RoomHistory {
        return this.histories.of(ROOM)!;
    }

    /** Returns the id of the event. */
    add(content: object = {}, more: Raw = {}): string {
        const number = this.events.length;
        const event = { event_id: `$${number}`, type: "m.room.message", sender: BEN, origin_server_ts: number + 1 };

        this.events.push({ ...event, content: { msgtype: "m.text", body: `${number}`, ...content }, ...more });

        return event.event_id;
    }

    /** Like the server, it adds the edit to its message. */
    edit(id: string, body: string, more: Raw = {}): string {
        const relation = { rel_type: "m.replace", event_id: id };
        const edit = this.add({ "m.new_content": { msgtype: "m.text", body }, "m.relates_to": relation }, more);
        const message = this.events[Number(id.slice(1))];
        if (message && !more.sender) message.unsigned = { "m.relations": { "m.replace": this.events.at(-1) } };

        return edit;
    }

    delete(id: string): string {
        const deletion = this.add({}, { type: "m.room.redaction", content: { redacts: id } });
        const unsigned = { redacted_because: this.events.at(-1) };
        Object.assign(this.events[Number(id.slice(1))]!, { content: {}, unsigned });

        return deletion;
    }

    fill(count: number, content: object = {}, more: Raw = {}): void {
        for (let added = 0; added < count; added++) this.add(content, more);
    }

    /** Delivers at most `limit` of the new events. `read`: the event of this user's unthreaded receipt. */
    async sync(limit: number, read?: string): Promise<void> {
        const [since, end] = [this.#syncedTo, this.events.length];
        const from = Math.max(since ?? 0, end - limit);
        const receipt = { type: "m.receipt", content: { [read ?? ""]: { "m.read": { [ME]: { ts: end } } } } };
        const part = {
            timeline: {
                events: structuredClone(this.events.slice(from)),
                limited: from > (since ?? 0),
                prev_batch: `t${from}`,
            },
            "io.alphorn.changes": structuredClone(this.changes),
            ephemeral: { events: read ? [receipt] : [] },
            summary: { "m.joined_member_count": this.members },
        };
        const api = new SyncApi(this.client, {}, { logger }) as unknown as typeof syncPrototype;

        this.#syncedTo = end;
        this.changes = undefined;
        await api.processSyncResponse(
            { oldSyncToken: since === null ? undefined : `t${since}` },
            { next_batch: `t${end}`, rooms: { join: { [ROOM]: part } } },
        );
    }

    #respond({ pathname, searchParams: query, search }: URL): object | undefined {
        const [kind, id] = decodeURIComponent(pathname).split(`${ROOM}/`)[1]!.split("/");
        const number = Number(id?.slice(1));
        this.requests.push(decodeURIComponent(`${pathname}${search}`));

        if (kind === "event") return structuredClone(this.events[number]);
        if (kind === "context")
            return { event: structuredClone(this.events[number]), start: `t${number}`, end: `t${number + 1}` };
        if (kind !== "messages" && kind !== "relations") return {};

        const { not_types: omitted = [], senders } = JSON.parse(query.get("filter") ?? "{}");
        const isReply = (event: Raw): boolean => event.content?.["m.relates_to"]?.event_id === id;
        const isWanted = (event: Raw): boolean =>
            !omitted.includes(event.type) &&
            (senders?.includes(event.sender) ?? true) &&
            (kind === "messages" || isReply(event));
        const isBack = query.get("dir") === "b";
        const chunk: Raw[] = [];
        let at = Number(query.get("from")?.slice(1) ?? this.events.length);
        for (let left = Number(query.get("limit")); left > 0 && at !== (isBack ? 0 : this.events.length);) {
            const event = this.events[isBack ? --at : at++]!;
            if (isWanted(event)) left--;
            if (isWanted(event) && !this.isHidden(event)) chunk.push(structuredClone(event));
        }

        const next = at === (isBack ? 0 : this.events.length) ? undefined : `t${at}`;

        return { chunk, end: next, next_batch: next, ...this.extra };
    }
}
