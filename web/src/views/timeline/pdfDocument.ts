/** Opens a PDF with pdf.js, in memory. Its scripting is a separate module, which the client does not contain. */
import { getDocument, GlobalWorkerOptions, type PDFDocumentLoadingTask } from "pdfjs-dist/legacy/build/pdf.mjs";
import workerUrl from "pdfjs-dist/legacy/build/pdf.worker.min.mjs?worker&url";

GlobalWorkerOptions.workerSrc = workerUrl;

/** The decoders for scans, and the fonts that no system has. */
const RESOURCES = import.meta.glob<string>(
    [
        "/node_modules/pdfjs-dist/wasm/{jbig2,openjpeg}.wasm",
        "/node_modules/pdfjs-dist/standard_fonts/Foxit{Symbol,Dingbats}.pfb",
    ],
    { query: "?url", import: "default", eager: true, exhaustive: true },
);

/** `onIncomplete` is called if something on a page cannot be drawn, which pdf.js would leave blank. */
export function openPdf(data: ArrayBuffer, onIncomplete: () => void): PDFDocumentLoadingTask {
    class BinaryDataFactory {
        async fetch({ filename }: { filename: string }): Promise<Uint8Array> {
            try {
                const url = Object.entries(RESOURCES).find(([path]) => path.endsWith(`/${filename}`))?.[1];
                const response = url ? await fetch(url) : null;
                if (!response?.ok) throw new Error("a resource of pdf.js is missing");
                return new Uint8Array(await response.arrayBuffer());
            } catch (error) {
                onIncomplete();
                throw error;
            }
        }
    }
    return getDocument({ data, BinaryDataFactory, useWorkerFetch: false, stopAtErrors: true, verbosity: 0 });
}
