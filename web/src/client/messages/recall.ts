/** Finds out whether the server has an event that the user took back after an attempt without a result. */
import type { IEvent, MatrixClient } from "matrix-js-sdk";
import type { Transport } from "../../continuity/outbox/item.ts";
import { OUTBOX_ID } from "../../model/sendingMarks.ts";
import { apiPath, request } from "../request.ts";
import { scheduledMessagesOf } from "./scheduledMessages.ts";

const PAGE = 100;
const PAGES_MAX = 10;
/** A device that starts without a server has only its own clock. */
const CLOCK_ERROR_MS = 3_600_000;

type Withdrawn = Parameters<Transport["recall"]>[0];

export async function recall(client: MatrixClient, item: Withdrawn): Promise<string | null> {
    if (item.sendAt !== undefined && (await scheduledMessagesOf(client).withdraw(item.txnId))) return null;

    const filter = JSON.stringify({ senders: [client.getSafeUserId()] });
    const path = apiPath`/rooms/${item.roomId}/messages`;
    let from: string | undefined;

    for (let page = 0; page < PAGES_MAX; page++) {
        const query = { dir: "b", limit: PAGE, filter, ...(from && { from }) };
        const { chunk, end } = await request<{ chunk: IEvent[]; end?: string }>(client, "GET", path, undefined, query);
        for (const event of chunk) if (await isEventOf(client, item, event)) return event.event_id;

        if (!end || chunk.some((event) => event.origin_server_ts < item.createdAt - CLOCK_ERROR_MS)) break;
        from = end;
    }
    return null;
}

/** The server sends a scheduled message with a transaction id of its own. */
async function isEventOf(client: MatrixClient, item: Withdrawn, raw: IEvent): Promise<boolean> {
    if (item.sendAt === undefined) return raw.unsigned?.transaction_id === item.txnId;
    if (raw.origin_server_ts < item.sendAt - CLOCK_ERROR_MS) return false;

    const event = client.getEventMapper()({ ...raw, room_id: item.roomId });
    await client.decryptEventIfNeeded(event);
    return event.getOriginalContent()[OUTBOX_ID] === item.txnId;
}
