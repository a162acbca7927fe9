/**
 * What remains of a stored event after deletions, edits and expiry. Pure.
 *
 * `RoomChanges` collects what is known of one room, from reported changes and from the events themselves. `remainsOf` applies
 * it to one event. Every store of the device uses these two, so they cannot disagree (docs/decisions/0178-the-device-removes-what-is-gone.md).
 *
 * An event is never left out, because stores link events to their neighbours and to pagination tokens. One that is gone
 * becomes a placeholder of the type `REMOVED`, which has no row in a timeline.
 */
import { PRIORITY } from "./compose.ts";
import type { FileOwner } from "./fileOwner.ts";
import type { MessageChange } from "./messageChange.ts";
import { withoutReplyFallback } from "./messageLine.ts";
import { APPROVAL_FIELD } from "./timeline.ts";

/** As the server sent it. Other users control every field of its content. */
export type StoredEvent = Record<string, unknown>;
type Fields = Record<string, unknown>;

export const REMOVED = "io.alphorn.removed";
/** In `unsigned`: this copy lacks content that an edit has replaced, and that the server still has. */
const REPLACED = "io.alphorn.replaced";

const REDACTION = "m.room.redaction";
const MEMBER = "m.room.member";
const PROFILE = ["displayname", "avatar_url"];
const ENCRYPTED = "m.room.encrypted";
const RELATION = "m.relates_to";
/** These can still count after an edit. A request for approval stays what was asked. */
const KEPT_WHEN_EDITED = [RELATION, "m.mentions", PRIORITY, APPROVAL_FIELD];
const QUOTE_END = "</mx-reply>";

/** The changes of this many messages of a room are remembered, to refuse late copies. */
const REMEMBERED_MAX = 20_000;
/** Of each message, this many reported edits are remembered, in case the latest one is deleted. */
const EDITS_MAX = 5;
/** The estimate of the server's clock varies, and with it the time before which messages have expired. */
const CLOCK_TOLERANCE_MS = 10 * 60_000;

export class RoomChanges {
    readonly roomId: string;
    readonly #base: RoomChanges | null;
    /** Deleted messages, with their redaction if it is known. */
    readonly #deletions = new Map<string, StoredEvent | null>();
    readonly #expired = new Set<string>();
    /** By the id of their message, and then by their own. */
    readonly #edits = new Map<string, Map<string, StoredEvent>>();
    #expiredBefore: number | null = null;

    /** What `base` knows counts here too, but what is added here does not reach it. */
    constructor(roomId: string, base: RoomChanges | null = null) {
        this.roomId = roomId;
        this.#base = base;
    }

    /** Null until an expiry has been reported. */
    get expiredBefore(): number | null {
        return this.#expiredBefore ?? this.#base?.expiredBefore ?? null;
    }

