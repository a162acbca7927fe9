/** Unsent events that change other messages: reactions, edits, deletions. */
import type { PendingEvent } from "../messages/outbox.ts";

export interface PendingChanges {
    reactions: ReadonlyMap<string, { key: string; txnId: string }[]>;
    edits: ReadonlyMap<string, PendingEvent>;
    redacted: ReadonlySet<string>;
}

interface Relation {
    rel_type?: string;
    event_id?: string;
    key?: string;
}

export function relationOf(item: PendingEvent): Relation {
    return (item.content["m.relates_to"] as Relation | undefined) ?? {};
}

export function pendingChangesIn(items: readonly PendingEvent[], roomId: string): PendingChanges {
    const reactions = new Map<string, { key: string; txnId: string }[]>();
    const edits = new Map<string, PendingEvent>();
    const redacted = new Set<string>();
    for (const item of items) {
        if (item.roomId !== roomId || item.state === "refused") continue;
        const { rel_type, event_id, key } = relationOf(item);
        if (item.type === "m.room.redaction") redacted.add(String(item.content.redacts));
        else if (!event_id) continue;
        else if (rel_type === "m.annotation" && key)
            reactions.set(event_id, [...(reactions.get(event_id) ?? []), { key, txnId: item.txnId }]);
        else if (rel_type === "m.replace") edits.set(event_id, item);
    }
    return { reactions, edits, redacted };
}
