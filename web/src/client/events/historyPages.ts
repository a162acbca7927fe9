/** The history of a room, page by page, newest first, decrypted. */
import { Direction, Filter, type MatrixClient, type MatrixEvent } from "matrix-js-sdk";
import { withFailure } from "../request.ts";
import { logged } from "../../model/failureLog.ts";

export interface HistoryPage {
    events: MatrixEvent[];
    /** The token of the next page; null at the beginning of the room. */
    next: string | null;
}

export const without = (types: string[]): Filter =>
    Filter.fromJson(null, "", { room: { timeline: { not_types: types } } });

/** `from`: null starts at the newest message. */
export async function fetchHistoryPage(
    client: MatrixClient,
    roomId: string,
    from: string | null,
    limit = 100,
    omittedTypes?: string[],
): Promise<HistoryPage> {
    const filter = omittedTypes && without(omittedTypes);
    const answer = await withFailure(() =>
        client.createMessagesRequest(roomId, from, limit, Direction.Backward, filter),
    );
    const map = client.getEventMapper({ decrypt: false });
    const events = answer.chunk.map((raw) => map(raw));
    for (const event of events) {
        // Messages that cannot be decrypted remain in the page.
        if (event.isEncrypted()) await client.decryptEventIfNeeded(event).catch(logged("historyPages"));
    }
    // An empty page is not the last one if the server has only fetched events that this user may not see.
    const next = answer.end && answer.end !== from ? answer.end : null;
    return { events, next };
}
