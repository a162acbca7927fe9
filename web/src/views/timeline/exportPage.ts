/**
 * The items of a timeline as a web page, which loads nothing and runs no script. Messages are in the order of their time,
 * so each reply names the message or thread that it belongs to. HTML of other users is sanitised, and all else is escaped.
 */
import { language, t, type Params, type TranslationKey } from "../../i18n/i18n.ts";
import { formatDuration, formatSize } from "../../model/files.ts";
import { formatLocation, parseGeoUri } from "../../model/geo.ts";
import { cleanName } from "../../model/names.ts";
import { plainText } from "../../model/plainText.ts";
import { pollOf, type Tally } from "../../model/poll.ts";
import type { ExportedMessage, ExportedRoom } from "../../model/roomExport.ts";
import {
    singleLine,
    withoutTextTricks,
    type FileInfo,
    type MessageContent,
    type StateEventItem,
} from "../../model/timeline.ts";
import { sanitise } from "./sanitise.ts";
import { describeStateEvent } from "./StateEvents.tsx";

const STYLE = `
body{font:15px/1.5 system-ui,sans-serif;max-width:46rem;margin:2rem auto;padding:0 1rem;color:#111a1d;overflow-wrap:anywhere}
body>h1{font-size:1.5rem;margin:0}
body>h2{font-size:.85rem;border-bottom:1px solid #d5dcdd;color:#58666b;margin:2rem 0 .5rem}
article,.state{margin:.6rem 0}
article.thread{margin-left:2rem}
p,ul,ol{margin:0}
.dim{color:#58666b;font-size:.85rem}
.plain{white-space:pre-wrap}
.lines{unicode-bidi:plaintext}
.html :is(h1,h2,h3,h4,h5,h6){font-size:1rem;margin:0}
.html,.file,.poll{margin-left:.75rem}
article>.plain{margin-left:.75rem}
blockquote{margin:0;padding-inline-start:.6rem;border-inline-start:2px solid #d5dcdd}
pre{white-space:pre-wrap}
table{border-collapse:collapse}
td,th{border:1px solid #d5dcdd;padding:3px 6px}
.spoiler{outline:1px dotted #58666b}
@media screen{.spoiler:not(:hover,:focus),.spoiler:not(:hover,:focus) *{color:transparent;background:#d5dcdd}}`;

const KINDS = {
    image: "rooms.image",
    video: "rooms.video",
    audio: "rooms.audio",
    voice: "rooms.voice",
    file: "rooms.file",
    sticker: "rooms.sticker",
} as const;

const PRIORITIES = {
    urgent: "timeline.urgent",
    critical: "timeline.critical",
    everybody: "exporting.everybody",
} as const;

/** After this many items, the page gets a turn to respond to input. */
const ITEMS_PER_TURN = 200;

