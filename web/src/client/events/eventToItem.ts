/** Converts events of the SDK to timeline items. Every field is validated, because other users control it. */
import type { MatrixClient, MatrixEvent, Room, RoomMember } from "matrix-js-sdk";
import { dutyChatOf } from "./dutyChat.ts";
import { CALL_NOTIFICATION } from "../../model/callDuration.ts";
import { HISTORY_SHARED, recipientOf } from "../../model/keyRepair.ts";
import { parseLinkPreviews, type LinkPreview } from "../../model/linkPreview.ts";
import { cleanName, isGuest, localpart } from "../../model/names.ts";
import { sendingMarksOf } from "../../model/sendingMarks.ts";
import { isTelephone } from "../../model/telephones.ts";
import { RESIDENCY } from "../../model/sites.ts";
import type {
    FileInfo,
    StateChange,
    StateEventItem,
    MessageContent,
    MessageItem,
    Person,
    ThreadSummary,
    TimelineItem,
} from "../../model/timeline.ts";
import { withFileOwner } from "./fileOwner.ts";
import { priorityOf } from "./priority.ts";
import { APPROVAL_FIELD, withoutTextTricks } from "../../model/timeline.ts";
import type { PendingChanges } from "./pendingChanges.ts";
import { hasExpired, presentForm, type PresentForm } from "./presentForm.ts";
import { withoutReplyFallback } from "../../model/messageLine.ts";
import { shownName } from "../people/namesakes.ts";

const HTML_MAX = 200_000;

const text = (value: unknown): string | null => (typeof value === "string" ? value : null);
const number = (value: unknown): number | undefined =>
    typeof value === "number" && Number.isFinite(value) && value >= 0 ? value : undefined;
const record = (value: unknown): Record<string, unknown> | null =>
    typeof value === "object" && value !== null && !Array.isArray(value) ? (value as Record<string, unknown>) : null;

export function personOf(room: Room, userId: string): Person {
    const member = room.getMember(userId);
    const name = member && isGuest(userId, room.myUserId) ? guestName(room, member) : null;
    return {
        id: userId,
        name: name === null ? shownName(room, userId) : cleanName(name, localpart(userId)),
        avatar: member?.getMxcAvatarUrl() ?? null,
    };
}

/** The id of a guest says nothing, so only its start tells two with the same name apart. */
function guestName(room: Room, { userId, rawDisplayName: name }: RoomMember): string {
    const isPresent = (id: string): boolean => !["leave", "ban"].includes(room.getMember(id)?.membership ?? "leave");
    const hasNamesake = room.currentState.getUserIdsWithDisplayName(name).some((id) => id !== userId && isPresent(id));
    return hasNamesake ? `${name} #${userId.replace(/^@_guest_(phone_)?/, "").slice(0, 3)}` : name;
}

/** Returns null for events that have no line of their own. Unknown content becomes an item that says so. */
export function eventToItem(client: MatrixClient, room: Room, event: MatrixEvent): TimelineItem | null {
    try {
        return toItem(client, room, event);
    } catch {
        const [sender, eventId] = [event.event.sender, event.event.event_id];
        if (typeof sender !== "string" || typeof eventId !== "string" || event.event.state_key !== undefined)
            return null;
        const form = { state: "readable", content: {}, edit: null } as const;
        return messageOf(room, event, sender, eventId, form, { type: "unknown", body: "" });
    }
}

