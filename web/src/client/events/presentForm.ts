/** What a message says at present: the one rule for edits, deletions, erasures and lifetimes. */
import type { MatrixEvent, Room } from "matrix-js-sdk";
import { isIncomplete, REMOVED } from "../../model/remains.ts";
import type { LockedReason } from "../../model/timeline.ts";
import { expiredBefore } from "./messageLifetime.ts";

export type PresentForm =
    | { state: "expired" | "deleted"; edit: null }
    /** With `edit`, it is the edit that cannot be read. The text before it is wrong, and must not stand in. */
    | { state: "locked"; reason: LockedReason; edit: MatrixEvent | null }
    | { state: "readable"; content: Record<string, unknown>; edit: MatrixEvent | null };

const DECRYPTION_FAILURES: Record<string, LockedReason> = {
    HISTORICAL_MESSAGE_USER_NOT_JOINED: "before-joining",
    SENDER_IDENTITY_PREVIOUSLY_VERIFIED: "sender-changed",
    UNSIGNED_SENDER_DEVICE: "sender-unknown",
    UNKNOWN_SENDER_DEVICE: "sender-unknown",
};

export function presentForm(room: Room, event: MatrixEvent): PresentForm {
    if (hasExpired(room, event)) return { state: "expired", edit: null };
    if (isDeleted(event)) return { state: "deleted", edit: null };
    if (isLocked(event)) return { state: "locked", reason: lockedReason(event), edit: null };

    const edit = event.replacingEvent();
    if (awaitsServer(event)) return { state: "locked", reason: "invalid", edit: edit ?? event };
    if (!edit || edit.getSender() !== event.getSender())
        return { state: "readable", content: event.getOriginalContent(), edit: null };
    if (isLocked(edit)) return { state: "locked", reason: lockedReason(edit), edit };

    const content: unknown = edit.getOriginalContent()["m.new_content"];
    const isValid = typeof content === "object" && content !== null && !Array.isArray(content);

    return isValid
        ? { state: "readable", content: content as Record<string, unknown>, edit }
        : { state: "locked", reason: "invalid", edit };
}

/** Empty unless the message can be read. */
export function presentContent(room: Room, event: MatrixEvent): Record<string, unknown> {
    const form = presentForm(room, event);

    return form.state === "readable" ? form.content : {};
}

export function hasExpired(room: Room, event: MatrixEvent): boolean {
    return !event.isState() && event.getTs() < expiredBefore(room);
}

/** The server hides some messages without a deletion, by sending them without content. */
export function isDeleted(event: MatrixEvent): boolean {
    return event.isRedacted() || Object.keys(event.getWireContent()).length === 0;
}

/** The edit that the message showed was deleted, and only the server knows what it says without that. */
export function awaitsServer(event: MatrixEvent): boolean {
    const edit = event.replacingEvent();

    return edit ? isDeleted(edit) : event.getWireType() !== REMOVED && isIncomplete(event.event);
}

function isLocked(event: MatrixEvent): boolean {
    return event.isDecryptionFailure() || event.getType() === "m.room.encrypted";
}

function lockedReason(event: MatrixEvent): LockedReason {
    const reason = event.decryptionFailureReason;

    return reason ? (DECRYPTION_FAILURES[reason] ?? "missing-key") : "decrypting";
}
