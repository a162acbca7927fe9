/** Uploads files of messages, encrypted in encrypted rooms (Client-Server API, "Sending encrypted attachments"). */
import type { MatrixClient } from "matrix-js-sdk";
import type { Continuity } from "../../continuity/continuity.ts";
import { upload, type UploadResponse } from "../../continuity/upload.ts";
import { browserRuntime } from "../../continuity/runtime.ts";
import { COPIED_FILES, type Transport } from "../../continuity/outbox/item.ts";
import { type Content, OWN_FILES } from "../../model/compose.ts";
import { fileAddresses } from "../../model/fileAddresses.ts";
import { Failure, failureOf } from "../failures.ts";
import { ensureFreshToken } from "../network.ts";
import { uploadInParts, type Post } from "./uploadInParts.ts";

/** The parts that a message can have. */
export type AttachmentPart = "file" | "thumbnail";

function base64(bytes: ArrayBuffer | Uint8Array, url = false): string {
    let text = "";
    for (const byte of new Uint8Array(bytes)) text += String.fromCharCode(byte);
    const plain = btoa(text).replace(/=+$/, "");
    return url ? plain.replaceAll("+", "-").replaceAll("/", "_") : plain;
}

/** AES-CTR with a new key for each file. Recipients verify the hash. */
export async function encryptFile(
    file: Blob,
    secret: Iterable<number> = crypto.getRandomValues(new Uint8Array(40)),
): Promise<{ blob: Blob; info: Record<string, unknown> }> {
    const random = Uint8Array.from(secret);
    const raw = random.subarray(0, 32);
    const key = await crypto.subtle.importKey("raw", raw, "AES-CTR", false, ["encrypt"]);
    // The lower half is the block counter.
    const counter = new Uint8Array(16);
    counter.set(random.subarray(32));
    const sealed = await crypto.subtle.encrypt({ name: "AES-CTR", counter, length: 64 }, key, await file.arrayBuffer());
    const hash = await crypto.subtle.digest("SHA-256", sealed);
    const jwk = { kty: "oct", key_ops: ["encrypt", "decrypt"], alg: "A256CTR", k: base64(raw, true), ext: true };
    const info = { v: "v2", key: jwk, iv: base64(counter), hashes: { sha256: base64(hash) } };
    return { blob: new Blob([sealed], { type: "application/octet-stream" }), info };
}

/** Posts to the node in use. The residency of the room decides which sites may fetch the file. */
function poster(client: MatrixClient, continuity: Continuity, roomId?: string, signal?: AbortSignal): Post {
    const query = roomId ? `?io.alphorn.room_id=${encodeURIComponent(roomId)}` : "";
    return async (path, file, progress = () => undefined) => {
        await ensureFreshToken();
        const token = client.getAccessToken();
        if (!token) throw new Failure("signed-out");
        const parts = {
            runtime: browserRuntime(),
            nodeSelector: continuity.nodeSelector,
            request: () => new XMLHttpRequest(),
        };
        return upload(parts, `/_matrix/media/${path}${query}`, token, file, progress, signal);
    };
}

function addressIn({ status, body }: UploadResponse): string {
    if (status === 200 && typeof body.content_uri === "string") return body.content_uri;
    if (status === 413) throw new Failure("too-large");
    if (body.errcode === "M_RESOURCE_LIMIT_EXCEEDED") throw new Failure("no-space");
    throw status >= 500 ? new Failure("offline") : failureOf(body.errcode, body.retry_after_ms);
}

/** Uploads a file, and returns its URL. */
export function fileUploader(client: MatrixClient, continuity: Continuity, roomId?: string, signal?: AbortSignal) {
    const post = poster(client, continuity, roomId, signal);
    return async (file: Blob, progress: (done: number) => void = () => undefined): Promise<string> => {
        // Without the file name, which is in the encrypted message.
        return addressIn((await uploadInParts(post, file, progress)) ?? (await post("v3/upload", file, progress)));
    };
}

/** Returns a forwarded message with copies of its files. The server cannot see that an encrypted message still needs the originals. */
export async function withCopiedFiles(post: Post, content: Content): Promise<Content> {
    const forwarded = structuredClone(content);
    const copies: string[] = [];

    for (const { holder, field, url } of fileAddresses(forwarded)) {
        const [server = "", id = ""] = url.slice("mxc://".length).split("/").map(encodeURIComponent);
        const answer = await post(`unstable/io.alphorn/copy/${server}/${id}`, new Blob());
        // During an upgrade, the message waits for a node that can copy files.
        if (answer.body.errcode === "M_UNRECOGNIZED") throw new Failure("offline");

        const copy = addressIn(answer);
        holder[field] = copy;
        copies.push(copy);
    }

    return { ...forwarded, [OWN_FILES]: copies };
}

/** Uploads the files of a message, and returns its content with their addresses. */
export function attachmentUploader(client: MatrixClient, continuity: Continuity): Transport["upload"] {
    return async ({ roomId, content, attachments }, files, progress, signal) => {
        if (files.some(({ part }) => part === COPIED_FILES))
            return withCopiedFiles(poster(client, continuity, roomId, signal), content);

        const send = fileUploader(client, continuity, roomId, signal);
        const secret = client.getRoom(roomId)?.hasEncryptionStateEvent() ?? true;
        const filled = structuredClone(content);
        const total = files.reduce((sum, { blob }) => sum + blob.size, 0) || 1;
        let done = 0;
        for (const { part, blob } of files) {
            const { blob: sealed, info } = secret
                ? await encryptFile(blob, attachments.find((one) => one.part === part)?.secret)
                : { blob, info: null };
            const url = await send(sealed, (of) => progress((done + of * blob.size) / total));
            done += blob.size;
            const thumbnail = part === "thumbnail";
            if (thumbnail) filled.info ??= {};
            const holder = thumbnail ? (filled.info as Record<string, unknown>) : filled;
            if (info) holder[thumbnail ? "thumbnail_file" : "file"] = { ...info, url };
            else holder[thumbnail ? "thumbnail_url" : "url"] = url;
        }
        return secret ? { ...filled, [OWN_FILES]: fileAddresses(filled).map(({ url }) => url) } : filled;
    };
}
