/** Shows a PDF page by page, without saving it on the device. */
import { ChevronLeft, ChevronRight, ZoomIn } from "lucide-react";
import type { PDFDocumentProxy } from "pdfjs-dist";
import { useEffect, useRef, useState } from "react";
import { IconButton } from "../../design/Button.tsx";
import { Dialog } from "../../design/Dialog.tsx";
import type { TranslationKey } from "../../i18n/i18n.ts";
import { logFailure, logged } from "../../model/failureLog.ts";
import type { FileInfo } from "../../model/timeline.ts";
import { useClient } from "../ClientContext.ts";
import { ErrorLine } from "../ErrorLine.tsx";
import { useTranslation } from "../useTranslation.ts";
import { openPdf } from "./pdfDocument.ts";

const LONG_SIDE_PX = 2_800;

function Page({
    pdf,
    number,
    onError,
}: {
    pdf: PDFDocumentProxy;
    number: number;
    onError: (error: TranslationKey) => void;
}) {
    const place = useRef<HTMLDivElement>(null);
    useEffect(() => {
        const canvas = document.createElement("canvas");
        place.current?.append(canvas);
        const draw = async (): Promise<void> => {
            const page = await pdf.getPage(number);
            const { width, height } = page.getViewport({ scale: 1 });
            const viewport = page.getViewport({ scale: LONG_SIDE_PX / Math.max(width, height) });
            Object.assign(canvas, { width: viewport.width, height: viewport.height });
            await page.render({ canvas, viewport }).promise;
            // For screen readers.
            const text = await page.getTextContent().catch(logged("PdfViewer"));
            canvas.textContent =
                text?.items.map((item) => ("str" in item ? item.str + (item.hasEOL ? "\n" : "") : "")).join("") ?? "";
            page.cleanup();
        };
        draw().catch((error: unknown) => {
            logFailure("PdfViewer", error);
            if (canvas.isConnected) onError("messages.pdfFailed");
        });
        return () => canvas.remove();
    }, [pdf, number, onError]);
    return <div ref={place} />;
}

export default function PdfViewer({
    file,
    txnId,
    onClose,
}: {
    file: FileInfo;
    txnId: string | null;
    onClose: () => void;
}) {
    const t = useTranslation();
    const client = useClient();
    const [pdf, setPdf] = useState<PDFDocumentProxy | null>(null);
    const [error, setError] = useState<TranslationKey | null>(null);
    const [page, setPage] = useState(1);
    const [isZoomed, setZoomed] = useState(false);
    useEffect(() => {
        const fail = (): void => setError("messages.pdfFailed");
        const opening = client.files.blob(file, txnId).then(async (blob) => openPdf(await blob.arrayBuffer(), fail));
        opening.then(
            (task) => task.promise.then(setPdf, fail),
            () => setError("timeline.fileFailed"),
        );
        return () => void opening.then((task) => task.destroy()).catch(logged("PdfViewer"));
    }, [client, file, txnId]);
    return (
        <Dialog wide title={file.name} closeLabel={t("shell.close")} onClose={onClose}>
            <ErrorLine error={error} />
            {!pdf && !error && <p role="status">{t("messages.loading")}</p>}
            {pdf && (
                <>
                    <div className="row">
                        <IconButton label={t("messages.previousPage")} onClick={() => setPage(Math.max(1, page - 1))}>
                            <ChevronLeft className="i" aria-hidden="true" />
                        </IconButton>
                        <span role="status">{t("messages.page", { page, pages: pdf.numPages })}</span>
                        <IconButton
                            label={t("messages.nextPage")}
                            onClick={() => setPage(Math.min(pdf.numPages, page + 1))}
                        >
                            <ChevronRight className="i" aria-hidden="true" />
                        </IconButton>
                        <IconButton
                            className="end"
                            label={t("messages.zoom")}
                            on={isZoomed}
                            aria-pressed={isZoomed}
                            onClick={() => setZoomed(!isZoomed)}
                        >
                            <ZoomIn className="i" aria-hidden="true" />
                        </IconButton>
                    </div>
                    <div key={page} className={isZoomed ? "pdf zoomed" : "pdf"} tabIndex={0}>
                        <Page pdf={pdf} number={page} onError={setError} />
                    </div>
                </>
            )}
        </Dialog>
    );
}
