/** The edits that were on the screen of this device. A read mark cannot cover one while an earlier message is unread. */
import type { MatrixClient } from "matrix-js-sdk";
import { logFailure } from "../../model/failureLog.ts";

const STORAGE_KEY = "alphorn.seenEdits";
const STORED_MAX = 200;

const byClient = new WeakMap<MatrixClient, Set<string>>();

export function seenEditsOf(client: MatrixClient): ReadonlySet<string> {
    if (!byClient.has(client)) byClient.set(client, new Set(read()));

    return byClient.get(client)!;
}

export function addSeenEdits(client: MatrixClient, ids: readonly string[]): void {
    const all = [...seenEditsOf(client), ...ids].slice(-STORED_MAX);
    byClient.set(client, new Set(all));

    try {
        globalThis.localStorage?.setItem(STORAGE_KEY, all.join(" "));
    } catch (error) {
        logFailure("seenEdits", error);
    }
}

function read(): string[] {
    try {
        return globalThis.localStorage?.getItem(STORAGE_KEY)?.split(" ") ?? [];
    } catch (error) {
        logFailure("seenEdits", error);
        return [];
    }
}