function toItem(client: MatrixClient, room: Room, event: MatrixEvent): TimelineItem | null {
    const sender = event.getSender();
    const eventId = event.getId();
    if (!sender || !eventId || hasExpired(room, event)) return null;
    const type = event.getType();
    if (event.isState()) return stateEventItem(room, event, sender, eventId);
    if (type === CALL_NOTIFICATION) return lineOf(room, event, sender, eventId, { kind: "called" });
    // A phone cannot encrypt its notice. The client shows its own text, so that no warning is needed.
    if (type === "m.room.message" && isTelephone(sender))
        return lineOf(room, event, sender, eventId, { kind: "phoned" });
    if (type === HISTORY_SHARED) {
        const recipient = recipientOf(event.getContent());
        if (!recipient || !room.hasEncryptionStateEvent()) return null;
        const isRecent = typeof event.getContent().recent_days === "number";
        return lineOf(room, event, sender, eventId, { kind: "shared", target: personOf(room, recipient), isRecent });
    }
    const relation = event.getRelation()?.rel_type;
    if (relation === "m.replace" || relation === "m.annotation" || relation === "m.reference") return null;
    // Messages of ignored users are hidden; state events remain.
    if (client.isUserIgnored(sender)) return null;
    const form = presentForm(room, event);
    const content = contentOf(room, event, form);
    return content ? messageOf(room, event, sender, eventId, form, content) : null;
}

/** A message with the edit or the deletion that waits in the outbox. */
export function withPendingChanges(item: MessageItem, { edits, redacted }: PendingChanges): MessageItem {
    const id = item.eventId ?? "";
    if (item.content.type === "deleted") return item;
    if (redacted.has(id)) return { ...item, content: { type: "deleted", by: null }, reactions: [] };

    const edit = edits.get(id);
    if (!edit) return item;

    const content = messageContent(record(edit.content["m.new_content"]) ?? {});
    return { ...item, content, edited: true, state: edit.state };
}

/** The time of a message is no excuse, because the server chooses it. A local echo is encrypted when it is sent. */
function bypassesEncryption(room: Room, event: MatrixEvent, edit: MatrixEvent | null): boolean {
    if (!room.hasEncryptionStateEvent() || event.isRedacted()) return false;
    return [event, edit].some((part) => part !== null && !part.isRedacted() && !part.isEncrypted() && !part.status);
}

function messageOf(
    room: Room,
    event: MatrixEvent,
    sender: string,
    eventId: string,
    form: PresentForm,
    content: MessageContent,
): MessageItem {
    const me = room.myUserId;
    const { edit } = form;
    const txnId = sender === me ? (text(event.getUnsigned()?.transaction_id) ?? null) : null;
    const wire =
        record(record(event.getOriginalContent())?.["m.relates_to"]) ??
        record(event.getWireContent()?.["m.relates_to"]);
    const threaded = wire?.rel_type === "m.thread" ? text(wire.event_id) : null;
    const answered = text(record(wire?.["m.in_reply_to"])?.event_id);
    const mentions = form.state === "readable" ? record(form.content["m.mentions"]) : null;
    const named = Array.isArray(mentions?.user_ids)
        ? mentions.user_ids.filter((one): one is string => typeof one === "string").slice(0, 100)
        : [];
    return {
        kind: "message",
        key: txnId ?? eventId,
        eventId,
        txnId,
        sender: personOf(room, sender),
        own: sender === me,
        at: timeOf(event),
        arrivedAt: lateArrivalOf(event),
        content: withFileOwner(content, room.roomId, event, edit),
        marks: sendingMarksOf(record(event.getOriginalContent()) ?? {}, timeOf(event)),
        edited: edit !== null,
        edit: edit ? { id: edit.getId() ?? "", at: timeOf(edit) } : undefined,
        encrypted: event.isEncrypted(),
        bypassesEncryption: bypassesEncryption(room, event, edit),
        replyTo: event.isRedacted() || (threaded !== null && wire?.is_falling_back === true) ? null : answered,
        threadRoot: threaded,
        thread: bundledThread(room, event),
        reactions: [],
        mentions: named,
        mentionsMe: named.includes(me) || mentions?.room === true,
        priority: priorityOf(room, event),
        state: "sent",
        readCount: 0,
        refusal: null,
        progress: null,
    };
}

/** Timestamps of other servers can be invalid. */
function timeOf(event: MatrixEvent): number {
    const at = event.getTs();
    return typeof at === "number" && Number.isFinite(at) && Math.abs(at) < 8e15 ? at : 0;
}

/** When an event of another server arrived, if it was on its way for more than a minute. */
export function lateArrivalOf(event: MatrixEvent): number | undefined {
    const at = number(event.getUnsigned()?.["io.alphorn.received_ts"]);
    return at && at < 8e15 ? at : undefined;
}

