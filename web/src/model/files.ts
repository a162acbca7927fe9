/** Names, types and sizes of files. Pure. */
import { withoutDeceptive } from "./names.ts";

/** Types that browsers display without running scripts. */
const SAFE_TYPES =
    /^(image\/(png|jpeg|gif|webp|avif|bmp)|video\/(mp4|webm|ogg|quicktime)|audio\/(mpeg|mp4|ogg|webm|wav|x-wav|wave|aac|flac|x-m4a|opus))$/;

/** The type with which the browser opens a file. Never one that can contain scripts. */
export function safeMimeType(claimed: string): string {
    const mime = claimed.split(";")[0]!.trim().toLowerCase();
    return SAFE_TYPES.test(mime) ? mime : "application/octet-stream";
}

export function canShowAs(kind: "image" | "video" | "audio", claimed: string): boolean {
    return safeMimeType(claimed).startsWith(`${kind}/`);
}

/** The name for saving a file, without folders and characters that could disguise its type. */
export function safeFileName(name: string, fallback = "file"): string {
    const last = name.normalize("NFC").split(/[/\\]/).at(-1) ?? "";
    const clean = withoutDeceptive(last)
        .replace(/[<>:"|?*]/g, "")
        .replace(/^[.\s]+|[.\s]+$/g, "");
    // The end contains the file type.
    return clean === "" ? fallback : [...clean].slice(-120).join("");
}

/** For example "PDF" for "fridge.pdf". */
export function fileTypeLabel(name: string, mime: string): string {
    const ending = /\.([a-z0-9]{1,5})$/i.exec(safeFileName(name))?.[1];
    return (ending ?? mime.split("/")[1]?.slice(0, 12) ?? "").toUpperCase();
}

export function formatSize(bytes: number | null, language: string): string {
    if (bytes === null) return "";
    const units = ["byte", "kilobyte", "megabyte", "gigabyte"] as const;
    let value = bytes;
    let unit = 0;
    while (value >= 1000 && unit < units.length - 1) {
        value /= 1000;
        unit += 1;
    }
    const digits = value < 10 && unit > 0 ? 1 : 0;
    return new Intl.NumberFormat(language === "en" ? "en-GB" : `${language}-CH`, {
        style: "unit",
        unit: units[unit],
        // The short form of "byte" has no plural.
        unitDisplay: unit === 0 ? "long" : "short",
        maximumFractionDigits: digits,
    }).format(value);
}

/**
 * The size of an image on the screen, so that the page does not jump when it is loaded. Only the proportions of the
 * claimed size are used.
 */
export function displaySize(
    width: number | undefined,
    height: number | undefined,
    most: { width: number; height: number },
): { width: number; height: number } {
    if (!width || !height || width > 100_000 || height > 100_000)
        return { width: Math.min(320, most.width), height: Math.min(240, most.height) };
    const scale = Math.min(1, most.width / width, most.height / height);
    return { width: Math.max(48, Math.round(width * scale)), height: Math.max(48, Math.round(height * scale)) };
}

/** For example "1:23" for 83 seconds. */
export function formatDuration(ms: number | undefined): string {
    const seconds = Math.max(0, Math.min(Math.round((ms ?? 0) / 1000), 360_000));
    const minutes = Math.floor(seconds / 60);
    const rest = String(seconds % 60).padStart(2, "0");
    return minutes < 60
        ? `${minutes}:${rest}`
        : `${Math.floor(minutes / 60)}:${String(minutes % 60).padStart(2, "0")}:${rest}`;
}

/** `count` bars, each from 0 to 1. */
export function waveformBars(waveform: readonly number[] | undefined, count: number): number[] {
    if (!waveform || waveform.length === 0) return Array.from({ length: count }, () => 0.25);
    const most = Math.max(1, ...waveform);
    return Array.from({ length: count }, (_none, index) => {
        const from = Math.floor((index * waveform.length) / count);
        const to = Math.max(from + 1, Math.floor(((index + 1) * waveform.length) / count));
        return Math.max(0.06, Math.max(...waveform.slice(from, to)) / most);
    });
}

export interface PreparedFile {
    msgtype: "m.image" | "m.video" | "m.audio" | "m.file";
    info: Record<string, unknown>;
    /** Additional fields of the content. */
    extra?: Record<string, unknown>;
}

/** The content of a message with a file. Its address is added after the upload. */
export function fileContent(
    name: string,
    { msgtype, info, extra }: PreparedFile,
    caption: Record<string, unknown> | null,
): Record<string, unknown> {
    const words = caption
        ? { body: caption.body, format: caption.format, formatted_body: caption.formatted_body }
        : { body: name };
    const content = { msgtype, ...words, filename: name, info, ...extra, "m.mentions": caption?.["m.mentions"] ?? {} };
    return Object.fromEntries(Object.entries(content).filter(([, value]) => value !== undefined));
}
