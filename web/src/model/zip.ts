/** Writes a ZIP archive without compression, of at most 4 GB and 65,535 files. */

const UTF8_NAMES = 0x0800;
const VERSION = 20;

const CRC_TABLE = Uint32Array.from({ length: 256 }, (_, byte) => {
    let crc = byte;
    for (let bit = 0; bit < 8; bit++) crc = crc & 1 ? 0xedb88320 ^ (crc >>> 1) : crc >>> 1;
    return crc;
});

async function crc32(content: Blob): Promise<number> {
    const reader = content.stream().getReader();
    let crc = ~0;
    for (let part = await reader.read(); !part.done; part = await reader.read())
        for (const byte of part.value) crc = CRC_TABLE[(crc ^ byte) & 255]! ^ (crc >>> 8);
    return ~crc >>> 0;
}

const u16 = (value: number): number[] => [value & 255, (value >>> 8) & 255];
const u32 = (value: number): number[] => [...u16(value), ...u16(value >>> 16)];

export class ZipWriter {
    readonly #parts: BlobPart[] = [];
    readonly #directory: Uint8Array<ArrayBuffer>[] = [];
    readonly #time: number[];
    #bytes = 0;

    /** `atMs` is the time of all files. */
    constructor(atMs: number) {
        const at = new Date(atMs);
        this.#time = [
            ...u16((at.getHours() << 11) | (at.getMinutes() << 5)),
            ...u16(((at.getFullYear() - 1980) << 9) | ((at.getMonth() + 1) << 5) | at.getDate()),
        ];
    }

    get bytes(): number {
        return this.#bytes;
    }

    get files(): number {
        return this.#directory.length;
    }

    async add(path: string, content: Blob): Promise<void> {
        const name = new TextEncoder().encode(path);
        const sizes = [await crc32(content), content.size, content.size].flatMap(u32);
        const fields = [...[VERSION, UTF8_NAMES, 0].flatMap(u16), ...this.#time, ...sizes, ...u32(name.length)];
        const header = Uint8Array.from([...u32(0x04034b50), ...fields, ...name]);
        // No comment, the first disk, and no attributes.
        const unused = new Array<number>(10).fill(0);
        this.#directory.push(
            Uint8Array.from([...u32(0x02014b50), ...u16(VERSION), ...fields, ...unused, ...u32(this.#bytes), ...name]),
        );
        this.#parts.push(header, content);
        this.#bytes += header.length + content.size;
    }

    finish(): Blob {
        const size = this.#directory.reduce((sum, entry) => sum + entry.length, 0);
        const counts = [0, 0, this.files, this.files].flatMap(u16);
        const end = Uint8Array.from([...u32(0x06054b50), ...counts, ...u32(size), ...u32(this.#bytes), ...u16(0)]);
        return new Blob([...this.#parts, ...this.#directory, end], { type: "application/zip" });
    }
}
