/** An open PDF with its tools: pages, zoom and search. */
import { ChevronLeft, ChevronRight, ZoomIn } from "lucide-react";
import type { PDFDocumentProxy } from "pdfjs-dist";
import { useCallback, useState } from "react";
import { IconButton } from "../../design/Button.tsx";
import type { TranslationKey } from "../../i18n/i18n.ts";
import { Trans } from "../Trans.tsx";
import { useTranslation } from "../useTranslation.ts";
import { PdfPage } from "./PdfPage.tsx";
import { PdfSearch, type Match } from "./PdfSearch.tsx";
import "./pdf.css";

/** Turns the page with each digit, because the number pad of a phone may have no Enter. */
function PageField({ page, onPage }: { page: number; onPage: (page: number) => void }) {
    const t = useTranslation();
    const [isEmpty, setEmpty] = useState(false);

    return (
        <input
            className="in pdf-number"
            inputMode="numeric"
            aria-label={t("messages.pageNumber")}
            value={isEmpty ? "" : page}
            onFocus={(event) => event.target.select()}
            onBlur={() => setEmpty(false)}
            onChange={({ target: { value } }) => {
                setEmpty(value === "");
                if (/^\d+$/.test(value)) onPage(Number(value));
            }}
        />
    );
}

export function PdfReader({ pdf, onError }: { pdf: PDFDocumentProxy; onError: (error: TranslationKey) => void }) {
    const t = useTranslation();
    const [page, setPage] = useState(1);
    const [isZoomed, setZoomed] = useState(false);
    const [match, setMatch] = useState<Match>();

    const turnTo = (wanted: number): void => setPage(Math.max(1, Math.min(pdf.numPages, wanted)));
    const showMatch = useCallback((next: Match | undefined) => {
        setMatch(next);
        if (next) setPage(next.page);
    }, []);

    return (
        <>
            <div className="row wrap">
                <IconButton label={t("messages.previousPage")} onClick={() => turnTo(page - 1)}>
                    <ChevronLeft className="i" aria-hidden="true" />
                </IconButton>
                <span>
                    <Trans of="messages.page" page={<PageField page={page} onPage={turnTo} />} pages={pdf.numPages} />
                </span>
                <span className="sr" role="status">
                    {t("messages.page", { page, pages: pdf.numPages })}
                </span>
                <IconButton label={t("messages.nextPage")} onClick={() => turnTo(page + 1)}>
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
                <PdfSearch pdf={pdf} match={match} onMatch={showMatch} />
            </div>
            <PdfPage
                key={page}
                pdf={pdf}
                number={page}
                isZoomed={isZoomed}
                found={match?.page === page ? match.passages : undefined}
                onError={onError}
            />
        </>
    );
}
