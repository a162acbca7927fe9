/**
 * What is in the composer of each room and thread, stored encrypted on this device. Of a message that is answered or
 * edited, a draft has the id, so that nothing of it remains here when it is corrected or deleted.
 */
import type { ComposedPreview, Mention, ReplyTo, Urgency } from "../../model/compose.ts";
import { type Attachment, type Draft, type Edit, editableText, editOf } from "../../model/draft.ts";
import { logged, logFailure } from "../../model/failureLog.ts";
import { Store, WritableStore } from "../../model/store.ts";
import type { MessageItem } from "../../model/timeline.ts";
import type { MessageSource } from "../history/messageSource.ts";
import type { Vault } from "../session/vault.ts";

export type { Attachment };

const TEXT = "draft/";
const PARTS = "draft-parts/";
const FILE = "draft-file/";

type Messages = Pick<MessageSource, "watch" | "peek">;

interface StoredParts {
    /** Version 1.2 stored a copy of the message. */
    relation?: { mode: "reply" | "edit"; item: MessageItem; text?: string } | null;
    reply?: ReplyTo | null;
    edit?: Edit | null;
    urgency?: Urgency | null;
    preview?: ComposedPreview | null;
    mentions?: readonly Mention[];
    files?: { id: string; name: string; type: string; keepMetadata: boolean }[];
}

/** What has left the composer with this key. */
interface Leaving {
    key?: string;
    draft?: Draft;
    edit?: Edit | null;
}

function withoutCopy({ relation, ...stored }: StoredParts): StoredParts {
    if (!relation?.item.eventId) return stored;

    const { mode, item, text } = relation;
    const [eventId, original] = [relation.item.eventId, editableText(item)];
    if (mode === "reply") return { ...stored, reply: { eventId, sender: item.sender.id } };
    return { ...stored, edit: editOf(eventId, original, text ?? original) };
}

/** The message is deleted, expired or hidden, and not only missing while the device is offline. */
export function isGone(messages: Messages, roomId: string, eventId: string): boolean {
    const item = messages.peek(roomId, eventId);
    return item === null || item?.content.type === "deleted";
}

const partsOf = (stored: StoredParts, files: readonly Attachment[]) => ({
    reply: new WritableStore(stored.reply ?? null),
    edit: new WritableStore(stored.edit ?? null),
    urgency: new WritableStore(stored.urgency ?? null),
    preview: new WritableStore(stored.preview ?? null),
    mentions: new WritableStore(stored.mentions ?? []),
    files: new WritableStore(files),
});

/** Everything of a draft but its text. */
export type DraftParts = ReturnType<typeof partsOf>;

export const draftKey = (roomId: string, threadId: string | null): string =>
    threadId ? `${roomId} ${threadId}` : roomId;

const roomOf = (key: string): string => key.split(" ")[0]!;

/** A reply for which nothing is written yet must not capture the earlier words. */
const joined = (earlier: Draft, later: Draft): Draft => ({
    text: [earlier.text, later.text].filter(Boolean).join("\n"),
    mentions: [...earlier.mentions, ...later.mentions],
    preview: earlier.preview ?? later.preview,
    reply: earlier.reply ?? (later.text !== "" || later.files.length > 0 ? later.reply : null),
    urgency: earlier.urgency ?? later.urgency,
    files: [...earlier.files, ...later.files],
});

/** Its value is the texts, by `draftKey`. */
export class Drafts extends Store<ReadonlyMap<string, string>> {
    readonly #parts = new Map<string, DraftParts>();
    readonly #changed = new Set<string>();
    /** The key of the draft, by the id of each stored file. */
    readonly #storedFiles = new Map<string, string>();
    /** Ends watching the message that a draft edits, by the key of the draft. */
    readonly #editWatchers = new Map<string, { eventId: string; stop: () => void }>();
    #messages: Messages | null = null;
    #queue: Promise<unknown> = Promise.resolve();
    #queued = 0;
    /** What has left its composer, and is not in the outbox yet, oldest first. */
    readonly #handedOver = new Set<Leaving & { done: Promise<unknown> }>();
    /** Their number. */
    readonly leaving = new WritableStore(0);