/** The thread as it was when the server sent its first message. */
function bundledThread(room: Room, event: MatrixEvent): ThreadSummary | null {
    const bundled = record(record(event.getUnsigned()?.["m.relations"])?.["m.thread"]);
    const count = number(bundled?.count);
    if (!count) return null;
    const latest = record(bundled?.latest_event);
    const sender = text(latest?.sender);
    return {
        count,
        lastAt: number(latest?.origin_server_ts) ?? timeOf(event),
        people: sender ? [personOf(room, sender)] : [],
    };
}

function contentOf(room: Room, event: MatrixEvent, form: PresentForm): MessageContent | null {
    const type = event.getType();
    if (form.state === "readable") return contentOfType(type, form.content);
    if (form.state === "locked") return { type: "locked", reason: form.reason, ...(form.edit && { isEdit: true }) };

    const because = event.getUnsigned().redacted_because as { sender?: string } | undefined;
    const by = because?.sender && because.sender !== event.getSender() ? personOf(room, because.sender) : null;
    return event.isEncrypted() || contentOfType(type, {}) ? { type: "deleted", by } : null;
}

/** Null if events of this type are not messages. */
export function contentOfType(type: string, content: Record<string, unknown>): MessageContent | null {
    if (type === "m.sticker") return { type: "sticker", file: fileOf(content) };
    if (/^(m|org\.matrix\.msc3381)\.poll\.start$/.test(type)) return { type: "poll", raw: content };
    if (type !== "m.room.message" || content.msgtype === "m.key.verification.request") return null;
    return messageContent(content);
}

export function messageContent(content: Record<string, unknown>): MessageContent {
    const body = withoutTextTricks(text(content.body) ?? "");
    const formatted = content.format === "org.matrix.custom.html" ? text(content.formatted_body) : null;
    const html = formatted !== null && formatted.length <= HTML_MAX ? withoutTextTricks(formatted) : null;
    switch (content.msgtype) {
        case "m.text":
            return {
                type: "text",
                body: withoutReplyFallback(body),
                html,
                style: "text",
                ...previewsOf(content, body),
                ...approvalOf(content),
            };
        case "m.emote":
            return { type: "text", body, html, style: "emote" };
        case "m.notice":
        case "m.server_notice":
            return { type: "text", body, html, style: "notice" };
        case "m.image":
        case "m.video":
        case "m.file":
            return { type: content.msgtype.slice(2) as "image", file: fileOf(content), ...captionOf(content, html) };
        case "m.audio":
            return {
                type: content["org.matrix.msc3245.voice"] ? "voice" : "audio",
                file: fileOf(content),
                ...captionOf(content, html),
            };
        case "m.location":
            return locationOf(content, body);
        default:
            return body === "" ? { type: "unknown", body: "" } : { type: "text", body, html: null, style: "text" };
    }
}

function approvalOf(content: Record<string, unknown>): { approval?: string; summary?: string } {
    const request = record(content[APPROVAL_FIELD]);
    const [id, summary] = [text(request?.id), text(request?.text)];
    if (!id || !/^~?[\w-]{1,64}\.[\w-]{1,64}$/.test(id)) return {};
    return summary === null ? { approval: id } : { approval: id, summary };
}

function previewsOf(content: Record<string, unknown>, body: string): { previews?: LinkPreview[] } {
    const previews = parseLinkPreviews(content, body);
    return previews.length > 0 ? { previews } : {};
}

/** Only a description that was entered as such is a name. Clients also write generated text around the coordinates. */
function locationOf(content: Record<string, unknown>, body: string): MessageContent {
    const place = record(content["m.location"]) ?? record(content["org.matrix.msc3488.location"]);
    const name = text(place?.description) ?? (place || body.includes("geo:") ? "" : body);
    return {
        type: "location",
        uri: (text(place?.uri) ?? text(content.geo_uri) ?? "").slice(0, 300),
        body: withoutTextTricks(name.slice(0, 500)),
    };
}

