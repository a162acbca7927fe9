/** Somebody else may have used a colleague's invitation, so a room shows who receives its earlier messages. */
import { EventTimeline, type MatrixClient, type Room } from "matrix-js-sdk";
import { HISTORY_SHARED } from "../../../model/keyRepair.ts";
import { toFailure } from "../../failures.ts";
import { apiPath, request } from "../../request.ts";

export function hasClass(room: Room | null): boolean {
    const event = room?.getLiveTimeline().getState(EventTimeline.FORWARDS)?.getStateEvents("io.alphorn.class", "");
    return Object.values(event?.getContent() ?? {}).some(Boolean);
}

/** Returns false if this user cannot write there. It is not encrypted, so that it notifies nobody. */
export async function announceSharing(
    client: MatrixClient,
    roomId: string,
    userId: string,
    masterKey: string,
): Promise<boolean> {
    const events = client.getRoom(roomId)?.getLiveTimeline().getEvents() ?? [];
    const isKnown = events.some(
        (event) =>
            event.getType() === HISTORY_SHARED &&
            event.getContent().user_id === userId &&
            event.getContent().key === masterKey,
    );
    if (isKnown) return true;
    const path = apiPath`/rooms/${roomId}/send/${HISTORY_SHARED}/${masterKey.replace(/\W/g, "")}`;
    return request(client, "PUT", path, { user_id: userId, key: masterKey }).then(
        () => true,
        (error: unknown) =>
            ["forbidden", "class-rule"].includes(toFailure(error).kind) ? false : Promise.reject(error),
    );
}
