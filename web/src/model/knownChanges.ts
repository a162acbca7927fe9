/** The changes of messages that this page has been told of. Each store asks it before it writes, so a late copy is refused. */
import type { FileOwner } from "./fileOwner.ts";
import { isFileGone, RoomChanges } from "./remains.ts";

export class KnownChanges {
    readonly #rooms = new Map<string, RoomChanges>();

    of(roomId: string): RoomChanges {
        const changes = this.#rooms.get(roomId) ?? new RoomChanges(roomId);
        this.#rooms.set(roomId, changes);

        return changes;
    }

    /** For one piece of work, which adds what its events prove. */
    forkOf(roomId: string): RoomChanges {
        return new RoomChanges(roomId, this.of(roomId));
    }

    isFileGone(url: string, owner: FileOwner): boolean {
        return isFileGone(url, owner, this.of(owner.roomId));
    }
}
