/** Files of messages: downloaded, decrypted and verified, and cached as blob URLs. */
import type { FileOwner } from "../../model/fileOwner.ts";
import type { FileInfo } from "../../model/timeline.ts";
import { safeMimeType } from "../../model/files.ts";
import { Failure } from "../failures.ts";
import type { Media } from "./media.ts";
import { logFailure } from "../../model/failureLog.ts";

const CACHE_BYTES_MAX = 120 * 1024 * 1024;
const DOWNLOADS_MAX = 80;

export interface OpenedFile {
    /** A blob URL. Null while the file is loading, or if that failed. */
    url: string | null;
    failed: "offline" | "damaged" | null;
}

/** Where a blob is from. */
interface Origin {
    /** The mxc:// URL. Null before the upload. */
    source: string | null;
    owner: FileOwner | undefined;
    txnId: string | null;
}

interface CachedUrl extends Origin {
    url: string;
    bytes: number;
}

interface OwnFile {
    file: Blob;
    thumbnail: Blob | null;
    /** Known once the message has come back from the server. */
    origin?: Origin;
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
    readonly #downloads = new Map<string, Origin & { blob: Promise<Blob> }>();
    /** Files that were sent from this page, by transaction id: they are shown before the upload. */
    readonly #ownFiles = new Map<string, OwnFile>();

    constructor(private readonly media: Media) {}

    addOwn(txnId: string, file: Blob, thumbnail: Blob | null): void {
        this.#ownFiles.set(txnId, { file, thumbnail });
        if (this.#ownFiles.size > 30) this.#ownFiles.delete(this.#ownFiles.keys().next().value!);
    }

    /** The whole file, decrypted. */
    async blob(file: FileInfo, txnId: string | null = null): Promise<Blob> {
        const own = this.#own(file, txnId)?.file;
        return own
            ? new Blob([own], { type: safeMimeType(file.mime) })
            : this.#fetch(file.url, file.encrypted, safeMimeType(file.mime), file.owner);
    }

    /** The thumbnail, or null if the message has none. */
    async thumbnail(file: FileInfo, txnId: string | null = null): Promise<Blob | null> {
        const own = this.#own(file, txnId);
        if (own) return own.thumbnail ?? (file.mime.startsWith("image/") ? this.blob(file, txnId) : null);
        const small = file.thumbnail;
        return small?.url ? this.#fetch(small.url, small.encrypted, "image/png", file.owner) : null;
    }

    /** A blob URL; always the same one for the same part of the same file. */
    objectUrl(file: FileInfo, txnId: string | null, part: string, blob: Blob): string {
        const key = `${part} ${file.url ?? txnId} ${file.owner?.eventId}`;
        const url = this.#urls.get(key)?.url ?? URL.createObjectURL(blob);

        this.#urls.delete(key);
        this.#urls.set(key, { url, bytes: blob.size, source: file.url, owner: file.owner, txnId });
        this.#prune();

        return url;
    }

    /** Releases the decrypted files of messages that are gone. */
    forget(isGone: (url: string, owner: FileOwner) => boolean): void {
        const hasEnded = ({ source, owner }: Origin): boolean => Boolean(source && owner && isGone(source, owner));

        const ownEnded = [...this.#ownFiles].filter(([, { origin }]) => origin && hasEnded(origin));
        for (const [txnId] of ownEnded) this.#ownFiles.delete(txnId);
        for (const [key, download] of this.#downloads) if (hasEnded(download)) this.#downloads.delete(key);

        for (const [key, cached] of this.#urls) {
            if (!hasEnded(cached) && !ownEnded.some(([txnId]) => txnId === cached.txnId)) continue;

            URL.revokeObjectURL(cached.url);
            this.#urls.delete(key);
        }
    }

    close(): void {
        for (const { url } of this.#urls.values()) URL.revokeObjectURL(url);
        this.#urls.clear();
        this.#ownFiles.clear();
        this.#downloads.clear();
    }

    #own({ url: source, owner }: FileInfo, txnId: string | null): OwnFile | undefined {
        const own = txnId ? this.#ownFiles.get(txnId) : undefined;
        if (own && owner) own.origin = { source, owner, txnId };

        return own;
    }

    #fetch(url: string | null, secret: FileInfo["encrypted"], mime: string, owner?: FileOwner): Promise<Blob> {
        if (!url || !/^mxc:\/\/[^/]+\/[\w.~-]+$/.test(url)) return Promise.reject(new Failure("not-found"));
        const known = this.#downloads.get(url);
        if (known) return known.blob;
        const asked = this.media.bytes(url, undefined, { keptFor: owner }).then(async (blob) => {
            const bytes = secret ? await decryptFile(await blob.arrayBuffer(), secret) : await blob.arrayBuffer();
            return new Blob([bytes], { type: mime });
        });
        this.#downloads.set(url, { blob: asked, source: url, owner, txnId: null });
        asked.catch(() => this.#downloads.delete(url));
        if (this.#downloads.size > DOWNLOADS_MAX) this.#downloads.delete(this.#downloads.keys().next().value!);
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
