/** Shows a PDF page by page, without saving it on the device. */
import type { PDFDocumentProxy } from "pdfjs-dist";
import { useEffect, useState } from "react";
import { Dialog } from "../../design/Dialog.tsx";
import type { TranslationKey } from "../../i18n/i18n.ts";
import { logged } from "../../model/failureLog.ts";
import type { FileInfo } from "../../model/timeline.ts";
import { useClient } from "../ClientContext.ts";
import { ErrorLine } from "../ErrorLine.tsx";
import { useTranslation } from "../useTranslation.ts";
import { openPdf } from "./pdfDocument.ts";
import { PdfReader } from "./PdfReader.tsx";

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
            {pdf && <PdfReader pdf={pdf} onError={setError} />}
        </Dialog>
    );
}
