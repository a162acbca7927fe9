/** What concerns all of a user's chats: threads, read marks, and the chat for notes. */
import { ClientPrefix, ReceiptType, type IEvent } from "matrix-js-sdk";
import { isUnread, type RoomSummary } from "../../model/roomSummary.ts";
import type { MessageItem } from "../../model/timeline.ts";
import type { AlphornClient } from "../client.ts";
import { apiPath, request } from "../request.ts";
import { eventToItem } from "../events/eventToItem.ts";
import { createRoom } from "./createRoom.ts";
import { RoomTags } from "./roomTags.ts";

const NOTES = "io.alphorn.notes";
const AT_ONCE = 4;

declare module "matrix-js-sdk" {
    interface AccountDataEvents {
        [NOTES]: { room_id: string };
    }
}

export const joinedChats = (client: AlphornClient): RoomSummary[] =>
    client.rooms.getSnapshot().filter((room) => room.membership === "join" && !room.isSpace);

async function forEach<T>(items: readonly T[], work: (item: T) => Promise<void>): Promise<void> {
    for (let at = 0; at < items.length; at += AT_ONCE) await Promise.all(items.slice(at, at + AT_ONCE).map(work));
}

/** The receipts are private, so senders do not take their messages for read. */
export function markAllRead(client: AlphornClient): Promise<void> {
    return forEach(
        joinedChats(client).filter((room) => isUnread(room) || room.unread > 0),
        async ({ id, markedUnread }) => {
            await client.sdk.sendReadReceipt(
                client.sdk.getRoom(id)?.getLastLiveEvent() ?? null,
                ReceiptType.ReadPrivate,
                true,
            );
            if (markedUnread) await new RoomTags(client.sdk).setMarkedUnread(id, false);
        },
    );
}

/** A chat that somebody else has entered is not for notes any more. */
export async function openNotes({ sdk }: AlphornClient, name: string): Promise<string> {
    const room = sdk.getRoom(sdk.getAccountData(NOTES)?.getContent().room_id);
    const services = room?.currentState
        .getStateEvents("io.element.functional_members", "")
        ?.getContent().service_members;
    if (room?.getMyMembership() === "join" && room.getInvitedAndJoinedMemberCount() <= 1 + (services?.length ?? 0))
        return room.roomId;
    const id = await createRoom(sdk, { name, invite: [], encrypted: true, joinAccess: "invited", space: null });
    await sdk.setAccountData(NOTES, { room_id: id });
    return id;
}

export interface OwnThreads {
    threads: { room: RoomSummary; root: MessageItem; isUnread: boolean }[];
    searched: number;
    hasMore: boolean;
}

/** Looks into the `limit` most recent chats, for as many threads of each. */
export async function fetchOwnThreads(client: AlphornClient, limit: number): Promise<OwnThreads> {
    const [{ sdk }, chats] = [client, joinedChats(client)];
    const found: OwnThreads = { threads: [], searched: 0, hasMore: chats.length > limit };
    await forEach(chats.slice(0, limit), async (summary) => {
        const [room, path] = [sdk.getRoom(summary.id), apiPath`/rooms/${summary.id}/threads`];
        if (!room) return;
        const page = await request<{ chunk: IEvent[]; next_batch?: string }>(
            sdk,
            "GET",
            path,
            undefined,
            { include: "participated", limit },
            ClientPrefix.V1,
        );
        found.searched += 1;
        found.hasMore ||= !!page.next_batch;
        for (const raw of page.chunk) {
            const event = sdk.getEventMapper()({ ...raw, room_id: summary.id });
            await sdk.decryptEventIfNeeded(event);
            const root = eventToItem(sdk, room, event);
            if (root?.kind === "message")
                found.threads.push({
                    room: summary,
                    root,
                    isUnread: room.getThreadUnreadNotificationCount(raw.event_id) > 0,
                });
        }
    });
    found.threads.sort((a, b) => (b.root.thread?.lastAt ?? 0) - (a.root.thread?.lastAt ?? 0));
    return found;
}
