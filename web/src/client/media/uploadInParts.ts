/** Uploads a large file in parts. The server says which ones it lacks, so any page can continue on any node. */
import type { UploadResponse } from "../../continuity/upload.ts";
import { toHex } from "../bytes.ts";

const PART_BYTES = 1 << 20;
const PARTS_MAX = 400;
const PATH = "unstable/io.alphorn/upload";

export type Post = (path: string, body: Blob, progress?: (done: number) => void) => Promise<UploadResponse>;

async function hashOf(part: Blob): Promise<string> {
    const hash = new Uint8Array(await crypto.subtle.digest("SHA-256", await part.arrayBuffer()));
    return toHex(hash);
}

/** Null if the file has to go in one piece: it is small, the node is older, or it takes no further parts. */
export async function uploadInParts(
    post: Post,
    file: Blob,
    progress: (done: number) => void,
): Promise<UploadResponse | null> {
    const length = Math.ceil(file.size / PART_BYTES);
    if (length < 2 || length > PARTS_MAX) return null;
    const parts = Array.from({ length }, (_, index) => file.slice(index * PART_BYTES, (index + 1) * PART_BYTES));
    const sha256: string[] = [];
    for (const part of parts) sha256.push(await hashOf(part));
    const list = new Blob([JSON.stringify({ sha256, content_type: file.type })], { type: "application/json" });
    for (let round = 0; round < 3; round++) {
        const joined = await post(`${PATH}/join`, list);
        const missing = joined.body.missing as number[] | undefined;
        if (!missing) return joined.status === 404 ? null : joined;
        for (const [sent, index] of missing.entries()) {
            const before = length - missing.length + sent;
            const stored = await post(`${PATH}/part`, parts[index]!, (done) => progress((before + done) / length));
            if (stored.status !== 200) return stored.status >= 500 || stored.status === 401 ? stored : null;
        }
    }
    return null;
}
