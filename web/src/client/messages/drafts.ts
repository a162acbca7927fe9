/** What is in the composer of each room and thread, stored encrypted on this device. */
import type { ComposedPreview, Content, Mention, Urgency } from "../../model/compose.ts";
import { logFailure } from "../../model/failureLog.ts";
import { Store, WritableStore } from "../../model/store.ts";
import type { MessageItem } from "../../model/timeline.ts";
import type { Vault } from "../session/vault.ts";

const TEXT = "draft/";
const PARTS = "draft-parts/";
const FILE = "draft-file/";

export interface Attachment {
    id: string;
    file: File;
    /** Sent unchanged: in full size, and with location, time and camera. */
    keepMetadata: boolean;
}

/** `text` is the edited text, once it has been changed. `original` serves if a later page has not loaded the message. */
export type ComposerRelation = { mode: "reply" | "edit"; item: MessageItem; text?: string; original?: Content } | null;

interface StoredParts {
    relation?: ComposerRelation;
    urgency?: Urgency | null;
    preview?: ComposedPreview | null;
    mentions?: readonly Mention[];
    files?: { id: string; name: string; type: string; keepMetadata: boolean }[];
}

const partsOf = (stored: StoredParts, files: readonly Attachment[]) => ({
    relation: new WritableStore(stored.relation ?? null),
    urgency: new WritableStore(stored.urgency ?? null),
    preview: new WritableStore(stored.preview ?? null),
    mentions: new WritableStore(stored.mentions ?? []),
    files: new WritableStore(files),
});

/** Everything of a draft but its text. */
export type DraftParts = ReturnType<typeof partsOf>;

export const draftKey = (roomId: string, threadId: string | null): string =>
    threadId ? `${roomId} ${threadId}` : roomId;

/** Its value is the texts, by `draftKey`. */
export class Drafts extends Store<ReadonlyMap<string, string>> {
    readonly #parts = new Map<string, DraftParts>();
    readonly #changed = new Set<string>();
    /** The key of the draft, by the id of each stored file. */
    readonly #storedFiles = new Map<string, string>();
    #queue: Promise<unknown> = Promise.resolve();
    #queued = 0;
    /** The number of messages that have left their composer, and are not in the outbox yet. */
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
            drafts.#watch(key, partsOf(stored, files));
        }
        for (const id of below(FILE)) if (!drafts.#storedFiles.has(id)) await vault.remove(FILE + id);
        drafts.set(texts);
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

    /** The drafts in which somebody has written or attached something. */
    written(): { key: string; text: string }[] {
        return [...new Set([...this.getSnapshot().keys(), ...this.#parts.keys()])].flatMap((key) => {
            const { relation, files } = this.of(key);
            const text = relation.getSnapshot()?.text || this.get(key).trim() || files.getSnapshot()[0]?.file.name;
            return text ? [{ key, text }] : [];
        });
    }

    /** Closing the page now would lose something. */
    get isUnsaved(): boolean {
        return this.#queued > 0 || this.#changed.size > 0;
    }

    /** Keeps the stored drafts until `sending` has put a message into the outbox. */
    handOver(sending: Promise<unknown>): void {
        this.leaving.set(this.leaving.getSnapshot() + 1);
        const done = sending.finally(() => this.leaving.set(this.leaving.getSnapshot() - 1));
        this.#enqueue(() => done);
    }

    async flush(): Promise<void> {
        for (const key of this.#changed) this.#onChange(key);
        await this.#queue;
    }

    #watch(key: string, parts: DraftParts): DraftParts {
        for (const part of Object.values(parts)) part.subscribe(() => this.#onChange(key));
        this.#parts.set(key, parts);
        return parts;
    }

    #onChange(key: string): void {
        this.#changed.add(key);
        this.#enqueue(async () => {
            // After a hand-over, the emptied composer is stored by a later entry of the queue.
            if (this.leaving.getSnapshot() > 0) return this.#onChange(key);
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
        const [text, parts] = [this.get(key), this.of(key)];
        const files = parts.files.getSnapshot();
        const stored: StoredParts = {
            relation: parts.relation.getSnapshot(),
            urgency: parts.urgency.getSnapshot(),
            preview: parts.preview.getSnapshot(),
            mentions: parts.mentions.getSnapshot(),
            files: files.map(({ file: { name, type }, ...rest }) => ({ ...rest, name, type })),
        };
        await (text ? vault.put(TEXT + key, text) : vault.remove(TEXT + key));
        for (const { id, file } of files) {
            if (!this.#storedFiles.has(id)) await vault.putBytes(FILE + id, await file.arrayBuffer());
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
