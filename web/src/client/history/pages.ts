/** The requests for pages of a room's or a thread's history. Events are in the timeline's order. */
import { ClientPrefix, Direction, Filter, type IEvent, type MatrixClient } from "matrix-js-sdk";
import { UNPROVEN } from "../../continuity/history/history.ts";
import { apiPath, request, withFailure } from "../request.ts";

export const EVENTS_PER_PAGE = 100;

type Raw = Partial<IEvent>;

export interface Page {
    events: Raw[];
    /** The member events of their senders. */
    members: Raw[];
    /** Continues in the same direction. Null if the server has no more. */
    next: string | null;
    /** It comes from this device, which cannot prove that nothing is missing. */
    isUnproven: boolean;
    isFiltered: boolean;
}

export interface Context {
    events: Raw[];
    members: Raw[];
    before: string | null;
    after: string;
}

export type Towards = "older" | "newer";

const DIRECTIONS = { older: Direction.Backward, newer: Direction.Forward };

const without = (types: string[]): Filter => Filter.fromJson(null, "", { room: { timeline: { not_types: types } } });

/** `from`: null starts at the newest event. */
export async function fetchRoomPage(
    client: MatrixClient,
    roomId: string,
    from: string | null,
    towards: Towards,
    omittedTypes: readonly string[],
): Promise<Page> {
    const filter = omittedTypes.length > 0 ? without([...omittedTypes]) : undefined;
    const answer = await withFailure(() =>
        client.createMessagesRequest(roomId, from, EVENTS_PER_PAGE, DIRECTIONS[towards], filter),
    );

    return {
        ...toPage(answer.chunk, towards, from, answer.end),
        members: answer.state ?? [],
        isUnproven: UNPROVEN in answer,
        isFiltered: filter !== undefined,
    };
}

/** It also has the edits of the replies, and the reactions to them. */
export async function fetchThreadPage(
    client: MatrixClient,
    roomId: string,
    root: string,
    from: string,
    towards: Towards,
): Promise<Page> {
    const path = apiPath`/rooms/${roomId}/relations/${root}`;
    const query = { from, dir: DIRECTIONS[towards], limit: EVENTS_PER_PAGE, recurse: true };
    const answer = await request<{ chunk: Raw[]; next_batch?: string }>(
        client,
        "GET",
        path,
        undefined,
        query,
        ClientPrefix.V1,
    );

    return toPage(answer.chunk, towards, from, answer.next_batch);
}

/** An event with up to `limit` others around it. */
export async function fetchContext(
    client: MatrixClient,
    roomId: string,
    eventId: string,
    limit: number,
): Promise<Context> {
    const path = apiPath`/rooms/${roomId}/context/${eventId}`;
    const query = { limit, filter: JSON.stringify({ lazy_load_members: true }) };
    const answer = await request<{
        event: Raw;
        events_before?: Raw[];
        events_after?: Raw[];
        state?: Raw[];
        start?: string;
        end: string;
    }>(client, "GET", path, undefined, query);

    return {
        events: [...(answer.events_before ?? []).toReversed(), answer.event, ...(answer.events_after ?? [])],
        members: (answer.state ?? []).filter((event) => event?.type === "m.room.member"),
        before: answer.start ?? null,
        after: answer.end,
    };
}

/** This user's reactions among the events that follow one. The server examines about a thousand for each page. */
export async function fetchOwnReactions(
    client: MatrixClient,
    roomId: string,
    eventId: string,
    pages: number,
): Promise<Raw[]> {
    const filter = JSON.stringify({ types: ["m.reaction"], senders: [client.getSafeUserId()] });
    const found: Raw[] = [];

    let from: string | undefined = (await fetchContext(client, roomId, eventId, 0)).after;
    for (let left = pages; from && left > 0; left--) {
        const query = { from, dir: Direction.Forward, limit: EVENTS_PER_PAGE, filter };
        const page: { chunk: Raw[]; end?: string } = await request(
            client,
            "GET",
            apiPath`/rooms/${roomId}/messages`,
            undefined,
            query,
        );
        found.push(...page.chunk);
        from = page.end;
    }

    return found;
}

export function fetchEvent(client: MatrixClient, roomId: string, eventId: string): Promise<Raw> {
    return request(client, "GET", apiPath`/rooms/${roomId}/event/${eventId}`);
}

/** An empty page need not be the last one. */
function toPage(chunk: Raw[], towards: Towards, from: string | null, next: string | undefined): Page {
    return {
        events: towards === "older" ? chunk.toReversed() : chunk,
        members: [],
        next: next && next !== from ? next : null,
        isUnproven: false,
        isFiltered: false,
    };
}
