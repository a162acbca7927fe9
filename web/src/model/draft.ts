/** Everything that a composer holds for one message, and how a message becomes that again. Pure. */
import { type ComposedPreview, type Content, type ReplyTo, type Urgency, urgencyOf } from "./compose.ts";
import { LINK_PREVIEWS } from "./linkPreview.ts";
import { type Mention, mentionedIds, ROOM } from "./mentions.ts";
import { linksIn } from "./permalink.ts";
import { plainText } from "./plainText.ts";
import { relationsOf } from "./sendingMarks.ts";
import type { MessageItem } from "./timeline.ts";

export interface Attachment {
    id: string;
    file: File;
    /** Sent unchanged: in full size, and with location, time and camera. */
    keepMetadata: boolean;
}

export const isPhotoOrVideo = ({ type, name }: File): boolean =>
    /^(image|video)\//.test(type) ||
    /\.(hei[cf]|hif|avif|jxl|dng|cr[23]|nef|arw|raf|orf|rw2|mov|m2?ts|mkv)$/i.test(name);

/** Each room and each thread has a composer. */
export interface Place {
    roomId: string;
    threadId: string | null;
}

export interface Draft {
    text: string;
    mentions: readonly Mention[];
    reply: ReplyTo | null;
    urgency: Urgency | null;
    preview: ComposedPreview | null;
    files: readonly Attachment[];
}

/** The message that is being edited. Until its text is changed, the field shows the message itself. */
export interface Edit {
    eventId: string;
    text?: string;
    /** `text` without the words of the message. It is all that stays when that is deleted or expires. */
    ownWords?: string;
}

const WORD = /[\p{L}\p{M}\p{N}]+/gu;
const MENTION_LINK = /<a href="https:\/\/matrix\.to\/#\/(@[^"]+)">@([^<]+)<\/a>/g;
const ESCAPED: Record<string, string> = { "&amp;": "&", "&lt;": "<", "&gt;": ">", "&quot;": '"' };

const unescaped = (html: string): string => html.replace(/&[#\w]+;/g, (entity) => ESCAPED[entity] ?? entity);

/** The draft of a message that this user has written, without its file. */
export function draftOf(content: Content, me: string): Draft {
    const isUncaptioned = content.filename === content.body;
    const body = typeof content.body === "string" && !isUncaptioned ? content.body : "";

    const mentions = Array.from(
        String(content.formatted_body ?? "").matchAll(MENTION_LINK),
        ([, id = "", name = ""]) => ({
            id: decodeURIComponent(unescaped(id)),
            name: unescaped(name),
        }),
    );
    if ((content["m.mentions"] as { room?: unknown } | undefined)?.room === true)
        mentions.push({ id: ROOM, name: "room" });

    // A reply mentions the author of the original after those whom its text names.
    const { replyTo } = relationsOf(content);
    const sender = mentionedIds(content).find((id) => !mentions.some((mention) => mention.id === id)) ?? me;

    const previews = content[LINK_PREVIEWS];
    const url = linksIn(body)[0]?.text;

    return {
        text: content.msgtype === "m.emote" ? `/me ${body}` : body,
        mentions,
        reply: replyTo ? { eventId: replyTo, sender } : null,
        urgency: urgencyOf(content),
        preview: url && Array.isArray(previews) ? { url, content: (previews[0] as Content | undefined) ?? null } : null,
        files: [],
    };
}

/** The words of any event that this user has written: a text, an edit, a poll, a file's name, or a reaction. */
export function wordsOf(content: Content): string {
    const edited = (content["m.new_content"] as Content | undefined)?.body;
    const reaction = (content["m.relates_to"] as Content | undefined)?.key;
    const words = edited ?? content.body ?? content["org.matrix.msc1767.text"] ?? reaction;

    return typeof words === "string" ? words : "";
}

/** The editable part of a message: its text or its caption. */
export function editableText({ content }: MessageItem): string {
    if (content.type !== "text")
        return "caption" in content ? withItsMeaning(content.caption ?? "", content.captionHtml) : "";

    return (content.style === "emote" ? "/me " : "") + withItsMeaning(content.body, content.html);
}

/** Other apps can leave out of the body what is crossed out or raised. An edit would make "10 5 mg" of it. */
function withItsMeaning(body: string, html: string | null | undefined): string {
    return /[~^]|<\/\w+>/.test(body) || html?.includes("data-mx-spoiler") ? body : plainText(body, html);
}

/** The edit of a message whose field contains `text`. */
export function editOf(eventId: string, original: string, text: string): Edit {
    if (text === original) return { eventId };

    // Is `text` a subsequence of the original? White space is no word.
    let from = 0;
    const isFound = (sign: string): boolean => {
        from = original.indexOf(sign, from) + 1;
        return from > 0;
    };
    if ([...text.replace(/\s/g, "")].every(isFound)) return { eventId, text };

    // A word is the message's if it still has one of its neighbours there. A "no" that was added must stay.
    const pairsOf = (whole: string): string[] =>
        [...(whole.match(WORD) ?? []), ""].map((word, at, words) => `${words[at - 1] ?? ""} ${word}`);
    const known = new Set(pairsOf(original));
    const isKnown = pairsOf(text).map((pair) => known.has(pair));

    let at = 0;
    const rest = text.replace(WORD, (word) => (isKnown[at++] || isKnown[at] ? "…" : word));
    const ownWords = rest.replace(/…[^\p{L}\p{N}]*…/gu, "…");

    return ownWords.match(WORD) ? { eventId, text, ownWords } : { eventId, text };
}