function captionOf(
    content: Record<string, unknown>,
    html: string | null,
): { caption: string | null; captionHtml: string | null } {
    const name = text(content.filename);
    const body = text(content.body);
    if (name === null || body === null || body === "" || name === body) return { caption: null, captionHtml: null };
    return { caption: withoutTextTricks(body), captionHtml: html };
}

function fileOf(content: Record<string, unknown>): FileInfo {
    const info = record(content.info) ?? {};
    const encrypted = record(content.file);
    const sound = record(content["org.matrix.msc1767.audio"]);
    const thumb = record(info.thumbnail_file);
    const wave = sound?.waveform;
    return {
        name: cleanName(text(content.filename) ?? text(content.body), "file").slice(0, 200),
        mime: (text(info.mimetype) ?? "").slice(0, 100),
        sizeBytes: number(info.size) ?? null,
        url: text(encrypted?.url) ?? text(content.url),
        encrypted,
        width: number(info.w),
        height: number(info.h),
        durationMs: number(info.duration) ?? number(sound?.duration),
        waveform: Array.isArray(wave) ? wave.slice(0, 200).map((one) => number(one) ?? 0) : undefined,
        thumbnail:
            thumb || info.thumbnail_url
                ? { url: text(thumb?.url) ?? text(info.thumbnail_url), encrypted: thumb }
                : undefined,
        blurhash: text(info["xyz.amorgan.blurhash"])?.slice(0, 120),
    };
}

function stateEventItem(room: Room, event: MatrixEvent, sender: string, eventId: string): StateEventItem | null {
    const change = stateChangeOf(room, event, sender);
    return change && lineOf(room, event, sender, eventId, change);
}

function lineOf(room: Room, event: MatrixEvent, sender: string, eventId: string, change: StateChange): StateEventItem {
    return {
        kind: "state-event",
        key: eventId,
        eventId,
        sender: personOf(room, sender),
        own: sender === room.myUserId,
        at: timeOf(event),
        arrivedAt: lateArrivalOf(event),
        change,
    };
}

function stateChangeOf(room: Room, event: MatrixEvent, sender: string): StateChange | null {
    switch (event.getType()) {
        case "m.room.create":
            return { kind: "created" };
        case "m.room.encryption":
            return { kind: "encrypted" };
        case "m.room.name":
            return { kind: "renamed", name: cleanName(text(event.getContent().name), "—") };
        case "m.room.topic":
            return dutyChatOf(room)
                ? { kind: "handover", text: text(event.getContent().topic) ?? "" }
                : { kind: "topic" };
        case "m.room.avatar":
            return { kind: "avatar" };
        case "m.room.tombstone":
            return { kind: "upgraded" };
        case "m.room.pinned_events":
            return { kind: "pinned" };
        case RESIDENCY:
            return { kind: "residency" };
        case "m.room.power_levels":
            return event.getPrevContent().users ? { kind: "powers" } : null;
        case "m.room.member":
            return membershipChangeOf(room, event, sender);
        default:
            return null;
    }
}

function membershipChangeOf(room: Room, event: MatrixEvent, sender: string): StateChange | null {
    const before = event.getPrevContent().membership as string | undefined;
    const now = event.getContent().membership as string | undefined;
    const targetId = event.getStateKey() ?? sender;
    const target = personOf(room, targetId);
    if (now === "join" && before === "join") {
        const old = cleanName(text(event.getPrevContent().displayname), localpart(targetId));
        const name = cleanName(text(event.getContent().displayname), localpart(targetId));
        return old === name ? null : { kind: "called-themselves", before: old, after: name };
    }
    if (now === "join") return { kind: "joined" };
    if (now === "knock") return { kind: "knocked" };
    if (now === "invite") return { kind: "invited", target };
    if (now === "ban") return { kind: "banned", target };
    if (now === "leave" && before === "ban") return { kind: "unbanned", target };
    if (now === "leave" && targetId !== sender) return { kind: "removed", target };
    if (now === "leave") return { kind: before === "invite" ? "rejected" : "left" };
    return null;
}
