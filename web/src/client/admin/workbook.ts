/** Reads the sheets of an Excel workbook (.xlsx): a ZIP archive of XML files. */
import { fromHeadings, type TableRow } from "../../model/admin/import/table.ts";

/** A larger workbook is not a list of people. */
const XML_BYTES_MAX = 200 << 20;
const CELLS_MAX = 20_000_000;

export class WorkbookError extends Error {}
export class WorkbookTooLarge extends WorkbookError {}

export interface Sheet {
    name: string;
    /** From the headings on. */
    rows: TableRow[];
}

export function isWorkbook(bytes: Uint8Array): boolean {
    return bytes[0] === 0x50 && bytes[1] === 0x4b;
}

/** Excel 2003 and workbooks with a password or a protecting label use this container. */
export function isOldOrProtected(bytes: Uint8Array): boolean {
    return [0xd0, 0xcf, 0x11, 0xe0].every((byte, at) => bytes[at] === byte);
}

/** Returns the sheets that Excel shows. */
export async function readWorkbook(bytes: Uint8Array<ArrayBuffer>): Promise<Sheet[]> {
    const files = listFiles(bytes);
    let bytesLeft = XML_BYTES_MAX;
    const xml = async (path: string): Promise<string> => {
        const file = files.get(path.toLowerCase());
        const text = file ? await inflate(bytes, file, bytesLeft) : "";
        bytesLeft -= text.length;
        return text;
    };
    const relations = elements(await xml("xl/_rels/workbook.xml.rels"), "Relationship");
    const pathOf = (name: string, isWanted: (value: string) => boolean): string | undefined => {
        const relation = relations.find((one) => isWanted(attribute(one, name)));
        const target = relation && attribute(relation, "Target");
        return target && (target.startsWith("/") ? target.slice(1) : `xl/${target}`);
    };
    const part = (kind: string): Promise<string> =>
        xml(pathOf("Type", (type) => type.endsWith(`/${kind}`)) ?? `xl/${kind}.xml`);
    const shared = { texts: readTexts(await part("sharedStrings")), formats: readFormats(await part("styles")) };
    const sheets: Sheet[] = [];
    for (const [at, sheet] of elements(await xml("xl/workbook.xml"), "sheet").entries()) {
        if (/hidden/i.test(attribute(sheet, "state"))) continue;
        const path = pathOf("Id", (id) => id === attribute(sheet, "id")) ?? `xl/worksheets/sheet${at + 1}.xml`;
        sheets.push({ name: attribute(sheet, "name"), rows: fromHeadings(readSheet(await xml(path), shared)) });
    }
    if (sheets.length === 0) throw new WorkbookError("the workbook has no sheet");
    return sheets;
}

interface Tag {
    /** Without a namespace, and with "/" in front if the tag closes an element. */
    name: string;
    attributes: string;
    /** What follows, up to the next tag. */
    text: string;
}

