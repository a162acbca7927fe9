/** Searches all pages of a PDF, and steps through the matches. */
import { ChevronDown, ChevronUp } from "lucide-react";
import type { PDFDocumentProxy } from "pdfjs-dist";
import { useEffect, useRef, useState } from "react";
import { IconButton } from "../../design/Button.tsx";
import type { TranslationKey } from "../../i18n/i18n.ts";
import { logFailure } from "../../model/failureLog.ts";
import { useTranslation } from "../useTranslation.ts";
import { findInPage, readPage, type PageText, type Passage } from "./pdfText.ts";

const MATCHES_MAX = 1_000;
const CACHED_PAGES_MAX = 500;

export interface Match {
    page: number;
    passages: Passage[];
}

interface Result {
    matches: Match[];
    /** What to say if there is no match. */
    otherwise: TranslationKey;
}

const SEARCHING: Result = { matches: [], otherwise: "messages.loading" };

async function search(pdf: PDFDocumentProxy, cache: PageText[], words: string, signal: AbortSignal): Promise<Result> {
    const result: Result = { matches: [], otherwise: "messages.noMatch" };

    for (let page = 1; page <= pdf.numPages && result.matches.length < MATCHES_MAX && !signal.aborted; page++) {
        const text = cache[page] ?? (await readPage(await pdf.getPage(page)));
        if (page <= CACHED_PAGES_MAX) cache[page] = text;

        if (text.passages.length === 0) result.otherwise = "messages.noMatchInScan";
        for (const passages of findInPage(text, words)) result.matches.push({ page, passages });
    }
    return result;
}

interface Props {
    pdf: PDFDocumentProxy;
    match: Match | undefined;
    onMatch: (match: Match | undefined) => void;
}

export function PdfSearch({ pdf, match, onMatch }: Props) {
    const t = useTranslation();
    const cache = useRef<PageText[]>([]);
    const [words, setWords] = useState("");
    const [{ matches, otherwise }, setResult] = useState(SEARCHING);

    useEffect(() => {
        const searching = new AbortController();
        const show = (result: Result): void => {
            if (searching.signal.aborted) return;
            setResult(result);
            onMatch(result.matches[0]);
        };

        show(SEARCHING);
        if (words.trim())
            search(pdf, cache.current, words, searching.signal).then(show, (error: unknown) => {
                logFailure("PdfSearch", error);
                show({ matches: [], otherwise: "messages.pdfFailed" });
            });
        return () => searching.abort();
    }, [pdf, words, onMatch]);

    const at = match ? matches.indexOf(match) : 0;
    const total = `${matches.length}${matches.length < MATCHES_MAX ? "" : "+"}`;
    const step = (by: number): void => onMatch(matches.at((at + by) % matches.length));

    return (
        <div className="row pdf-search">
            <input
                className="in"
                type="search"
                value={words}
                placeholder={t("messages.searchPdf")}
                aria-label={t("messages.searchPdf")}
                onChange={(event) => setWords(event.target.value)}
                onKeyDown={(event) => event.key === "Enter" && step(event.shiftKey ? -1 : 1)}
            />
            <span className="sm" role="status">
                {words.trim() && (match ? t("messages.match", { number: at + 1, total }) : t(otherwise))}
            </span>
            <IconButton label={t("messages.previousMatch")} disabled={!match} onClick={() => step(-1)}>
                <ChevronUp className="i" aria-hidden="true" />
            </IconButton>
            <IconButton label={t("messages.nextMatch")} disabled={!match} onClick={() => step(1)}>
                <ChevronDown className="i" aria-hidden="true" />
            </IconButton>
        </div>
    );
}
