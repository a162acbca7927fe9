/**
 * Uploads files to the node in use and reports the progress. It uses XMLHttpRequest, because `fetch` cannot report it.
 */

import type { NodeSelector } from "./nodeSelector.ts";
import { pause, type Runtime } from "./runtime.ts";

/** The used part of `XMLHttpRequest`. */
export type UploadRequest = Pick<
    XMLHttpRequest,
    | "open"
    | "setRequestHeader"
    | "send"
    | "abort"
    | "upload"
    | "status"
    | "responseText"
    | "onload"
    | "onerror"
    | "onabort"
>;

export interface UploadDependencies {
    runtime: Runtime;
    nodeSelector: NodeSelector;
    request: () => UploadRequest;
}

/** If no progress is made for this time, the node has failed. */
const STALLED_MS = 15_000;
const ATTEMPTS_MAX = 6;

/** The server's response, including errors. The upload only rejects if no node responded. */
export interface UploadResponse {
    status: number;
    body: Record<string, unknown>;
}

/** An upload may be repeated: at worst, an unused file remains on the server. */
export async function upload(
    parts: UploadDependencies,
    path: string,
    token: string,
    file: Blob,
    progress: (done: number) => void,
    signal?: AbortSignal,
): Promise<UploadResponse> {
    const { runtime, nodeSelector } = parts;
    for (let failures = 0; ; failures += 1) {
        signal?.throwIfAborted();
        const node = await nodeSelector.waitForNode(4_000, signal);
        try {
            const answer = await uploadOnce(parts, node + path, token, file, progress, signal);
            if (answer.status < 502 || answer.body.errcode !== undefined || failures >= ATTEMPTS_MAX) return answer;
        } catch (error) {
            if (signal?.aborted || failures >= ATTEMPTS_MAX) throw error;
        }
        await nodeSelector.nodeFailed(node);
        if (failures > 1) await pause(runtime, Math.min(2_000, 50 * 2 ** failures), signal);
    }
}

function uploadOnce(
    { runtime, request }: UploadDependencies,
    url: string,
    token: string,
    file: Blob,
    progress: (done: number) => void,
    signal?: AbortSignal,
): Promise<UploadResponse> {
    return new Promise((resolve, reject) => {
        const asked = request();
        const stop = (): void => asked.abort();
        let timer: unknown;
        const alive = (): void => {
            runtime.clearTimeout(timer);
            timer = runtime.setTimeout(stop, STALLED_MS);
        };
        const over = (): void => {
            runtime.clearTimeout(timer);
            signal?.removeEventListener("abort", stop);
        };
        const fail = (): void => {
            over();
            reject(signal?.aborted ? (signal.reason as Error) : new TypeError("the upload broke off"));
        };
        asked.onerror = fail;
        asked.onabort = fail;
        asked.onload = () => {
            over();
            resolve({ status: asked.status, body: parseBody(asked.responseText) });
        };
        asked.upload.onprogress = ({ loaded, total }) => {
            alive();
            if (total > 0) progress(loaded / total);
        };
        signal?.addEventListener("abort", stop, { once: true });
        asked.open("POST", url);
        asked.setRequestHeader("Authorization", `Bearer ${token}`);
        asked.setRequestHeader("Content-Type", file.type || "application/octet-stream");
        alive();
        asked.send(file);
    });
}

function parseBody(text: string): Record<string, unknown> {
    try {
        return JSON.parse(text) as Record<string, unknown>;
    } catch {
        return {};
    }
}
