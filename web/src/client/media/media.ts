/** Avatars and other media of the server, as blob URLs while they are used. */
import { getHttpUriForMxc, type MatrixClient } from "matrix-js-sdk";
import type { FileRequestInit, KeptFor } from "../../continuity/history/fileCache.ts";
import type { FileOwner } from "../../model/fileOwner.ts";
import { WritableStore, type Readable } from "../../model/store.ts";
import { Failure } from "../failures.ts";
import { networkFetch } from "../network.ts";
import { logFailure } from "../../model/failureLog.ts";

const THUMBNAILS_MAX = 300;

interface Thumbnail {
    mxc: string;
    keptFor: KeptFor | undefined;
    cell: WritableStore<string | null>;
}

export class Media {
    readonly #thumbnails = new Map<string, Thumbnail>();
    /** The largest upload that the server accepts. Null until the server has answered. */
    uploadBytesMax: number | null = null;

    constructor(private readonly client: MatrixClient) {}

    /** A square thumbnail of at least `size` pixels, for a picture of no message. Null until it has been loaded. */
    thumbnail(mxc: string, size: number): Readable<string | null> {
        return this.#thumbnail(mxc, size, "profile");
    }

    /** The same for a picture of a message. Without `owner`, the device does not store it. */
    messageThumbnail(mxc: string, size: number, owner: FileOwner | undefined): Readable<string | null> {
        return this.#thumbnail(mxc, size, owner);
    }

    /** A square thumbnail of at least `size` pixels, as a file. */
    thumbnailFile(mxc: string, size: number, keptFor?: KeptFor): Promise<Blob> {
        const url = getHttpUriForMxc(this.client.baseUrl, mxc, size, size, "crop", false, true, true);
        return this.#fetch(url, { keptFor });
    }

    /** Loaded in advance, so that too large files can be refused immediately. */
    async fetchUploadLimit(): Promise<void> {
        if (this.uploadBytesMax !== null) return;
        const { "m.upload.size": most } = (await this.client.getMediaConfig(true).catch(() => ({}))) as {
            "m.upload.size"?: unknown;
        };
        if (typeof most === "number" && most > 0) this.uploadBytesMax = most;
    }

    /** The content of a file as it is on the server, possibly encrypted. */
    async bytes(mxc: string, signal?: AbortSignal, options?: FileRequestInit): Promise<Blob> {
        return this.#fetch(
            getHttpUriForMxc(this.client.baseUrl, mxc, undefined, undefined, undefined, false, true, true),
            { ...options, signal },
        );
    }

    forget(isGone: (url: string, owner: FileOwner) => boolean): void {
        for (const [key, { mxc, keptFor }] of this.#thumbnails)
            if (typeof keptFor === "object" && isGone(mxc, keptFor)) this.#remove(key);
    }

    close(): void {
        for (const key of this.#thumbnails.keys()) this.#remove(key);
    }

    #thumbnail(mxc: string, size: number, keptFor: KeptFor | undefined): Readable<string | null> {
        const key = `${mxc}/${size} ${typeof keptFor === "object" ? keptFor.eventId : keptFor}`;
        const known = this.#thumbnails.get(key);
        const thumbnail = known ?? { mxc, keptFor, cell: new WritableStore<string | null>(null) };

        this.#thumbnails.delete(key);
        this.#thumbnails.set(key, thumbnail);
        if (!known) void this.#load(key, thumbnail, size);
        if (this.#thumbnails.size > THUMBNAILS_MAX) this.#remove(this.#thumbnails.keys().next().value!);

        return thumbnail.cell;
    }

    async #load(key: string, { mxc, keptFor, cell }: Thumbnail, size: number): Promise<void> {
        try {
            const blob = await this.thumbnailFile(mxc, size, keptFor);
            if (keptFor !== "profile" && this.#thumbnails.get(key)?.cell !== cell) return;
            // Only image formats that cannot contain scripts.
            if (!/^image\/(png|jpeg|gif|webp|avif)$/.test(blob.type)) return;
            cell.set(URL.createObjectURL(blob));
        } catch (error) {
            logFailure("media", error);
            // The view shows initials instead.
        }
    }

    async #fetch(url: string, options?: FileRequestInit): Promise<Blob> {
        if (!url) throw new Error("not an address of a file");
        const response = await networkFetch(url, {
            headers: { Authorization: `Bearer ${this.client.getAccessToken()}` },
            ...options,
            // A page cannot remove anything from the HTTP cache.
            cache: "no-store",
        });
        if (response.status === 404) throw new Failure("not-found");
        if (!response.ok) throw new TypeError(`no file: ${response.status}`);
        return response.blob();
    }

    #remove(key: string): void {
        const url = this.#thumbnails.get(key)?.cell.getSnapshot();
        if (url) URL.revokeObjectURL(url);
        this.#thumbnails.delete(key);
    }
}
