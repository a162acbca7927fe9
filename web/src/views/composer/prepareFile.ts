/** Prepares files for sending: removes metadata, and determines dimensions, duration and thumbnail. */
import { encode } from "blurhash";
import { stripPosition } from "../../model/stripPosition.ts";
import type { Outgoing } from "../../client/messages/messages.ts";
import type { Content } from "../../model/compose.ts";
import { fileContent, type PreparedFile, safeFileName } from "../../model/files.ts";
import { isPhotoOrVideo } from "../../model/draft.ts";
import { logged, logFailure } from "../../model/failureLog.ts";
import { reducedSize } from "./photoSize.ts";

const PHOTO_BYTES_MAX = 1 << 20;
const THUMB = { width: 800, height: 600 };
const THUMB_NEEDED_BYTES = 150_000;
const OPAQUE = 255;
const CHANNELS = 4;
const HASH_PX = 32;
const MEDIA_TIMEOUT_MS = 8000;

export interface UploadableFile extends PreparedFile {
    /** The file without its metadata. */
    blob: Blob;
    thumbnail: Blob | null;
    /** The user has chosen to keep them. */
    isOriginal?: boolean;
}

export function fileMessage(
    name: string,
    { blob, thumbnail, isOriginal, ...prepared }: UploadableFile,
    caption: Content | null,
): Outgoing {
    const safe = safeFileName(name);
    return {
        type: "m.room.message",
        content: fileContent(safe, prepared, caption),
        file: { name: safe, blob, thumbnail, isOriginal },
    };
}

type Drawable = ImageBitmap | HTMLVideoElement;

function scaledSize(width: number, height: number, most: { width: number; height: number }) {
    const scale = Math.min(1, most.width / width, most.height / height);
    return { width: Math.max(1, Math.round(width * scale)), height: Math.max(1, Math.round(height * scale)) };
}

function draw(source: Drawable, width: number, height: number): OffscreenCanvas {
    const canvas = new OffscreenCanvas(width, height);
    const context = canvas.getContext("2d")!;
    context.imageSmoothingQuality = "high";
    context.drawImage(source, 0, 0, width, height);
    return canvas;
}

function blurhashOf(source: Drawable, width: number, height: number): string {
    const size = scaledSize(width, height, { width: HASH_PX, height: HASH_PX });
    const context = draw(source, size.width, size.height).getContext("2d")!;

    // The hash has no transparency, and would show it as black.
    context.globalCompositeOperation = "destination-over";
    context.fillStyle = "white";
    context.fillRect(0, 0, size.width, size.height);

    const pixels = context.getImageData(0, 0, size.width, size.height);
    return encode(pixels.data, size.width, size.height, 4, 3);
}

function hasTransparency(canvas: OffscreenCanvas): boolean {
    const { data } = canvas.getContext("2d")!.getImageData(0, 0, canvas.width, canvas.height);
    return data.some((value, index) => index % CHANNELS === CHANNELS - 1 && value < OPAQUE);
}

async function createThumbnail(source: Drawable, width: number, height: number, isLossless: boolean) {
    const size = scaledSize(width, height, THUMB);
    const canvas = draw(source, size.width, size.height);
    const blob = await canvas.convertToBlob(
        isLossless || hasTransparency(canvas) ? { type: "image/png" } : { type: "image/jpeg", quality: 0.8 },
    );
    return { blob, info: { mimetype: blob.type, size: blob.size, w: size.width, h: size.height } };
}

/** Returns null if the file may keep its position. */
export async function withoutMetadata(file: File): Promise<Blob | null> {
    if (!isPhotoOrVideo(file)) return file;
    const bytes = stripPosition(new Uint8Array(await file.arrayBuffer()));
    return bytes && new Blob([bytes], { type: file.type });
}

