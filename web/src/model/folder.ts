/** The files and texts of the emergency folder. */

export const FILE_BYTES_MAX = 10 * 1024 * 1024;
export const PDF = "application/pdf";

/** A PDF may have other bytes before its header. */
const HEADER_BYTES = 1024;
const SIGNATURES = {
    "image/png": /^\x89PNG/,
    "image/jpeg": /^\xff\xd8\xff/,
    "image/gif": /^GIF8/,
    "image/webp": /^RIFF.{4}WEBP/s,
    [PDF]: /%PDF-/,
};
export const FILE_TYPES = Object.keys(SIGNATURES);

/** Goes by the content, because a renamed Word file is still no PDF. Null if devices cannot show it. */
export function fileTypeOf(bytes: ArrayBuffer): string | null {
    const header = String.fromCharCode(...new Uint8Array(bytes.slice(0, HEADER_BYTES)));
    return Object.entries(SIGNATURES).find(([, signature]) => signature.test(header))?.[0] ?? null;
}

export const linesOf = (text: string): string[] =>
    text
        .split("\n")
        .map((line) => line.trim())
        .filter(Boolean);
