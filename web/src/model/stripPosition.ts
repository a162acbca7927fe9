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
const SPACE = 0x20;

/** Sizes of numbers and of a four-letter type, in bytes. */
const U8 = 1;
const U16 = 2;
const U32 = 4;
const U64 = 8;
const TYPE_BYTES = 4;

/** A box starts with its size and its type. */
const TYPE_OFFSET = U32;
const HEADER_BYTES = TYPE_OFFSET + TYPE_BYTES;
/** In place of a size: the real one follows the header, with 64 bits. */
const LARGE_SIZE = 1;
/** The body of many boxes starts with a version and flags. */
const FLAGS_BYTES = 3;
const VERSION_AND_FLAGS_BYTES = U8 + FLAGS_BYTES;
/** In the body of `hdlr`, the type follows a reserved number. */
const HANDLER_OFFSET = VERSION_AND_FLAGS_BYTES + U32;
/** `hdlr` is the first box in `meta`. */
const META_HANDLER_OFFSET = VERSION_AND_FLAGS_BYTES + HEADER_BYTES + HANDLER_OFFSET;

/** Construction methods: what the offsets of an item refer to. */
const IN_FILE = 0;
const IN_IDAT = 1;

const textOf = (bytes: Bytes): string => new TextDecoder("latin1").decode(bytes);
const typeAt = (bytes: Bytes, offset: number): string => textOf(bytes.subarray(offset, offset + TYPE_BYTES));
const nibbles = (byte: number): [high: number, low: number] => [byte >> 4, byte & 0x0f];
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
    for (let rest = bytes; rest.length >= HEADER_BYTES;) {
        const size = reader(rest)(U32);
        const isLarge = size === LARGE_SIZE;
        const start = isLarge ? HEADER_BYTES + U64 : HEADER_BYTES;
        // A box of size 0 takes up the rest.
        const end = isLarge ? reader(rest.subarray(HEADER_BYTES))(U64) : size || rest.length;
        need(start <= end && end <= rest.length);

        const header = rest.subarray(0, HEADER_BYTES);
        boxes.push({ type: typeAt(header, TYPE_OFFSET), header, body: rest.subarray(start, end) });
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
    if (/^(vide|soun|pict|auxv|tmcd)/.test(typeAt(find(track, "mdia", "hdlr"), HANDLER_OFFSET))) return;
    const description = textOf(find(track, "mdia", "minf", "stbl", "stsd"));
    need(description.includes("mebx") && !/location/i.test(description));
}

/** The type of each item of a picture by its id, from the body of `iinf`. */
function itemTypes(list: Bytes): Map<number, string> {
    const types = new Map<number, string>();
    const [listVersion] = list;
    const countBytes = listVersion === 0 ? U16 : U32;

    for (const { body } of boxesOf(list.subarray(VERSION_AND_FLAGS_BYTES + countBytes))) {
        const next = reader(body);
        const version = next(U8);
        next(FLAGS_BYTES);
        // Earlier versions name no type.
        need(version >= 2);

        // The type follows the id and a protection index.
        const idBytes = version === 2 ? U16 : U32;
        const id = next(idBytes);
        types.set(id, typeAt(body, VERSION_AND_FLAGS_BYTES + idBytes + U16));
    }
    return types;
}

/** Empties the Exif and XMP items of a picture. `iloc` lists the extents that each item consists of. */
function stripItems(file: Bytes, meta: Bytes): void {
    const types = itemTypes(find(meta, "iinf"));

    const next = reader(find(meta, "iloc"));
    const version = next(U8);
    next(FLAGS_BYTES);
    const [offsetBytes, lengthBytes] = nibbles(next(U8));
    const [baseBytes, indexBytes] = nibbles(next(U8));
    const idBytes = version < 2 ? U16 : U32;

    for (let items = next(idBytes); items > 0; items--) {
        const type = types.get(next(idBytes));
        const [, method] = nibbles(version > 0 ? next(U16) : IN_FILE);
        // Skips the data reference.
        next(U16);
        const base = next(baseBytes);
        // An embedded JPEG has metadata of its own.
        need(type !== "jpeg" && lengthBytes > 0);

        for (let extents = next(U16); extents > 0; extents--) {
            if (version > 0) next(indexBytes);
            const from = base + next(offsetBytes);
            const length = next(lengthBytes);
            if (type !== "Exif" && type !== "mime") continue;

            need((method === IN_FILE || method === IN_IDAT) && length > 0);
            const item = (method === IN_FILE ? file : find(meta, "idat")).subarray(from, from + length);
            item.fill(type === "Exif" ? 0 : SPACE);
            write(item, type === "Exif" ? EMPTY_EXIF : EMPTY_XMP);
        }
    }
}

function stripBoxes(bytes: Bytes, parent: string): void {
    for (const { type, header, body } of boxesOf(bytes)) {
        // The index of a dashboard camera points into the media data.
        need(type !== "gps " && type !== "cmov");
        if (type === "trak") checkTrack(body);
        if (type === "meta" && parent === "file" && typeAt(body, META_HANDLER_OFFSET) === "pict")
            stripItems(bytes, body.subarray(VERSION_AND_FLAGS_BYTES));
        else if (!NEEDED[parent]!.includes(type)) {
            write(header.subarray(TYPE_OFFSET), "free");
            body.fill(0);
        } else if (type in NEEDED) stripBoxes(body, type);
    }
}

/** Goes by the content, whatever the name says, and may change `bytes`. Null if a position may remain. */
export function stripPosition(bytes: Bytes): Bytes | null {
    const start = textOf(bytes.subarray(0, HEADER_BYTES + TYPE_BYTES));
    if (start.startsWith("GIF8")) return /XMP DataXMP/.test(textOf(bytes)) ? null : bytes;
    if (start.startsWith("BM")) return bytes;
    if (!/^(ftyp(?!crx)|moov|wide|mdat)/.test(start.slice(TYPE_OFFSET)))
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