function escapeHtml(text: string): string {
    return text.replace(/[&<>"'`]/g, (one) => `&#${one.charCodeAt(0)};`);
}

const isolated = (text: string): string => `<bdi>${escapeHtml(text)}</bdi>`;
const nameHtml = (name: string): string => isolated(cleanName(name, "—"));
const words = (key: TranslationKey, params?: Params): string => escapeHtml(t(key, params));
const note = (html: string): string => `<p class="dim">${html}</p>`;

/** A text with HTML in its gaps. */
function sentence(key: TranslationKey, gaps: Record<string, string>): string {
    return words(key).replace(/\{(\w+)\}/g, (_, name: string) => gaps[name] ?? "");
}

/** What a reply quotes of a message. */
function summaryOf(content: MessageContent): string {
    switch (content.type) {
        case "text":
            return singleLine(content.body, content.html);
        case "image":
        case "video":
        case "audio":
        case "voice":
        case "file":
            return content.caption ? singleLine(content.caption, content.captionHtml) : content.file.name;
        case "sticker":
            return content.file.name;
        case "location":
            return singleLine(content.body, null) || t("rooms.location");
        case "poll":
            return pollOf(content.raw)?.question ?? t("rooms.poll");
        case "locked":
            return t(content.isEdit ? "timeline.editLocked" : "timeline.locked");
        case "deleted":
            return t("timeline.deleted");
        case "unknown":
            return t("timeline.unknown");
    }
}

function fileHtml(kind: keyof typeof KINDS, { name, sizeBytes, durationMs }: FileInfo): string {
    const facts = [formatSize(sizeBytes, language.getSnapshot()), durationMs && formatDuration(durationMs)];
    const about = escapeHtml(facts.filter(Boolean).join(", "));

    return `<p class="file"><i>${words(KINDS[kind])}:</i> ${isolated(name)} <span class="dim">${about}</span></p>`;
}

function locationHtml(uri: string, name: string): string {
    const place = parseGeoUri(uri);
    const accuracy = place?.accuracy ? `, ${words("timeline.within", { metres: Math.round(place.accuracy) })}` : "";
    const where = isolated(place ? formatLocation(place) : uri);

    return `<p class="file"><i>${words("rooms.location")}:</i> ${isolated(name)} ${where}${accuracy}</p>`;
}

function pollHtml(raw: Record<string, unknown>, tally: Tally | undefined): string {
    const poll = pollOf(raw);
    if (!poll) return note(words("timeline.unknown"));

    const counts = tally?.counts.size ? tally.counts : null;
    const answers = poll.answers.map(({ id, text }) => {
        const votes = counts ? ` – ${words("timeline.pollVotes", { count: counts.get(id) ?? 0 })}` : "";
        return `<li>${isolated(text)}${votes}</li>`;
    });
    const facts = [
        poll.maxSelections > 1 && words("timeline.pollMost", { count: poll.maxSelections }),
        tally && words(tally.ended ? "timeline.pollEnded" : "timeline.pollPeople", { count: tally.people }),
        tally && !counts && words("timeline.pollHidden"),
    ];

    const question = `<p><i>${words("rooms.poll")}:</i> ${isolated(poll.question)}</p>`;
    return `<div class="poll">${question}<ul>${answers.join("")}</ul>${note(facts.filter(Boolean).join(" · "))}</div>`;
}

function stateLine(item: StateEventItem): string {
    const { key, name, other, duration } = describeStateEvent(item);
    // A file has other readers than its author.
    const text = sentence(key === "timeline.calledByYou" ? "timeline.called" : key, {
        name: nameHtml(name),
        other: nameHtml(other ?? ""),
    });
    return duration ? `${text} · ${duration}` : text;
}

class PageWriter {
    readonly #date = new Intl.DateTimeFormat(language.getSnapshot(), { dateStyle: "full" });
    readonly #time = new Intl.DateTimeFormat(language.getSnapshot(), { timeStyle: "short", hourCycle: "h23" });
    readonly #dateAndTime = new Intl.DateTimeFormat(language.getSnapshot(), {
        dateStyle: "medium",
        timeStyle: "short",
        hourCycle: "h23",
    });
    readonly #messages = new Map<string | null, ExportedMessage>();
    /** Event ids by author and outbox id. */
    readonly #files = new Map<string, string | null>();

    constructor(private readonly room: ExportedRoom) {
        for (const item of room.items) {
            if (item.kind !== "message") continue;

            this.#messages.set(item.eventId, item);
            if (item.marks?.id) this.#files.set(`${item.sender.id} ${item.marks.id}`, item.eventId);
        }
    }

    async write(signal: AbortSignal): Promise<string[]> {
        const pieces = [this.#head()];

        let day = "";
        for (const [index, item] of this.room.items.entries()) {
            if (index % ITEMS_PER_TURN === 0) await new Promise((resolve) => setTimeout(resolve));
            signal.throwIfAborted();

            const date = this.#date.format(item.at);
            if (date !== day) pieces.push(`<h2>${escapeHtml(date)}</h2>\n`);
            day = date;

            if (item.kind === "message") pieces.push(this.#article(item));
            else pieces.push(`<p class="state dim">${this.#time.format(item.at)} ${stateLine(item)}</p>\n`);
        }

        pieces.push("</body></html>\n");
        return pieces;
    }

    #head(): string {
        const { roomName, topic, exportedAt, exportedBy } = this.room.meta;
        const name = escapeHtml(cleanName(roomName, "—"));
        const { timeZone } = this.#time.resolvedOptions();
        const exported = `${t("exporting.exported")} ${this.#date.format(exportedAt)} (${timeZone}), ${exportedBy}`;

        return [
            `<!doctype html><html lang="${language.getSnapshot()}"><head><meta charset="utf-8">`,
            `<meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'">`,
            `<title>${name}</title><style>${STYLE}</style></head><body><h1><bdi>${name}</bdi></h1>`,
            `<p class="plain dim">${escapeHtml(withoutTextTricks(topic))}</p>${note(escapeHtml(exported))}`,
            this.room.isComplete ? "" : `<p><b>${words("exporting.tooLong")}</b></p>`,
        ].join("\n");
    }

    #article(message: ExportedMessage): string {
        const { eventId, sender, at, arrivedAt, threadRoot, replyTo, priority, thread, reactions = [] } = message;
        const author = escapeHtml(`${sender.id}, ${this.#time.format(at)}`);
        const reacted = reactions.map(
            ({ shown, people }) =>
                `${isolated(shown)} ${people.map((id) => nameHtml(this.room.nameOf(id) ?? id)).join(", ")}`,
        );

        const parts = [
            `<b>${nameHtml(sender.name || sender.id)}</b> <span class="dim">${author}</span>`,
            priority && ` <b>${words(PRIORITIES[priority])}</b>`,
            threadRoot && note(sentence("exporting.inThread", { message: this.#reference(threadRoot) })),
            replyTo && note(sentence("exporting.replyTo", { message: this.#reference(replyTo) })),
            this.#content(message),
            message.edited && note(words("timeline.edited")),
            arrivedAt && note(words("exporting.arrived", { time: this.#dateAndTime.format(arrivedAt) })),
            this.#writtenPlace(message),
            message.bypassesEncryption && note(words("exporting.unencrypted")),
            reacted.length > 0 && note(reacted.join(" · ")),
            thread && note(words("timeline.replies", { count: thread.count })),
        ];
        const attributes = `id="${escapeHtml(eventId ?? "")}"${threadRoot ? ' class="thread"' : ""}`;
        return `<article ${attributes}>${parts.filter(Boolean).join("")}</article>\n`;
    }

    /** Says where a message belongs, if it did not arrive at the time or in the order in which it was written. */
    #writtenPlace({ marks, sender, content }: ExportedMessage): string {
        if (!marks || content.type === "deleted") return "";

        const { writtenAt, earlierFiles = [] } = marks;
        const time = writtenAt && this.#dateAndTime.format(writtenAt);
        const files = earlierFiles.flatMap((id) => this.#files.get(`${sender.id} ${id}`) ?? []);

        const lines = [
            time && words("composer.writtenAt", { time }),
            earlierFiles.length > 0 && words("composer.earlierFile", { count: earlierFiles.length }),
            ...files.map((eventId) => this.#reference(eventId)),
        ];
        return lines.map((line) => (line ? note(line) : "")).join("");
    }

    #reference(eventId: string): string {
        const exported = this.#messages.get(eventId);
        const message = exported ?? this.room.earlier.get(eventId);
        if (!message) return `${words("exporting.notIncluded")} (${isolated(eventId)})`;

        const { sender, at, content } = message;
        const time = escapeHtml(this.#dateAndTime.format(at));
        const quote = `${nameHtml(sender.name || sender.id)}, ${time}: ${isolated(summaryOf(content))}`;
        return exported ? `<a href="#${escapeHtml(eventId)}">${quote}</a>` : quote;
    }

    #content({ content, eventId, sender }: ExportedMessage): string {
        switch (content.type) {
            case "text": {
                const actor = content.style === "emote" ? `<p class="plain">* ${nameHtml(sender.name)}</p>` : "";
                const previews = (content.previews ?? []).map(({ host, title, description }) =>
                    note([host, title, description].filter(Boolean).map(isolated).join(" · ")),
                );
                return actor + this.#text(content.body, content.html) + previews.join("");
            }
            case "image":
            case "video":
            case "audio":
            case "voice":
            case "file": {
                const caption = content.caption ? this.#text(content.caption, content.captionHtml) : "";
                return fileHtml(content.type, content.file) + caption;
            }
            case "sticker":
                return fileHtml(content.type, content.file);
            case "location":
                return locationHtml(content.uri, content.body);
            case "poll":
                return pollHtml(content.raw, this.room.tallies.get(eventId ?? ""));
            case "locked":
                return note(words(content.isEdit ? "timeline.editLocked" : "exporting.locked"));
            case "deleted":
                return note(
                    content.by
                        ? sentence("timeline.deletedBy", { name: nameHtml(content.by.name) })
                        : words("timeline.deleted"),
                );
            case "unknown":
                return note(words("timeline.unknown"));
        }
    }

    #text(body: string, html: string | null): string {
        const safe = html === null ? null : sanitise(html, this.room.nameOf);
        if (!safe?.trim())
            return `<p class="plain" dir="auto"><span class="lines">${escapeHtml(plainText(body, html))}</span></p>`;

        const template = document.createElement("template");
        template.innerHTML = safe;
        for (const link of template.content.querySelectorAll('a[href^="/"]'))
            link.setAttribute("href", location.origin + link.getAttribute("href"));
        // Without a script, a spoiler is no button: the pointer or the focus reveals it.
        for (const spoiler of template.content.querySelectorAll(".spoiler"))
            for (const name of ["role", "aria-label"]) spoiler.removeAttribute(name);

        return `<div class="html" dir="auto">${template.innerHTML}</div>`;
    }
}

/** Returns the page in parts, because a long room may exceed the maximum length of a string. */
export async function exportPage(room: ExportedRoom, signal: AbortSignal): Promise<string[]> {
    await language.loadNamespace("rooms");

    return new PageWriter(room).write(signal);
}
