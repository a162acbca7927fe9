/** Reads the text and the notes of a PDF's page, and searches them. */
import type { PDFPageProxy } from "pdfjs-dist";
import { logged } from "../../model/failureLog.ts";
import { foldCase } from "../../model/folding.ts";

/** In fractions of the page. */
export interface Area {
    x: number;
    y: number;
    width: number;
    height: number;
}

export interface Passage {
    text: string;
    area: Area;
}

export interface Note extends Passage {
    id: string;
    author: string;
}

export interface PageText {
    /** What the page shows, including filled fields. */
    passages: Passage[];
    notes: Note[];
}

/** The fields that are read of an annotation of pdf.js. */
interface Annotation {
    id: string;
    subtype: string;
    rect: number[];
    titleObj?: { str: string };
    contentsObj?: { str: string };
    richText?: { str: string };
    file?: { filename: string };
    fieldType?: string;
    fieldValue?: unknown;
}

/** A popup repeats the text of its note. */
const NOT_NOTES = ["Popup", "Link", "Widget"];
/** How far letters reach below their line, as a share of their height. */
const DESCENT = 0.25;

/** The corners of a text that can run in any direction. */
function cornersOf({ transform, width, height }: { transform: number[]; width: number; height: number }): number[] {
    const [scale = 1, skew = 0, , , x = 0, y = 0] = transform;
    const angle = Math.atan2(skew, scale);
    const point = (along: number, up: number): number[] => [
        x + along * Math.cos(angle) - up * Math.sin(angle),
        y + along * Math.sin(angle) + up * Math.cos(angle),
    ];
    return [...point(0, -height * DESCENT), ...point(width, height)];
}

function areaOf(page: PDFPageProxy, [left = 0, bottom = 0, right = 0, top = 0]: number[]): Area {
    const viewport = page.getViewport({ scale: 1 });
    const [fromX, fromY] = viewport.convertToViewportPoint(left, bottom);
    const [toX, toY] = viewport.convertToViewportPoint(right, top);

    return {
        x: Math.min(fromX, toX) / viewport.width,
        y: Math.min(fromY, toY) / viewport.height,
        width: Math.abs(toX - fromX) / viewport.width,
        height: Math.abs(toY - fromY) / viewport.height,
    };
}

export async function readPage(page: PDFPageProxy): Promise<PageText> {
    const content = await page.getTextContent().catch(logged("pdfText"));
    const passages = (content?.items ?? [])
        .filter((item) => "str" in item)
        .map((item) => ({ text: item.str + (item.hasEOL ? "\n" : ""), area: areaOf(page, cornersOf(item)) }));

    const notes: Note[] = [];
    for (const one of (await page.getAnnotations()) as Annotation[]) {
        const area = areaOf(page, one.rect);
        const text = (one.contentsObj?.str || one.richText?.str || one.file?.filename)?.replace(/\r\n?/g, "\n").trim();

        if (one.fieldValue && one.fieldType !== "Btn") passages.push({ text: `\n${one.fieldValue}`, area });
        if (text && !NOT_NOTES.includes(one.subtype))
            notes.push({ id: one.id, author: one.titleObj?.str ?? "", text, area });
    }

    return { passages, notes };
}

/** A PDF breaks words anywhere, so spaces and hyphens do not count. Nor does what other searches ignore. */
const keyOf = (text: string): string => foldCase(text).replace(/[\s\p{M}\p{Cf}'-]/gu, "");

/** Returns for each match the passages or notes that contain it. */
export function findInPage({ passages, notes }: PageText, words: string): Passage[][] {
    const wanted = keyOf(words);
    if (!wanted) return [];

    let key = "";
    const owners: Passage[] = [];
    for (const passage of [...passages, ...notes]) {
        key += keyOf(passage.text);
        while (owners.length < key.length) owners.push(passage);
    }

    const matches: Passage[][] = [];
    for (let at = key.indexOf(wanted); at >= 0; at = key.indexOf(wanted, at + wanted.length))
        matches.push([...new Set(owners.slice(at, at + wanted.length))]);
    return matches;
}