/** A document tree of 30,000 people would take a gigabyte, so the tags are read one by one. */
function* tags(xml: string): Generator<Tag> {
    const plain = xml.replace(/<!\[CDATA\[([^<]*?)\]\]>/g, (_, text: string) => text.replaceAll("&", "&amp;"));
    for (const found of plain.matchAll(/<(\/?)(?:\w+:)?(\w+)\b((?:[^<>"]|"[^"<]*")*)>([^<]*)/g)) {
        const attributes = found[3]!;
        yield { name: found[1]! + found[2]!, attributes, text: attributes.endsWith("/") ? "" : found[4]! };
    }
}

function elements(xml: string, name: string): Tag[] {
    return [...tags(xml)].filter((tag) => tag.name === name);
}

function attribute({ attributes }: Tag, name: string): string {
    for (const found of attributes.matchAll(/\b(\w+)=(?:"([^"]*)"|'([^']*)')/g)) {
        if (found[1] === name) return unescapeXml(found[2] ?? found[3]!);
    }
    return "";
}

const ENTITIES: Record<string, string> = { amp: "&", lt: "<", gt: ">", quot: '"', apos: "'" };

function unescapeXml(text: string): string {
    return text.replace(
        /&(\w+);|&#(x?[\da-fA-F]+);|_(x[\dA-F]{4})_/g,
        (all, name?: string, code?: string, excel?: string) =>
            name ? (ENTITIES[name] ?? all) : String.fromCodePoint(Number(`0${code ?? excel}`)),
    );
}

/** The texts that cells refer to, without the phonetic hints that Japanese texts contain. */
function readTexts(xml: string): string[] {
    const texts: string[] = [];
    let previous = "";
    for (const { name, text } of tags(xml)) {
        if (name === "si") texts.push("");
        else if (name === "t" && previous !== "rPh") texts[texts.length - 1] += unescapeXml(text);
        previous = name;
    }
    return texts;
}

/** The number format of each style. */
function readFormats(xml: string): string[] {
    const codes = new Map(
        elements(xml, "numFmt").map((one) => [attribute(one, "numFmtId"), attribute(one, "formatCode")]),
    );
    const styles = elements(xml.slice(Math.max(0, xml.search(/<(\w+:)?cellXfs\b/))), "xf");
    return styles.map((style) => codes.get(attribute(style, "numFmtId")) ?? "");
}

interface Shared {
    texts: readonly string[];
    formats: readonly string[];
}

function readSheet(xml: string, shared: Shared): TableRow[] {
    const rows = new Map<number, TableRow>();
    let row: TableRow = { line: 0, cells: [] };
    let cell: Tag | null = null;
    let [at, width, previous, value] = [-1, 0, "", ""];
    let merged = 0;
    for (const tag of tags(xml)) {
        if (tag.name === "row") {
            row = { line: Number(attribute(tag, "r")) || row.line + 1, cells: [] };
            if (/^(1|true)$/.test(attribute(tag, "hidden"))) row.hidden = true;
            at = -1;
        } else if (tag.name === "c") {
            [cell, value] = [tag, ""];
            at = columnOf(attribute(tag, "r")) ?? at + 1;
        } else if (tag.name === "v" || (tag.name === "t" && previous !== "rPh")) value += tag.text;
        else if (tag.name === "/c" && cell) {
            const text = textOfCell(cell, value, shared).trim();
            if (text) {
                row.cells[at] = text;
                rows.set(row.line, row);
                width = Math.max(width, at + 1);
            }
        } else if (tag.name === "mergeCell") merged += fillMerged(rows, attribute(tag, "ref"));
        if (rows.size * width + merged > CELLS_MAX) throw new WorkbookTooLarge("the sheet has too many cells");
        previous = tag.name;
    }
    return [...rows.values()].map((one) => ({
        ...one,
        cells: Array.from({ length: width }, (_, index) => one.cells[index] ?? ""),
    }));
}

/** A cell that spans several rows, such as a department, applies to each of them. Returns their number. */
function fillMerged(rows: ReadonlyMap<number, TableRow>, range: string): number {
    const [, column = "", first, last] = /^([A-Z]{1,3})(\d{1,7}):\1(\d{1,7})$/.exec(range) ?? [];
    const at = columnOf(column);
    const text = at === null ? undefined : rows.get(Number(first))?.cells[at];
    if (at === null || !text) return 0;
    for (let line = Number(first); line <= Number(last); line++) {
        const row = rows.get(line);
        if (row) row.cells[at] = text;
    }
    return Math.abs(Number(last) - Number(first));
}

function textOfCell(cell: Tag, value: string, { texts, formats }: Shared): string {
    if (value === "") return "";
    switch (attribute(cell, "t")) {
        case "s":
            return texts[Number(value)] ?? "";
        case "b":
            return value === "1" ? "TRUE" : "FALSE";
        case "":
        case "n":
            // Long phone numbers are stored as 4.1445550102E10.
            if (!Number.isSafeInteger(Number(value))) return value;
            return formatDigits(String(Number(value)), formats[Number(attribute(cell, "s"))] ?? "");
        default:
            return unescapeXml(value);
    }
}

/** Applies a format such as `000 000 00 00` or `"+41 "0`: it has the start of a phone number that the value lacks. */
function formatDigits(digits: string, format: string): string {
    const tokens = format.match(/"[^"]*"|\\.|./g) ?? [];
    const first = tokens.findIndex((token) => token === "0" || token === "#");
    if (first < 0 || !tokens.every((token) => /^(["\\].+|[\d# +()/-])$/.test(token))) return digits;
    const left = [...digits];
    const parts = tokens.map((token) => token.replace(/^\\|"/g, ""));
    for (let at = tokens.length - 1; at >= first; at--) {
        if (tokens[at] !== "0" && tokens[at] !== "#") continue;
        parts[at] = (at === first ? left.join("") : left.pop()) || (tokens[at] === "0" ? "0" : "");
    }
    return parts.join("");
}

/** 27 for "AB12". */
function columnOf(reference: string): number | null {
    const letters = /^[A-Z]{1,3}/.exec(reference)?.[0];
    if (!letters) return null;
    return [...letters].reduce((sum, letter) => 26 * sum + letter.charCodeAt(0) - 64, 0) - 1;
}

interface ZipEntry {
    method: number;
    start: number;
    size: number;
}

/** Reads the directory at the end of a ZIP archive. */
function listFiles(bytes: Uint8Array): Map<string, ZipEntry> {
    const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
    const files = new Map<string, ZipEntry>();
    let end = bytes.length - 22;
    while (end >= 0 && view.getUint32(end, true) !== 0x06054b50) end--;
    if (end < 0) throw new WorkbookError("the file is not a ZIP archive");
    try {
        let at = view.getUint32(end + 16, true);
        for (let left = view.getUint16(end + 10, true); left > 0; left--) {
            if (view.getUint32(at, true) !== 0x02014b50) break;
            const nameLength = view.getUint16(at + 28, true);
            const name = new TextDecoder().decode(bytes.subarray(at + 46, at + 46 + nameLength));
            const header = view.getUint32(at + 42, true);
            files.set(name.replaceAll("\\", "/").toLowerCase(), {
                method: view.getUint16(at + 10, true),
                start: header + 30 + view.getUint16(header + 26, true) + view.getUint16(header + 28, true),
                size: view.getUint32(at + 20, true),
            });
            at += 46 + nameLength + view.getUint16(at + 30, true) + view.getUint16(at + 32, true);
        }
    } catch {
        throw new WorkbookError("the ZIP archive is damaged");
    }
    return files;
}

async function inflate(
    bytes: Uint8Array<ArrayBuffer>,
    { method, start, size }: ZipEntry,
    bytesMax: number,
): Promise<string> {
    const content = bytes.subarray(start, start + size);
    if (method === 0) return new TextDecoder().decode(content);
    const compressed = new Response(content).body!;
    const reader = compressed.pipeThrough(new DecompressionStream("deflate-raw")).getReader();
    const decoder = new TextDecoder();
    let text = "";
    for (let total = 0; ; ) {
        const { done, value } = await reader.read();
        if (done) return text + decoder.decode();
        total += value.length;
        if (total > bytesMax) throw new WorkbookTooLarge("the workbook is too large");
        text += decoder.decode(value, { stream: true });
    }
}
