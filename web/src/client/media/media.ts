/** Avatars and other media of the server, as blob URLs while they are used. */
import { getHttpUriForMxc, type MatrixClient } from "matrix-js-sdk";
import { WritableStore, type Readable } from "../../model/store.ts";
import { Failure } from "../failures.ts";
import { networkFetch } from "../network.ts";
import { logFailure } from "../../model/failureLog.ts";

const THUMBNAILS_MAX = 300;

export class Media {
    readonly #thumbnails = new Map<string, WritableStore<string | null>>();
    /** The largest upload that the server accepts. Null until the server has answered. */
    uploadBytesMax: number | null = null;

    constructor(private readonly client: MatrixClient) {}

    /** A square thumbnail of at least `size` pixels. Null until it has been loaded. */
    thumbnail(mxc: string, size: number): Readable<string | null> {
        const key = `${mxc}/${size}`;
        let cell = this.#thumbnails.get(key);
        if (!cell) {
            cell = new WritableStore<string | null>(null);
            this.#thumbnails.set(key, cell);
            void this.#load(mxc, size, cell);
            this.#prune();
        } else {
            this.#thumbnails.delete(key);
            this.#thumbnails.set(key, cell);
        }
        return cell;
    }

    /** A square thumbnail of at least `size` pixels, as a file. */
    thumbnailFile(mxc: string, size: number): Promise<Blob> {
        return this.#fetch(getHttpUriForMxc(this.client.baseUrl, mxc, size, size, "crop", false, true, true));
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
    async bytes(mxc: string, signal?: AbortSignal, options?: RequestInit): Promise<Blob> {
        return this.#fetch(
            getHttpUriForMxc(this.client.baseUrl, mxc, undefined, undefined, undefined, false, true, true),
            { ...options, signal },
        );
    }

    close(): void {
        for (const cell of this.#thumbnails.values()) this.#revoke(cell);
        this.#thumbnails.clear();
    }

    async #load(mxc: string, size: number, cell: WritableStore<string | null>): Promise<void> {
        try {
            const blob = await this.thumbnailFile(mxc, size);
            // Only image formats that cannot contain scripts.
            if (!/^image\/(png|jpeg|gif|webp|avif)$/.test(blob.type)) return;
            cell.set(URL.createObjectURL(blob));
        } catch (error) {
            logFailure("media", error);
            // The view shows initials instead.
        }
    }

    async #fetch(url: string, options?: RequestInit): Promise<Blob> {
        if (!url) throw new Error("not an address of a file");
        const response = await networkFetch(url, {
            headers: { Authorization: `Bearer ${this.client.getAccessToken()}` },
            ...options,
        });
        if (response.status === 404) throw new Failure("not-found");
        if (!response.ok) throw new TypeError(`no file: ${response.status}`);
        return response.blob();
    }

    #prune(): void {
        while (this.#thumbnails.size > THUMBNAILS_MAX) {
            const [oldest] = this.#thumbnails.keys();
            if (oldest === undefined) return;
            const cell = this.#thumbnails.get(oldest);
            this.#thumbnails.delete(oldest);
            if (cell) this.#revoke(cell);
        }
    }

    #revoke(cell: WritableStore<string | null>): void {
        const url = cell.getSnapshot();
        if (url) URL.revokeObjectURL(url);
    }
}