    /** The messages of which something is known, without those of `base`. */
    get subjects(): string[] {
        return [...new Set([...this.#deletions.keys(), ...this.#expired, ...this.#edits.keys()])];
    }

    add(change: MessageChange): void {
        if (change.kind === "expired") this.#expiredBefore = change.before;
        if (change.kind === "deleted") this.#addDeletion(change.eventId, fieldsOrNull(change.deletion));
        if (change.kind === "edited") this.#addEdit(fieldsOf(change.edit));

        const edits = change.kind === "edited" ? this.#edits.get(change.eventId) : undefined;
        if (edits && edits.size > EDITS_MAX) edits.delete([...edits.values()].sort(byAge)[0]!.event_id as string);

        for (const known of [this.#deletions, this.#edits])
            if (known.size > REMEMBERED_MAX) known.delete(known.keys().next().value!);
    }

    /** Adds what an event proves about itself or about another one. */
    learn(event: StoredEvent): void {
        const id = event.event_id;
        if (typeof id !== "string" || isState(event)) return;

        if (event.type === REDACTION) {
            const target = targetOf(event);
            if (target !== null) this.#addDeletion(target, event);
            return;
        }

        if (this.hasExpired(event)) this.#expired.add(id);
        if (event.type === REMOVED) return;

        const because = fieldsOrNull(fieldsOf(event.unsigned).redacted_because);
        if (isEmpty(event.content)) this.#addDeletion(id, because);

        this.#addEdit(event);
        this.#addEdit(fieldsOf(bundlesOf(event)["m.replace"]));
    }

    hasExpired({ origin_server_ts: at }: StoredEvent): boolean {
        return typeof at === "number" && at < (this.expiredBefore ?? -Infinity);
    }

    /** Undefined if the message is not known to be deleted. */
    deletionOf(id: string): StoredEvent | null | undefined {
        const own = this.#deletions.get(id);

        return own ?? this.#base?.deletionOf(id) ?? (this.isDeleted(id) ? null : undefined);
    }

    isDeleted(id: string): boolean {
        return this.#deletions.has(id) || (this.#base?.isDeleted(id) ?? false);
    }

    isGone(id: string): boolean {
        return this.#deletions.has(id) || this.#expired.has(id) || (this.#base?.isGone(id) ?? false);
    }

    /** The latest edit of a message among those of this sender. */
    latestEdit(id: string, sender: unknown): StoredEvent | undefined {
        const isValid = (edit: StoredEvent): boolean => edit.sender === sender && !this.isGone(edit.event_id as string);

        return this.#editsOf(id).filter(isValid).sort(byAge).at(-1);
    }

    #editsOf(id: string): StoredEvent[] {
        return [...(this.#base ? this.#base.#editsOf(id) : []), ...(this.#edits.get(id)?.values() ?? [])];
    }

    #addDeletion(id: string, redaction: StoredEvent | null): void {
        this.#deletions.set(id, redaction ?? this.#deletions.get(id) ?? null);
    }

    #addEdit(edit: StoredEvent): void {
        const target = editedBy(edit);
        const hasNewContent = edit.type === ENCRYPTED || fieldsOrNull(fieldsOf(edit.content)["m.new_content"]) !== null;
        if (target === null || !hasNewContent || isState(edit) || typeof edit.event_id !== "string") return;

        this.#edits.set(target, (this.#edits.get(target) ?? new Map()).set(edit.event_id, edit));
    }
}

/** Returns the event itself if all of it remains. */
export function remainsOf(event: StoredEvent, changes: RoomChanges): StoredEvent {
    const id = event.event_id;
    if (typeof id !== "string") return event;
    // Only the server knows which fields of other deleted state events are preserved.
    if (isState(event)) return event.type === MEMBER ? remainsOfMember(event, changes) : event;
    if (event.type === REMOVED)
        return isReplaced(event) && changes.isGone(editedBy(event) ?? "") ? placeholderOf(event) : event;

    // A redaction goes on deleting its event, which may be a state event, and so may never expire.
    if (event.type === REDACTION) {
        const isGone = changes.hasExpired(event) || changes.isDeleted(id);
        return isGone && hasReason(event) ? withoutReason(event) : event;
    }
    if (changes.hasExpired(event)) return placeholderOf(event);

    const target = editedBy(event);
    if (target !== null) return remainsOfEdit(event, target, changes);

    const deletion = changes.deletionOf(id);
    return withoutCopies(deletion === undefined ? inLatestForm(event, changes) : emptied(event, deletion));
}

/**
 * True if the device has removed content that is valid again, and that only the server can bring back: the edit that replaced it
 * was deleted, or the message expired by a wrong clock or by a lifetime that has become longer.
 */
export function needsServer(event: StoredEvent, changes: RoomChanges): boolean {
    if (event.type !== REMOVED) return isReplaced(event) && !bundlesOf(event)["m.replace"];

    const target = editedBy(event);
    if (target === null) return timeOf(event) > (changes.expiredBefore ?? Infinity) + CLOCK_TOLERANCE_MS;

    const latest = changes.latestEdit(target, event.sender);
    return isReplaced(event) && (!latest || byAge(latest, event) < 0);
}

/** The device has removed some or all of this event's content. */
export function isIncomplete(event: StoredEvent): boolean {
    return event.type === REMOVED || isReplaced(event);
}

/** `url` is that of the file on the server. */
export function isFileGone(url: string, { eventId, sender, at, edit }: FileOwner, changes: RoomChanges): boolean {
    if (changes.hasExpired({ origin_server_ts: at }) || changes.isDeleted(eventId)) return true;
    if (edit && changes.isDeleted(edit.id)) return true;

    const latest = changes.latestEdit(eventId, sender);
    if (!latest || latest.event_id === edit?.id || timeOf(latest) < (edit?.at ?? 0)) return false;

    const mediaId = url.split("?")[0]!.split("/").at(-1)!;
    return !JSON.stringify(latest.content).includes(`/${mediaId}"`);
}

/** The event on whose changes this one depends, or that it changes: what it deletes, edits or replaces, or its bundled edit. */
export function targetOf(event: StoredEvent): string | null {
    if (event.type === MEMBER) return (fieldsOf(event.unsigned).replaces_state as string | undefined) ?? null;
    if (isState(event) || event.type === REMOVED) return null;

    const isRedaction = event.type === REDACTION;
    const id = isRedaction
        ? (event.redacts ?? fieldsOf(event.content).redacts)
        : (editedBy(event) ?? fieldsOf(bundlesOf(event)["m.replace"]).event_id);

    return typeof id === "string" ? id : null;
}

/** The time of an event that still has something to lose by expiry. */
export function expiringTimeOf(event: StoredEvent): number | null {
    const canExpire = event.type === REDACTION ? hasReason(event) : event.type !== REMOVED;

    return canExpire && !isState(event) && typeof event.origin_server_ts === "number" ? event.origin_server_ts : null;
}

/** A membership has a copy of the one before it, and somebody who has left is shown with the name of that. */
function remainsOfMember(event: StoredEvent, changes: RoomChanges): StoredEvent {
    const isPreviousGone = changes.isDeleted(targetOf(event) ?? "");
    const isGone = changes.isDeleted(event.event_id as string);
    if (!isPreviousGone && !isGone) return event;

    const [unsigned, { membership }] = [fieldsOf(event.unsigned), fieldsOf(event.content)];
    const hasLeft = membership === "leave" || membership === "ban";
    const content = isGone || hasLeft ? withoutProfile(event.content) : event.content;
    const previous = isPreviousGone ? withoutProfile(unsigned.prev_content) : unsigned.prev_content;
    if (content === event.content && previous === unsigned.prev_content) return event;

    return { ...event, content, unsigned: { ...unsigned, prev_content: previous } };
}

function withoutProfile(content: unknown): unknown {
    const names = Object.keys(fieldsOf(content));
    const others = names.filter((name) => !PROFILE.includes(name));

    return others.length === names.length ? content : pick(content, others);
}

function remainsOfEdit(edit: StoredEvent, target: string, changes: RoomChanges): StoredEvent {
    if (changes.isGone(target) || changes.isGone(edit.event_id as string)) return placeholderOf(edit);

    const latest = changes.latestEdit(target, edit.sender);
    if (!latest || byAge(edit, latest) >= 0) return edit;

    // Whom an edit has newly mentioned is not repeated by the next one.
    const placeholder = placeholderOf(edit);
    const content = { ...fieldsOf(placeholder.content), ...pick(edit.content, ["m.mentions"]) };
    return { ...placeholder, content, unsigned: { [REPLACED]: true } };
}

/** The message carries its latest edit, as it does when the server sends it. */
function inLatestForm(event: StoredEvent, changes: RoomChanges): StoredEvent {
    const latest = changes.latestEdit(event.event_id as string, event.sender);
    const { "m.replace": bundled, ...bundles } = bundlesOf(event);
    const unsigned = fieldsOf(event.unsigned);

    if (!latest) return bundled ? { ...event, unsigned: { ...unsigned, "m.relations": bundles } } : event;

    // A ciphertext cannot lose a part, and it says what kind of message this is and who has written it.
    const losesContent = event.type !== ENCRYPTED && !isReplaced(event);
    if (!losesContent && fieldsOf(bundled).event_id === latest.event_id) return event;

    const relations = { "m.relations": { ...bundles, "m.replace": { ...latest, room_id: changes.roomId } } };
    if (!losesContent) return { ...event, unsigned: { ...unsigned, ...relations } };

    // An empty content would mean that the message was deleted.
    const content = { body: "", ...pick(event.content, KEPT_WHEN_EDITED) };
    return { ...event, content, unsigned: { ...unsigned, ...relations, [REPLACED]: true } };
}

function emptied(event: StoredEvent, redaction: StoredEvent | null): StoredEvent {
    const { "m.replace": bundled, ...bundles } = bundlesOf(event);
    const { [REPLACED]: _replaced, ...unsigned } = fieldsOf(event.unsigned);
    const because = fieldsOrNull(unsigned.redacted_because) ?? redaction;
    const isDone = isEmpty(event.content) && !bundled && because === (unsigned.redacted_because ?? null);
    if (isDone) return event;

    const reason = because ? { redacted_because: withoutReason(because) } : {};
    return { ...event, content: {}, unsigned: { ...unsigned, "m.relations": bundles, ...reason } };
}

/** The client reads neither the text of a thread's latest reply nor the quote that other apps put into a reply. */
function withoutCopies(event: StoredEvent): StoredEvent {
    const content = withoutQuote(fieldsOf(event.content));
    const result = content ? { ...event, content } : event;

    const bundles = bundlesOf(event);
    const thread = fieldsOf(bundles["m.thread"]);
    const reply = fieldsOrNull(thread.latest_event);
    if (!reply || reply.type === REMOVED) return result;

    const relations = { ...bundles, "m.thread": { ...thread, latest_event: placeholderOf(reply) } };
    return { ...result, unsigned: { ...fieldsOf(event.unsigned), "m.relations": relations } };
}

/** Null if there is no quote (Client-Server API, "Rich replies"). */
function withoutQuote(content: Fields): Fields | null {
    const { body, formatted_body: html } = content;
    if (!fieldsOf(content[RELATION])["m.in_reply_to"] || typeof body !== "string") return null;

    const result = { ...content };
    result.body = withoutReplyFallback(body);
    // A reply that begins with another such quote would lose that as well, with each pass.
    if (withoutReplyFallback(result.body as string) !== result.body) result.body = `\n${result.body}`;

    const end = typeof html === "string" && html.startsWith("<mx-reply>") ? html.lastIndexOf(QUOTE_END) : -1;
    if (end >= 0) result.formatted_body = (html as string).slice(end + QUOTE_END.length);

    return result.body !== body || end >= 0 ? result : null;
}

/** It keeps the relation, which tells in which thread a read mark on it counts. */
function placeholderOf(event: StoredEvent): StoredEvent {
    const relation = pick(fieldsOf(event.content)[RELATION], ["rel_type", "event_id"]);

    return {
        ...pick(event, ["event_id", "room_id", "sender", "origin_server_ts"]),
        type: REMOVED,
        // An empty content would mean that the event was deleted.
        content: relation.rel_type ? { [RELATION]: relation } : { removed: true },
    };
}

function hasReason(redaction: StoredEvent): boolean {
    return Object.keys(fieldsOf(redaction.content)).some((name) => name !== "redacts");
}

function withoutReason(redaction: StoredEvent): StoredEvent {
    return { ...redaction, content: pick(redaction.content, ["redacts"]) };
}

/** The id of the message that an edit replaces. */
function editedBy(event: StoredEvent): string | null {
    const { rel_type: type, event_id: id } = fieldsOf(fieldsOf(event.content)[RELATION]);

    return type === "m.replace" && typeof id === "string" ? id : null;
}

/** The order of edits (Client-Server API, "Event replacements"). */
function byAge(one: StoredEvent, other: StoredEvent): number {
    const [id, otherId] = [String(one.event_id), String(other.event_id)];

    return timeOf(one) - timeOf(other) || Number(id > otherId) - Number(id < otherId);
}

const timeOf = (event: StoredEvent): number => Number(event.origin_server_ts) || 0;
const isState = (event: StoredEvent): boolean => event.state_key !== undefined;
const isReplaced = (event: StoredEvent): boolean => fieldsOf(event.unsigned)[REPLACED] === true;
const isEmpty = (content: unknown): boolean => Object.keys(fieldsOf(content)).length === 0;
const bundlesOf = (event: StoredEvent): Fields => fieldsOf(fieldsOf(event.unsigned)["m.relations"]);
const fieldsOf = (value: unknown): Fields => fieldsOrNull(value) ?? {};

function fieldsOrNull(value: unknown): Fields | null {
    return typeof value === "object" && value !== null && !Array.isArray(value) ? (value as Fields) : null;
}

function pick(value: unknown, names: readonly string[]): Fields {
    const fields = fieldsOf(value);

    return Object.fromEntries(names.filter((name) => name in fields).map((name) => [name, fields[name]]));
}
