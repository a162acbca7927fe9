/** Leaves rooms and deletes the data that refers to them. */
import type { MatrixClient } from "matrix-js-sdk";
import { withFailure } from "../request.ts";
import { logged } from "../../model/failureLog.ts";

export class RoomLeaver {
    constructor(private readonly client: MatrixClient) {}

    /** Leaves a room, and removes it from the list of direct chats. */
    async leave(roomId: string): Promise<void> {
        await withFailure(() => this.client.leave(roomId));
        const all = (this.client.getAccountData("m.direct" as never)?.getContent() ?? {}) as Record<string, unknown>;
        const rest: Record<string, unknown> = {};
        let changed = false;
        for (const [userId, rooms] of Object.entries(all)) {
            const remaining = Array.isArray(rooms) ? rooms.filter((one) => one !== roomId) : rooms;
            if (Array.isArray(rooms) && Array.isArray(remaining) && remaining.length < rooms.length) changed = true;
            rest[userId] = remaining;
        }
        // Failures are ignored: the room has been left already.
        if (changed) await this.client.setAccountData("m.direct" as never, rest as never).catch(logged("leaveRoom"));
    }
}