    private constructor(private readonly vault: Vault) {
        super(new Map());
    }

    static async open(vault: Vault): Promise<Drafts> {
        const [drafts, texts, names] = [new Drafts(vault), new Map<string, string>(), await vault.names()];
        const below = (prefix: string): string[] =>
            names.filter((name) => name.startsWith(prefix)).map((name) => name.slice(prefix.length));
        for (const key of below(TEXT)) texts.set(key, (await vault.get<string>(TEXT + key)) ?? "");
        for (const key of below(PARTS)) {
            const stored = (await vault.get<StoredParts>(PARTS + key)) ?? {};
            const files: Attachment[] = [];
            for (const { id, name, type, keepMetadata } of stored.files ?? []) {
                const bytes = await vault.getBytes(FILE + id);
                if (bytes) files.push({ id, file: new File([bytes], name, { type }), keepMetadata });
                drafts.#storedFiles.set(id, key);
            }
            drafts.#watch(key, partsOf(withoutCopy(stored), files));
            if (stored.relation) drafts.#changed.add(key);
        }
        for (const id of below(FILE)) if (!drafts.#storedFiles.has(id)) await vault.remove(FILE + id);
        drafts.set(texts);
        await drafts.flush();
        return drafts;
    }

    get(key: string): string {
        return this.getSnapshot().get(key) ?? "";
    }

    put(key: string, text: string): void {
        if (this.get(key) === text) return;
        this.set(new Map(this.getSnapshot()).set(key, text));
        this.#onChange(key);
    }

    /** Adds a line, and keeps what is there. */
    append(key: string, text: string): void {
        this.put(key, [this.get(key), text].filter(Boolean).join("\n"));
    }

    of(roomId: string, threadId: string | null = null): DraftParts {
        const key = draftKey(roomId, threadId);
        return this.#parts.get(key) ?? this.#watch(key, partsOf({}, []));
    }

    read(key: string): Draft {
        const { reply, urgency, preview, mentions, files } = this.of(key);
        return {
            text: this.get(key),
            reply: reply.getSnapshot(),
            urgency: urgency.getSnapshot(),
            preview: preview.getSnapshot(),
            mentions: mentions.getSnapshot(),
            files: files.getSnapshot(),
        };
    }

    /** Removes what is being sent. What the user has added or changed since it was read remains. */
    remove(key: string, sent: Draft): void {
        const [parts, now] = [this.of(key), this.read(key)];
        const rest = now.text.startsWith(sent.text) ? now.text.slice(sent.text.length) : now.text;

        this.put(key, rest);
        if (rest === "") parts.mentions.set([]);
        if (rest === "" || now.preview === sent.preview) parts.preview.set(null);
        if (now.reply === sent.reply) parts.reply.set(null);
        if (now.urgency === sent.urgency) parts.urgency.set(null);
        parts.files.set(now.files.filter((file) => !sent.files.some(({ id }) => id === file.id)));
    }

    /** Returns a message to the composer, in front of what is there. */
    restore(key: string, draft: Draft): void {
        const [parts, whole] = [this.of(key), joined(draft, this.read(key))];

        this.put(key, whole.text);
        parts.mentions.set(whole.mentions);
        parts.preview.set(whole.preview);
        parts.reply.set(whole.reply);
        parts.urgency.set(whole.urgency);
        parts.files.set(whole.files);
        if (parts.edit.getSnapshot()?.text === undefined) parts.edit.set(null);
    }

    /** Returns an edit to the composer. */
    restoreEdit(key: string, eventId: string, { text, mentions }: Draft): void {
        const parts = this.of(key);
        const message = this.#messages?.peek(roomOf(key), eventId);

        parts.mentions.set([...mentions, ...parts.mentions.getSnapshot()]);
        parts.edit.set(editOf(eventId, message ? editableText(message) : "", text));
    }

    /** When a message is deleted or expires, only the user's own words stay of its edit. */
    followMessages(messages: Messages): void {
        this.#messages = messages;
        for (const key of this.#parts.keys()) this.#followEdit(key);
    }

    /** The drafts in which somebody has written or attached something. */
    written(): { key: string; text: string }[] {
        return [...new Set([...this.getSnapshot().keys(), ...this.#parts.keys()])].flatMap((key) => {
            const { edit, files } = this.of(key);
            const text = edit.getSnapshot()?.text || this.get(key).trim() || files.getSnapshot()[0]?.file.name;
            return text ? [{ key, text }] : [];
        });
    }

    /** Closing the page now would lose something. */
    get isUnsaved(): boolean {
        return this.#queued > 0 || this.#changed.size > 0 || this.#handedOver.size > 0;
    }

    /** Until `sending` has put a message into the outbox, it stays stored with the draft of its composer. */
    handOver(sending: Promise<unknown>, leaving: Leaving = {}): void {
        const end = (): void => {
            this.#handedOver.delete(entry);
            if (leaving.key) this.#onChange(leaving.key);
            this.leaving.set(this.#handedOver.size);
        };
        const entry = { ...leaving, done: sending.catch(logged("drafts")).finally(end) };

        this.leaving.set(this.#handedOver.add(entry).size);
    }

    async flush(): Promise<void> {
        await Promise.all([...this.#handedOver].map(({ done }) => done));

        for (const key of this.#changed) this.#onChange(key);
        await this.#queue;
    }

    #watch(key: string, parts: DraftParts): DraftParts {
        for (const part of Object.values(parts)) part.subscribe(() => this.#onChange(key));
        parts.edit.subscribe(() => this.#followEdit(key));
        this.#parts.set(key, parts);
        return parts;
    }

    #followEdit(key: string): void {
        const { edit } = this.of(key);
        const eventId = edit.getSnapshot()?.eventId;
        if (this.#editWatchers.get(key)?.eventId === eventId) return;

        this.#editWatchers.get(key)?.stop();
        this.#editWatchers.delete(key);
        const [messages, roomId] = [this.#messages, roomOf(key)];
        if (!eventId || !messages) return;

        const check = (): void => {
            const { text, ownWords } = edit.getSnapshot() ?? {};
            if (!isGone(messages, roomId, eventId) || (ownWords && text === ownWords)) return;

            edit.set(ownWords ? { eventId, text: ownWords, ownWords } : null);
        };
        this.#editWatchers.set(key, { eventId, stop: messages.watch(roomId, eventId).subscribe(check) });
        check();
    }

    #onChange(key: string): void {
        this.#changed.add(key);
        this.#enqueue(async () => {
            if (!this.#changed.delete(key)) return;
            await this.#save(key).catch((error: unknown) => {
                this.#changed.add(key);
                throw error;
            });
        });
    }

    #enqueue(work: () => Promise<unknown>): void {
        this.#queued += 1;
        this.#queue = this.#queue
            .then(work)
            .catch((error: unknown) => logFailure("drafts", error))
            .finally(() => (this.#queued -= 1));
    }

    async #save(key: string): Promise<void> {
        const { vault } = this;
        const leaving = [...this.#handedOver].filter((one) => one.key === key);
        const { text, files, ...rest } = [...leaving.flatMap(({ draft }) => draft ?? []), this.read(key)].reduce(
            joined,
        );
        const stored: StoredParts = {
            ...rest,
            edit: this.of(key).edit.getSnapshot() ?? leaving.findLast(({ edit }) => edit)?.edit,
            files: files.map(({ file: { name, type }, ...rest }) => ({ ...rest, name, type })),
        };
        await (text ? vault.put(TEXT + key, text) : vault.remove(TEXT + key));
        for (const { id, file } of files) {
            // A file that was changed after it was attached cannot be read. Sending it says so.
            const bytes = this.#storedFiles.has(id) ? null : await file.arrayBuffer().catch(logged("drafts", null));
            if (bytes) await vault.putBytes(FILE + id, bytes);
            this.#storedFiles.set(id, key);
        }
        await (Object.values(stored).flat().some(Boolean) ? vault.put(PARTS + key, stored) : vault.remove(PARTS + key));
        for (const [id, owner] of this.#storedFiles) {
            if (owner !== key || files.some((file) => file.id === id)) continue;
            await vault.remove(FILE + id);
            this.#storedFiles.delete(id);
        }
    }
}
