/** The blob URL of a file, after it has been loaded. */
import { useEffect, useState } from "react";
import { toFailure } from "../../client/failures.ts";
import type { Continuity } from "../../continuity/continuity.ts";
import type { FileInfo } from "../../model/timeline.ts";
import { useClient } from "../ClientContext.ts";

export interface FileUrl {
    url: string | null;
    failed: boolean;
    /** The server no longer has the file, or refuses it. */
    gone?: boolean;
}

const NO_FILE: FileUrl = { url: null, failed: false };
const FIRST_RETRY_MS = 5_000;
const RETRY_MAX_MS = 60_000;

/** `what`: the file, its thumbnail, or the thumbnail if there is one and otherwise the file. */
export function useFile(file: FileInfo, txnId: string | null, what: "file" | "small", wanted = true): FileUrl {
    const client = useClient();
    const [shown, setShown] = useState<FileUrl>(NO_FILE);
    useEffect(() => {
        if (!wanted) return;

        let isOver = false;
        let stopWaiting = (): void => {};
        const { files } = client;
        const load = async (): Promise<Blob> =>
            what === "small"
                ? ((await files.thumbnail(file, txnId)) ?? files.blob(file, txnId))
                : files.blob(file, txnId);

        const attempt = (retryMs: number): void => {
            stopWaiting();
            load().then(
                (blob) => isOver || setShown({ url: files.objectUrl(file, txnId, what, blob), failed: false }),
                (error) => {
                    if (isOver) return;

                    const { kind } = toFailure(error);
                    setShown({ url: null, failed: true, gone: kind === "not-found" });
                    if (kind !== "offline") return;

                    const retry = (): void => attempt(Math.min(retryMs * 2, RETRY_MAX_MS));
                    stopWaiting = whenConnected(client.continuity.status, retryMs, retry);
                },
            );
        };
        attempt(FIRST_RETRY_MS);

        return () => {
            isOver = true;
            stopWaiting();
        };
    }, [client, file, txnId, what, wanted]);
    return shown;
}

/** Calls `retry` when the connection returns, or after `ms`, because a single request can fail too. Returns what ends the wait. */
function whenConnected(status: Continuity["status"], ms: number, retry: () => void): () => void {
    let { state } = status.getSnapshot();
    const timer = setTimeout(retry, ms);
    const unsubscribe = status.subscribe(() => {
        const before = state;
        ({ state } = status.getSnapshot());
        if (state === "ok" && before !== "ok") retry();
    });

    return () => {
        clearTimeout(timer);
        unsubscribe();
    };
}
