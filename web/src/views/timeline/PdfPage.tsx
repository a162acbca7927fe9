/** A page of a PDF. Its notes are written out above it, because they can correct what it says. */
import type { PDFDocumentProxy } from "pdfjs-dist";
import { useEffect, useRef, useState } from "react";
import { Name } from "../../design/Name.tsx";
import type { TranslationKey } from "../../i18n/i18n.ts";
import { logFailure } from "../../model/failureLog.ts";
import { useTranslation } from "../useTranslation.ts";
import { readPage, type Note, type Passage } from "./pdfText.ts";

const LONG_SIDE_PX = 2_800;

interface Props {
    pdf: PDFDocumentProxy;
    number: number;
    isZoomed: boolean;
    /** The current match of the search. */
    found?: readonly Passage[];
    onError: (error: TranslationKey) => void;
}

const percent = (share: number): string => `${share * 100}%`;

function Notes({ notes }: { notes: readonly Note[] }) {
    const t = useTranslation();

    return (
        <section className="pdf-notes" aria-label={t("messages.pdfNotes")} tabIndex={0}>
            <b className="sm">
                {t("messages.pdfNotes")} ({notes.length})
            </b>
            {notes.map(({ id, author, text }, index) => (
                <p key={id}>
                    <span className="pdf-pin">{index + 1}</span>
                    <span>
                        {author && <Name of={author} className="sm b" />}
                        <span dir="auto">{text}</span>
                    </span>
                </p>
            ))}
        </section>
    );
}

export function PdfPage({ pdf, number, isZoomed, found, onError }: Props) {
    const sheet = useRef<HTMLDivElement>(null);
    const [notes, setNotes] = useState<readonly Note[] | null>(null);

    useEffect(() => {
        const canvas = document.createElement("canvas");
        sheet.current?.prepend(canvas);

        const draw = async (): Promise<void> => {
            const page = await pdf.getPage(number);
            const { width, height } = page.getViewport({ scale: 1 });
            const viewport = page.getViewport({ scale: LONG_SIDE_PX / Math.max(width, height) });
            Object.assign(canvas, { width: viewport.width, height: viewport.height });

            const content = await readPage(page);
            setNotes(content.notes);

            await page.render({ canvas, viewport }).promise;
            // For screen readers.
            canvas.textContent = content.passages.map(({ text }) => text).join("");
            page.cleanup();
        };

        draw().catch((error: unknown) => {
            logFailure("PdfViewer", error);
            if (canvas.isConnected) onError("messages.pdfFailed");
        });
        return () => canvas.remove();
    }, [pdf, number, onError]);

    useEffect(() => {
        if (found && notes) sheet.current?.querySelector("rect")?.scrollIntoView({ block: "nearest" });
    }, [found, notes]);

    return (
        <div className="pdf-page">
            {notes && notes.length > 0 && <Notes notes={notes} />}
            <div className={isZoomed ? "pdf zoomed" : "pdf"} tabIndex={0}>
                <div ref={sheet} className="pdf-sheet">
                    <svg viewBox="0 0 1 1" preserveAspectRatio="none" aria-hidden="true">
                        {[...(found ?? []).entries()].map(([at, { area }]) => (
                            <rect key={at} {...area} />
                        ))}
                    </svg>
                    {notes?.map(({ id, area }, index) => (
                        <span
                            key={id}
                            className="pdf-pin"
                            style={{ left: percent(area.x), top: percent(area.y) }}
                            aria-hidden="true"
                        >
                            {index + 1}
                        </span>
                    ))}
                </div>
            </div>
        </div>
    );
}
