/** The edits that were on the screen of this device. A read mark cannot cover one while an earlier message is unread. */
import type { MatrixClient } from "matrix-js-sdk";
import { logFailure } from "../../model/failureLog.ts";

const keyOf = (client: MatrixClient): string => `alphorn.seenEdits ${client.getUserId()}`;
const STORED_MAX = 200;

const byClient = new WeakMap<MatrixClient, Set<string>>();

export function seenEditsOf(client: MatrixClient): ReadonlySet<string> {
    if (!byClient.has(client)) byClient.set(client, new Set(read(client)));

    return byClient.get(client)!;
}

export function addSeenEdits(client: MatrixClient, ids: readonly string[]): void {
    const all = [...seenEditsOf(client), ...ids].slice(-STORED_MAX);
    byClient.set(client, new Set(all));

    try {
        globalThis.localStorage?.setItem(keyOf(client), all.join(" "));
    } catch (error) {
        logFailure("seenEdits", error);
    }
}

function read(client: MatrixClient): string[] {
    try {
        return globalThis.localStorage?.getItem(keyOf(client))?.split(" ") ?? [];
    } catch (error) {
        logFailure("seenEdits", error);
        return [];
    }
}
