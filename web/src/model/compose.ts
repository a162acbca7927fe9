/** Builds the content of messages: mentions, replies, edits, threads. Pure. */
import { remainingPreviews, LINK_PREVIEWS } from "./linkPreview.ts";
import { formatMarkdown } from "./markdown.ts";
import { mentionedIds, placeMentions, ROOM, type Mention } from "./mentions.ts";
import { linksIn } from "./permalink.ts";
import { withoutSendingMarks } from "./sendingMarks.ts";

export type { Mention };
export type Content = Record<string, unknown>;

/** Marks messages that override quiet hours. */
export const PRIORITY = "io.alphorn.priority";
/** Lists the files that were uploaded for an encrypted message. It is sent next to the ciphertext, so that they expire with it. */
export const OWN_FILES = "io.alphorn.files";
export type Urgency = "urgent" | "critical";

export function urgencyOf(content: Content): Urgency | null {
    const mark = content[PRIORITY];
    return mark === "urgent" || mark === "critical" ? mark : null;
}

/** The preview of a link in the text. Its content is null if the user has removed it. */
export interface ComposedPreview {
    url: string;
    content: Content | null;
}

export interface ReplyTo {
    eventId: string;
    sender: string;
}

export interface ThreadPosition {
    root: string;
    /** The newest message of the thread. Clients without threads show it as the one that is replied to. */
    last: string;
}

/** Clients without support for edits show at most this many characters of an edited text. */
const FALLBACK_MAX = 2_000;

const matrixToUrl = (id: string): string =>
    `https://matrix.to/#/${encodeURIComponent(id).replace(/%40/g, "@").replace(/%3A/g, ":")}`;

/** `m.mentions` for these mentions. */
function mentionsContent(mentions: readonly Mention[]): Content {
    const ids = [...new Set(mentions.filter((one) => one.id !== ROOM).map((one) => one.id))];
    return {
        ...(ids.length > 0 ? { user_ids: ids } : {}),
        ...(mentions.some((one) => one.id === ROOM) ? { room: true } : {}),
    };
}

/** What any kind of message takes from its draft. */
export interface MessageContext {
    reply?: ReplyTo | null;
    thread?: ThreadPosition | null;
    urgency?: Urgency | null;
    me: string;
}

export interface MessageInput extends MessageContext {
    text: string;
    mentions: readonly Mention[];
    preview?: ComposedPreview | null;
}

/** Makes a message a reply, which mentions the author of the original, puts it into a thread, and marks it as urgent. */
export function inContext(content: Content, { reply, thread, urgency, me }: MessageContext): Content {
    const ids = new Set([...mentionedIds(content), ...(reply && reply.sender !== me ? [reply.sender] : [])]);

    return {
        ...content,
        "m.mentions": {
            ...(content["m.mentions"] as Content | undefined),
            ...(ids.size > 0 && { user_ids: [...ids] }),
        },
        ...(urgency && { [PRIORITY]: urgency }),
        ...relationContent(reply, thread),
    };
}

/** The content of a text message. `/me` creates an emote. */
export function messageContent({ text, mentions, preview, ...context }: MessageInput): Content {
    const emote = /^\/me\s/.test(text);
    // The server would refuse unpaired surrogates, which some programs leave in the clipboard.
    const own = (emote ? text.slice(4) : text).replace(/[\ud800-\udfff]/gu, "\ufffd");
    const named = placeMentions(own, mentions);
    const links = named
        .filter(({ id }) => id !== ROOM)
        .map(({ id, from, to }) => ({ from, to, href: matrixToUrl(id) }));
    // In replies, older clients treat lines that begin with ">" as a quote, and omit them.
    const { body, html } = formatMarkdown(own, links, !!context.reply && own.startsWith(">"));
    const content = {
        msgtype: emote ? "m.emote" : "m.text",
        body,
        ...(html === null ? {} : { format: "org.matrix.custom.html", formatted_body: html }),
        "m.mentions": mentionsContent(named),
        // An empty list tells other clients not to create a preview themselves.
        ...(preview && linksIn(own).some((link) => link.text === preview.url)
            ? { [LINK_PREVIEWS]: preview.content ? [preview.content] : [] }
            : {}),
    };
    return inContext(content, context);
}

/** The relation of a message: to a thread, to the message it replies to, or none. */
function relationContent(reply?: ReplyTo | null, thread?: ThreadPosition | null): Content {
    if (thread) {
        return {
            "m.relates_to": {
                rel_type: "m.thread",
                event_id: thread.root,
                is_falling_back: !reply,
                "m.in_reply_to": { event_id: reply?.eventId ?? thread.last },
            },
        };
    }
    return reply ? { "m.relates_to": { "m.in_reply_to": { event_id: reply.eventId } } } : {};
}

/** The content of an edit. `old` is the current content. Only users who were not mentioned before are notified. */
export function editContent(
    eventId: string,
    { text, mentions, reply, me }: MessageInput,
    before: readonly string[],
    old: Content,
): Content {
    const { "m.relates_to": _relation, ...now } = messageContent({
        text,
        mentions,
        reply,
        me,
        urgency: urgencyOf(old),
    });
    const content = "url" in old || "file" in old ? withCaption(old, now) : { ...now, ...remainingPreviews(old, text) };
    const added = placeMentions(text, mentions).filter((one) => !before.includes(one.id));
    // An edit must not notify again.
    const { [PRIORITY]: _mark, ...withoutMark } = content;
    // Only clients without support for edits show this text, so a long one is shortened.
    const long = String(content.body).length > FALLBACK_MAX;
    if (long) for (const name of ["format", "formatted_body"]) delete withoutMark[name];
    return {
        ...withoutMark,
        body: `* ${long ? `${[...String(content.body).slice(0, 2 * FALLBACK_MAX)].slice(0, FALLBACK_MAX).join("")}…` : String(content.body)}`,
        ...(withoutMark.formatted_body ? { formatted_body: `* ${String(withoutMark.formatted_body)}` } : {}),
        "m.mentions": mentionsContent(added),
        "m.new_content": content,
        "m.relates_to": { rel_type: "m.replace", event_id: eventId },
    };
}

/** An edit of a file message only changes its caption. Without a caption, the body is the file name. */
function withCaption(old: Content, words: Content): Content {
    const { "m.relates_to": _relation, format: _format, formatted_body: _html, [OWN_FILES]: _files, ...rest } = old;
    const filename = typeof old.filename === "string" ? old.filename : old.body;
    if (words.body === "") return { ...rest, filename, body: filename };
    return {
        ...rest,
        filename,
        body: words.body,
        "m.mentions": words["m.mentions"],
        ...(words.formatted_body ? { format: words.format, formatted_body: words.formatted_body } : {}),
    };
}

export function reactionContent(eventId: string, key: string): Content {
    return { "m.relates_to": { rel_type: "m.annotation", event_id: eventId, key } };
}

/** A copy for another room, without relations and mentions. */
export function forwardContent(content: Content): Content {
    const {
        "m.relates_to": _relation,
        "m.new_content": _edit,
        "m.mentions": _mentions,
        [PRIORITY]: _mark,
        [OWN_FILES]: _files,
        ...rest
    } = content;
    return { ...withoutSendingMarks(rest), "m.mentions": {} };
}
