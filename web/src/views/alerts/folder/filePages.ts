/** Turns a file of the folder into pictures of its pages, for the screen and for printing. */
import type { PDFPageProxy } from "pdfjs-dist";
import { logged } from "../../../model/failureLog.ts";
import { fileTypeOf, PDF } from "../../../model/folder.ts";
import { loadWithRetry } from "../../../model/loadWithRetry.ts";

/** About 200 dpi on A4. */
const LONG_SIDE_PX = 2_400;

export interface FilePage {
    picture: Blob;
    /** For screen readers. */
    text: string;
    /** Comments, which the picture does not show. */
    notes: string[];
}

/** Throws if something cannot be drawn, after the pages that can. */
export async function* pagesOf(bytes: ArrayBuffer): AsyncGenerator<FilePage> {
    const type = fileTypeOf(bytes);
    if (!type) throw new Error("the file is neither a PDF nor a picture");

    if (type !== PDF) {
        const picture = new Blob([bytes], { type });
        (await createImageBitmap(picture)).close();
        yield { picture, text: "", notes: [] };
        return;
    }

    let isWhole = true;
    const { openPdf } = await loadWithRetry(() => import("../../timeline/pdfDocument.ts"));
    const task = openPdf(bytes, () => (isWhole = false));

    try {
        const pdf = await task.promise;
        for (let number = 1; number <= pdf.numPages; number++) {
            const page = await pdf.getPage(number).then(draw).catch(logged("filePages", null));
            if (page) yield page;
            else isWhole = false;
        }
    } finally {
        await task.destroy();
    }

    if (!isWhole) throw new Error("a part of the PDF cannot be drawn");
}

async function draw(page: PDFPageProxy): Promise<FilePage> {
    const { width, height } = page.getViewport({ scale: 1 });
    const viewport = page.getViewport({ scale: LONG_SIDE_PX / Math.max(width, height) });
    const canvas = Object.assign(document.createElement("canvas"), { width: viewport.width, height: viewport.height });
    await page.render({ canvas, viewport }).promise;

    const picture = await new Promise<Blob | null>((resolve) => canvas.toBlob(resolve));
    // Phones have little memory for canvases.
    canvas.width = 0;
    if (!picture) throw new Error("the page is too large");

    const content = await page.getTextContent().catch(logged("filePages", null));
    const text = content?.items.map((item) => ("str" in item ? item.str : "")).join(" ") ?? "";

    const annotations: { contentsObj?: { str: string } }[] = await page.getAnnotations();
    const notes = new Set(annotations.flatMap(({ contentsObj }) => contentsObj?.str || []));

    page.cleanup();
    return { picture, text, notes: [...notes] };
}
