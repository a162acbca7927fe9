/** Files of messages: downloaded, decrypted and verified, and cached as blob URLs. */
import type { FileInfo } from "../../model/timeline.ts";
import { safeMimeType } from "../../model/files.ts";
import { Failure } from "../failures.ts";
import type { Media } from "./media.ts";
import { logFailure } from "../../model/failureLog.ts";

const CACHE_BYTES_MAX = 120 * 1024 * 1024;

export interface OpenedFile {
    /** A blob URL. Null while the file is loading, or if that failed. */
    url: string | null;
    failed: "offline" | "damaged" | null;
}

interface CachedUrl {
    url: string;
    bytes: number;
    blob: Blob;
}

function fromBase64(text: string): Uint8Array<ArrayBuffer> {
    const raw = atob(text.replaceAll("-", "+").replaceAll("_", "/"));
    return Uint8Array.from(raw, (one) => one.charCodeAt(0));
}

/** Decrypts an attachment (Client-Server API, "Sending encrypted attachments"). */
export async function decryptFile(sealed: ArrayBuffer, secret: Record<string, unknown>): Promise<ArrayBuffer> {
    try {
        const { sha256 } = secret.hashes as { sha256: string };
        const hash = new Uint8Array(await crypto.subtle.digest("SHA-256", sealed));
        const wanted = fromBase64(sha256);
        if (hash.length !== wanted.length || hash.some((byte, index) => byte !== wanted[index]))
            throw new Error("another file");
        const { k } = secret.key as { k: string };
        const key = await crypto.subtle.importKey("raw", fromBase64(k), "AES-CTR", false, ["decrypt"]);
        return await crypto.subtle.decrypt(
            { name: "AES-CTR", counter: fromBase64(secret.iv as string), length: 64 },
            key,
            sealed,
        );
    } catch (error) {
        logFailure("messageFiles", error);
        throw new Failure("unknown");
    }
}

export class MessageFiles {
    readonly #urls = new Map<string, CachedUrl>();
    readonly #downloads = new Map<string, Promise<Blob>>();
    /** Files that were sent from this page, by transaction id: they are shown before the upload. */
    readonly #ownFiles = new Map<string, { file: Blob; thumbnail: Blob | null }>();

    constructor(private readonly media: Media) {}

    addOwn(txnId: string, file: Blob, thumbnail: Blob | null): void {
        this.#ownFiles.set(txnId, { file, thumbnail });
        if (this.#ownFiles.size > 30) this.#ownFiles.delete(this.#ownFiles.keys().next().value!);
    }

    /** The whole file, decrypted. */
    async blob(file: FileInfo, txnId: string | null = null): Promise<Blob> {
        const own = txnId ? this.#ownFiles.get(txnId)?.file : undefined;
        return own
            ? new Blob([own], { type: safeMimeType(file.mime) })
            : this.#fetch(file.url, file.encrypted, safeMimeType(file.mime));
    }

    /** The thumbnail, or null if the message has none. */
    async thumbnail(file: FileInfo, txnId: string | null = null): Promise<Blob | null> {
        const own = txnId ? this.#ownFiles.get(txnId) : undefined;
        if (own) return own.thumbnail ?? (file.mime.startsWith("image/") ? this.blob(file, txnId) : null);
        const small = file.thumbnail;
        return small?.url ? this.#fetch(small.url, small.encrypted, "image/png") : null;
    }

    /** A blob URL; always the same one for the same key. */
    objectUrl(key: string, blob: Blob): string {
        const cached = this.#urls.get(key);
        if (cached?.blob === blob) {
            this.#urls.delete(key);
            this.#urls.set(key, cached);
            return cached.url;
        }
        const url = URL.createObjectURL(blob);
        this.#urls.set(key, { url, bytes: blob.size, blob });
        this.#prune();
        return url;
    }

    close(): void {
        for (const { url } of this.#urls.values()) URL.revokeObjectURL(url);
        this.#urls.clear();
        this.#ownFiles.clear();
        this.#downloads.clear();
    }

    #fetch(url: string | null, secret: Record<string, unknown> | null, mime: string): Promise<Blob> {
        if (!url || !/^mxc:\/\/[^/]+\/[\w.~-]+$/.test(url)) return Promise.reject(new Failure("not-found"));
        const known = this.#downloads.get(url);
        if (known) return known;
        const asked = this.media.bytes(url).then(async (blob) => {
            const bytes = secret ? await decryptFile(await blob.arrayBuffer(), secret) : await blob.arrayBuffer();
            return new Blob([bytes], { type: mime });
        });
        this.#downloads.set(url, asked);
        asked.catch(() => this.#downloads.delete(url));
        if (this.#downloads.size > 80) this.#downloads.delete(this.#downloads.keys().next().value!);
        return asked;
    }

    #prune(): void {
        let bytes = 0;
        for (const one of this.#urls.values()) bytes += one.bytes;
        for (const [key, one] of this.#urls) {
            if (bytes <= CACHE_BYTES_MAX || this.#urls.size <= 8) return;
            URL.revokeObjectURL(one.url);
            this.#urls.delete(key);
            bytes -= one.bytes;
        }
    }
}
