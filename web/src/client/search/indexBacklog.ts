/** The changes of messages that the search index has not taken yet. The index is loaded later than the first sync arrives. */
import type { MatrixClient } from "matrix-js-sdk";
import type { MessageChange } from "../../model/messageChange.ts";
import type { IndexChange } from "../../model/search.ts";
import { Store } from "../../model/store.ts";
import type { MessageSource } from "../history/messageSource.ts";

/** Its value says whether any are waiting. */
export class IndexBacklog extends Store<boolean> {
    readonly #changes = new Map<string, IndexChange>();

    constructor(client: MatrixClient, source: MessageSource) {
        super(false);
        source.onChange((change) => {
            if (client.getRoom(change.roomId)?.hasEncryptionStateEvent()) this.add(withoutText(change));
        });
    }

    /** Of the reports that a room's messages have expired, only the latest counts. */
    add(change: IndexChange): void {
        this.#changes.set(JSON.stringify({ ...change, before: undefined }), change);
        this.set(true);
    }

    take(): IndexChange[] {
        const all = [...this.#changes.values()];

        this.#changes.clear();
        this.set(false);

        return all;
    }
}

function withoutText(change: MessageChange): IndexChange {
    const { kind, roomId } = change;
    if (kind === "deleted") return { kind, roomId, eventId: change.eventId };
    if (kind !== "edited") return change;

    const { event_id: editId, sender, origin_server_ts: at } = change.edit;

    return { kind, roomId, eventId: change.eventId, editId: String(editId), sender: String(sender), at: Number(at) };
}
