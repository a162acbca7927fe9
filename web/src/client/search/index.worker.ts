/** The search index of decrypted messages: in memory, and stored encrypted on the device. */
import type { IndexRequest, IndexResponse, IndexState } from "../../model/indexProtocol.ts";
import { MessageIndex } from "../../model/search.ts";
import { IndexSlices } from "./indexSlices.ts";

/** New messages are gathered. What removes a text is written at once. */
const WRITE_AFTER_MS = 3000;

const index = new MessageIndex();
let slices: IndexSlices | null = null;
let timer: ReturnType<typeof setTimeout> | undefined;
/** Requests and writes are processed in order. */
let queue: Promise<void> = Promise.resolve();

async function open(key: CryptoKey): Promise<void> {
    if (slices) return;

    slices = new IndexSlices(index, key);
    // On a full device the index only exists as long as the page.
    await slices.open().catch((error: unknown) => console.warn("the index is kept in memory only", error));
    await write();
}

async function write(): Promise<void> {
    clearTimeout(timer);
    timer = undefined;

    await slices?.write().catch((error: unknown) => {
        console.warn("the index was not kept", error);
        writeSoon();
    });
}

function writeSoon(): void {
    timer ??= setTimeout(() => {
        queue = queue.then(write);
    }, WRITE_AFTER_MS);
}

function stateOf(): IndexState {
    return { size: index.size, locked: index.lockedByRoom(), prunedBefore: index.prunedBefore };
}

async function handle(asked: IndexRequest): Promise<Omit<IndexResponse, "id">> {
    switch (asked.type) {
        case "open":
            await open(asked.key);
            return { state: stateOf(), rooms: Object.fromEntries(slices?.rooms ?? []), outdated: index.outdated() };
        case "apply": {
            const removals = index.removals;
            for (const doc of asked.docs) index.add(doc);
            index.apply(asked.changes);
            for (const change of asked.changes) if (change.kind === "missed") slices?.setProgress(change.roomId, null);

            if (index.removals > removals) await write();
            else writeSoon();
            return { state: stateOf(), outdated: index.outdated() };
        }
        case "progress":
            slices?.setProgress(asked.room, asked.progress);
            writeSoon();
            return {};
        case "find":
            return { found: index.find(asked.query) };
    }
}

addEventListener("message", ({ data }: MessageEvent<IndexRequest>) => {
    queue = queue.then(async () => {
        const response: Omit<IndexResponse, "id"> = await handle(data).catch(() => ({ failed: true as const }));
        postMessage({ id: data.id, ...response } satisfies IndexResponse);
    });
});
