/** Messages between the page and the worker of the search index. */
import type { IndexChange, MessageRef, SearchDoc, SearchResult, SearchQuery } from "./search.ts";

/** How much of a room has been indexed. */
export interface RoomProgress {
    /** The token for older messages. Null at the beginning of the room, and if nothing has been indexed. */
    from: string | null;
    /** The timestamps of the oldest and newest indexed message. */
    oldest: number;
    newest: number;
    /** The room is indexed completely. */
    complete: boolean;
    /** Without it, the room is read again back to `oldest`: its messages may have missed changes, or their keys. */
    isChecked?: boolean;
    /** Earlier messages were removed because they had expired. */
    expiredBefore?: number;
}

export type IndexRequest =
    | { id: number; type: "open"; key: CryptoKey }
    | { id: number; type: "apply"; changes: readonly IndexChange[]; docs: readonly SearchDoc[] }
    | { id: number; type: "progress"; room: string; progress: RoomProgress }
    | { id: number; type: "find"; query: SearchQuery };

export interface IndexState {
    size: number;
    /** The number of messages without their key, by room. */
    locked: Record<string, number>;
    /** Earlier messages did not fit. */
    prunedBefore: number;
}

export interface IndexResponse {
    id: number;
    state?: IndexState;
    /** For `open`. */
    rooms?: Record<string, RoomProgress>;
    /** For `open` and `apply`: messages that have lost their text to an edit, and have to be added again. */
    outdated?: MessageRef[];
    found?: SearchResult;
    failed?: true;
}
