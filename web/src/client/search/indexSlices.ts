/**
 * The search index on the device: encrypted slices of some hundred messages, and one with the progress of the rooms.
 *
 * Each message is in one slice. When it changes or goes, that slice is written again, so no earlier text stays behind.
 */
import { type DBSchema, type IDBPDatabase, openDB } from "idb";
import type { RoomProgress } from "../../model/indexProtocol.ts";
import type { MessageIndex, SearchDoc } from "../../model/search.ts";

const INDEX_DATABASE = "alphorn-index";

const SLICE_DOCS = 400;
/** The keys of the other slices begin with 1. */
const PROGRESS_SLICE = 0;

interface Slice {
    docs: SearchDoc[];
    /** Version 1.2 only added slices, and listed what later ones removed. It missed some deletions. */
    gone?: string[];
    rooms?: Record<string, RoomProgress>;
    prunedBefore?: number;
}

interface Sealed {
    iv: Uint8Array<ArrayBuffer>;
    bytes: ArrayBuffer;
}

interface IndexSchema extends DBSchema {
    slices: { key: number; value: Sealed };
}

export class IndexSlices {
    readonly rooms = new Map<string, RoomProgress>();
    readonly #members = new Map<number, Set<string>>();
    readonly #sliceOf = new Map<string, number>();
    readonly #dirty = new Set<number>();
    /** The slice that takes new messages. */
    #last = 1;
    #database: IDBPDatabase<IndexSchema> | null = null;

    constructor(
        private readonly index: MessageIndex,
        private readonly key: CryptoKey,
    ) {}

    /** Fills the index. */
    async open(): Promise<void> {
        const database = await openDB<IndexSchema>(INDEX_DATABASE, 1, {
            upgrade: (created) => void created.createObjectStore("slices", { autoIncrement: true }),
            // Signing out deletes the database.
            blocking: () => {
                database.close();
                this.#database = null;
            },
        });
        this.#database = database;

        const slices = new Map<number, Slice | null>();
        for (const name of await database.getAllKeys("slices"))
            slices.set(name, await this.#unseal(await database.get("slices", name)));

        for (const slice of slices.values()) this.#load(slice);
        for (const [name, slice] of slices) this.#place(name, slice);
        this.#last = Math.max(this.#last, ...slices.keys());
        this.index.takeChanged();

        // Encrypted with another key, or damaged: the messages are loaded again from the server.
        if ([...slices.values()].includes(null))
            for (const [room, progress] of this.rooms) this.setProgress(room, { ...progress, isChecked: false });
    }

    setProgress(room: string, progress: RoomProgress | null): void {
        if (progress) this.rooms.set(room, progress);
        else this.rooms.delete(room);
        this.#dirty.add(PROGRESS_SLICE);
    }

    /** Stores what has changed, in one transaction. After a failure, the next call tries all of it again. */
    async write(): Promise<void> {
        for (const id of this.index.takeChanged()) this.#note(id);
        if (!this.#database || this.#dirty.size === 0) return;

        const names = [...this.#dirty.add(PROGRESS_SLICE)];
        const slices = names.map((name) => this.#contentOf(name));
        const sealed = await Promise.all(slices.map((slice) => slice && this.#seal(slice)));

        const { store, done } = this.#database.transaction("slices", "readwrite");
        await Promise.all([
            ...sealed.map((one, at) => (one ? store.put(one, names[at]) : store.delete(names[at]!))),
            done,
        ]);
        this.#dirty.clear();
    }

    #load(slice: Slice | null): void {
        for (const doc of slice?.gone ? slice.docs : []) doc.isUnchecked = true;
        for (const doc of slice?.docs ?? []) this.index.add(doc);
        for (const eventId of slice?.gone ?? []) this.index.remove(eventId);
        for (const [room, progress] of Object.entries(slice?.rooms ?? {})) this.rooms.set(room, progress);
        this.index.prunedBefore = Math.max(this.index.prunedBefore, slice?.prunedBefore ?? 0);
    }

    /** A slice that has anything else than current messages of its own is written again. */
    #place(name: number, slice: Slice | null): void {
        const isCurrent = (doc: SearchDoc): boolean => this.index.get(doc.id) === doc && !this.#sliceOf.has(doc.id);
        const current = slice?.docs.filter(isCurrent) ?? [];

        this.#members.set(name, new Set(current.map(({ id }) => id)));
        for (const { id } of current) this.#sliceOf.set(id, name);
        if (!slice || slice.gone || current.length < slice.docs.length) this.#dirty.add(name);
    }

    #note(id: string): void {
        const isIndexed = this.index.get(id) !== undefined;
        if (!isIndexed && !this.#sliceOf.has(id)) return;
        if ((this.#members.get(this.#last)?.size ?? 0) >= SLICE_DOCS) this.#last += 1;

        const name = this.#sliceOf.get(id) ?? this.#last;
        const members = this.#members.get(name) ?? new Set();
        this.#members.set(name, members);
        this.#dirty.add(name);

        if (isIndexed) {
            members.add(id);
            this.#sliceOf.set(id, name);
        } else {
            members.delete(id);
            this.#sliceOf.delete(id);
        }
    }

    /** Null if the slice is empty. */
    #contentOf(name: number): Slice | null {
        if (name === PROGRESS_SLICE)
            return { docs: [], rooms: Object.fromEntries(this.rooms), prunedBefore: this.index.prunedBefore };

        const docs = [...(this.#members.get(name) ?? [])].flatMap((id) => this.index.get(id) ?? []);

        return docs.length > 0 ? { docs } : null;
    }

    async #seal(slice: Slice): Promise<Sealed> {
        const iv = crypto.getRandomValues(new Uint8Array(12));
        const plain = new TextEncoder().encode(JSON.stringify(slice));

        return { iv, bytes: await crypto.subtle.encrypt({ name: "AES-GCM", iv }, this.key, plain) };
    }

    async #unseal(sealed: Sealed | undefined): Promise<Slice | null> {
        try {
            const plain = await crypto.subtle.decrypt({ name: "AES-GCM", iv: sealed!.iv }, this.key, sealed!.bytes);

            return JSON.parse(new TextDecoder().decode(plain)) as Slice;
        } catch {
            return null;
        }
    }
}