async function image(file: File, understood: Blob | null): Promise<UploadableFile> {
    const bitmap = await createImageBitmap(file);
    const isLarge = file.type === "image/jpeg" && (understood ?? file).size > PHOTO_BYTES_MAX;
    const reduced = isLarge ? reducedSize(bitmap) : null;
    const { width, height } = reduced ?? bitmap;

    // Images that cannot be parsed are drawn again, which removes everything else. That would stop an animation.
    const source = file.type === "image/gif" ? file : reduced ? null : understood;
    const blob = source ?? (await draw(bitmap, width, height).convertToBlob({ type: file.type, quality: 0.82 }));
    const info: Record<string, unknown> = {
        mimetype: blob.type,
        size: blob.size,
        w: width,
        h: height,
        "xyz.amorgan.blurhash": blurhashOf(bitmap, width, height),
    };
    let thumbnail: Blob | null = null;
    if (file.type !== "image/gif" && (blob.size > THUMB_NEEDED_BYTES || width > THUMB.width || height > THUMB.height)) {
        const small = await createThumbnail(bitmap, width, height, file.type === "image/png");
        if (small.blob.size < blob.size) {
            thumbnail = small.blob;
            info.thumbnail_info = small.info;
        }
    }
    bitmap.close();
    return { msgtype: "m.image", info, thumbnail, blob };
}

/** Waits for an event of a media element. Rejects after an error or a timeout. */
function nextEvent(target: HTMLMediaElement, name: string): Promise<void> {
    return new Promise((resolve, reject) => {
        const timer = setTimeout(() => reject(new Error(name)), MEDIA_TIMEOUT_MS);
        target.addEventListener(
            name,
            () => {
                clearTimeout(timer);
                resolve();
            },
            { once: true },
        );
        target.addEventListener(
            "error",
            () => {
                clearTimeout(timer);
                reject(new Error("not playable"));
            },
            {
                once: true,
            },
        );
    });
}

const duration = (seconds: number): Record<string, unknown> =>
    Number.isFinite(seconds) ? { duration: Math.round(seconds * 1000) } : {};

async function video(file: Blob): Promise<UploadableFile> {
    const url = URL.createObjectURL(file);
    try {
        const player = document.createElement("video");
        player.muted = true;
        player.preload = "auto";
        player.src = url;
        await nextEvent(player, "loadeddata");
        const { videoWidth: width, videoHeight: height } = player;
        const small = await createThumbnail(player, width, height, false);
        const info = {
            mimetype: file.type,
            size: file.size,
            w: width,
            h: height,
            ...duration(player.duration),
            thumbnail_info: small.info,
            "xyz.amorgan.blurhash": blurhashOf(player, width, height),
        };
        return { msgtype: "m.video", info, thumbnail: small.blob, blob: file };
    } finally {
        URL.revokeObjectURL(url);
    }
}

async function audio(file: File): Promise<UploadableFile> {
    const url = URL.createObjectURL(file);
    try {
        const player = new Audio(url);
        await nextEvent(player, "loadedmetadata");
        return {
            msgtype: "m.audio",
            info: { mimetype: file.type, size: file.size, ...duration(player.duration) },
            thumbnail: null,
            blob: file,
        };
    } finally {
        URL.revokeObjectURL(url);
    }
}

/** Never fails: unknown formats are sent as plain files. Originals are sent unchanged. */
export async function prepareFile(file: File, original = false): Promise<UploadableFile> {
    const understood = original ? file : await withoutMetadata(file).catch(logged("prepareFile", null));
    const blob = understood ?? file;
    const plain: UploadableFile = {
        msgtype: "m.file",
        info: { mimetype: file.type || "application/octet-stream", size: blob.size },
        thumbnail: null,
        blob,
    };
    if (original) return { ...plain, isOriginal: true };
    try {
        if (/^image\/(png|jpeg|gif|webp|avif|bmp)$/.test(file.type)) return await image(file, understood);
        if (file.type.startsWith("video/")) return await video(blob);
        if (file.type.startsWith("audio/")) return await audio(file);
    } catch (error) {
        logFailure("prepareFile", error);
        return plain;
    }
    return plain;
}
