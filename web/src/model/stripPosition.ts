/**
 * Removes metadata from MP4, MOV, 3GP, HEIC and AVIF (ISO/IEC 14496-12). It overwrites them in place, so that all offsets
 * stay valid. Pure.
 */
import { stripImageMetadata } from "./stripImageMetadata.ts";

type Bytes = Uint8Array<ArrayBuffer>;

interface Box {
    type: string;
    header: Bytes;
    body: Bytes;
}

/** What playing needs. All other boxes of these are emptied. */
const NEEDED: Readonly<Record<string, readonly string[]>> = {
    file: ["ftyp", "styp", "moov", "mdat", "moof", "mfra", "sidx"],
    moov: ["mvhd", "trak", "mvex", "iods"],
    trak: ["tkhd", "edts", "mdia", "tref", "tapt"],
};
const EMPTY_EXIF = "\0\0\0\0MM\0*\0\0\0\x08";
const EMPTY_XMP = '<x:xmpmeta xmlns:x="adobe:ns:meta/"/>';

const textOf = (bytes: Bytes): string => new TextDecoder("latin1").decode(bytes);
const write = (bytes: Bytes, text: string): void => bytes.set(new TextEncoder().encode(text).subarray(0, bytes.length));

function need(condition: unknown): asserts condition {
    if (!condition) throw new RangeError("unknown structure");
}

/** Reads one big-endian number after the other. */
function reader(bytes: Bytes): (size: number) => number {
    let at = 0;
    return (size) => {
        at += size;
        need(at <= bytes.length);
        return bytes.subarray(at - size, at).reduce((number, byte) => number * 256 + byte, 0);
    };
}

function boxesOf(bytes: Bytes): Box[] {
    const boxes: Box[] = [];
    for (let rest = bytes; rest.length >= 8; ) {
        const short = reader(rest)(4);
        const [start, end] = short === 1 ? [16, reader(rest.subarray(8))(8)] : [8, short || rest.length];
        need(start <= end && end <= rest.length);
        boxes.push({ type: textOf(rest.subarray(4, 8)), header: rest.subarray(0, 8), body: rest.subarray(start, end) });
        rest = rest.subarray(end);
    }
    return boxes;
}

function find(bytes: Bytes, ...path: string[]): Bytes {
    return path.reduce((parent, type) => {
        const box = boxesOf(parent).find((one) => one.type === type);
        need(box);
        return box.body;
    }, bytes);
}

/** Action cameras and drones record their way in a track. Phones have tracks for the orientation and faces. */
function checkTrack(track: Bytes): void {
    if (/^(vide|soun|pict|auxv|tmcd)/.test(textOf(find(track, "mdia", "hdlr").subarray(8)))) return;
    const description = textOf(find(track, "mdia", "minf", "stbl", "stsd"));
    need(description.includes("mebx") && !/location/i.test(description));
}

function stripItems(file: Bytes, meta: Bytes): void {
    const [list, types] = [find(meta, "iinf"), new Map<number, string>()];
    for (const { body } of boxesOf(list.subarray(list[0] === 0 ? 6 : 8))) {
        need(body[0]! >= 2);
        const size = body[0] === 2 ? 2 : 4;
        types.set(reader(body.subarray(4))(size), textOf(body.subarray(6 + size, 10 + size)));
    }
    const next = reader(find(meta, "iloc"));
    const [version, , sizes, further] = [next(1), next(3), next(1), next(1)];
    for (let items = next(version < 2 ? 2 : 4); items > 0; items--) {
        const type = types.get(next(version < 2 ? 2 : 4));
        const [method, , base] = [version > 0 ? next(2) & 15 : 0, next(2), next(further >> 4)];
        // An embedded JPEG has metadata of its own.
        need(type !== "jpeg" && (sizes & 15) > 0);
        for (let extents = next(2); extents > 0; extents--) {
            const [, from, length] = [next(version > 0 ? further & 15 : 0), base + next(sizes >> 4), next(sizes & 15)];
            if (type !== "Exif" && type !== "mime") continue;
            need(method < 2 && length > 0);
            const item = (method === 0 ? file : find(meta, "idat")).subarray(from, from + length);
            write(item.fill(type === "Exif" ? 0 : 32), type === "Exif" ? EMPTY_EXIF : EMPTY_XMP);
        }
    }
}

function stripBoxes(bytes: Bytes, parent: string): void {
    for (const { type, header, body } of boxesOf(bytes)) {
        // The index of a dashboard camera points into the media data.
        need(type !== "gps " && type !== "cmov");
        if (type === "trak") checkTrack(body);
        if (type === "meta" && parent === "file" && textOf(body.subarray(20, 24)) === "pict")
            stripItems(bytes, body.subarray(4));
        else if (!NEEDED[parent]!.includes(type)) {
            write(header.subarray(4), "free");
            body.fill(0);
        } else if (type in NEEDED) stripBoxes(body, type);
    }
}

/** Goes by the content, whatever the name says, and may change `bytes`. Null if a position may remain. */
export function stripPosition(bytes: Bytes): Bytes | null {
    const start = textOf(bytes.subarray(0, 12));
    if (start.startsWith("GIF8")) return /XMP DataXMP/.test(textOf(bytes)) ? null : bytes;
    if (start.startsWith("BM")) return bytes;
    if (!/^(ftyp(?!crx)|moov|wide|mdat)/.test(start.slice(4)))
        return stripImageMetadata(
            bytes,
            bytes[0] === 0xff ? "image/jpeg" : bytes[0] === 0x89 ? "image/png" : "image/webp",
        );
    try {
        stripBoxes(bytes, "file");
        return bytes;
    } catch (error) {
        if (error instanceof RangeError) return null;
        throw error;
    }
}
