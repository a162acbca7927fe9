/** "Test my line": whether calls work from this network, with details for an administrator. */
import { useEffect, useState } from "react";
import { testLine } from "../../client/calls/lineTest.ts";
import { toFailure, type FailureKind } from "../../client/failures.ts";
import { describeTurnUrl, lineVerdict, type LineResult, type LineVerdict } from "../../model/lineTest.ts";
import { Button } from "../../design/Button.tsx";
import { Dialog } from "../../design/Dialog.tsx";
import { toasts } from "../../design/Toasts.tsx";
import type { TranslationKey } from "../../i18n/i18n.ts";
import { useClient } from "../ClientContext.ts";
import { errorMessage } from "../errorMessage.ts";
import { showError } from "../showError.ts";
import { useTranslation } from "../useTranslation.ts";

const VERDICTS: Record<LineVerdict, TranslationKey> = {
    good: "calls.lineGood",
    restricted: "calls.lineRestricted",
    weak: "calls.lineWeak",
    blocked: "calls.lineBlocked",
    unavailable: "calls.lineUnavailable",
};

export function LineTest({ onClose }: { onClose: () => void }) {
    const t = useTranslation();
    const { sdk } = useClient();
    const [outcome, setOutcome] = useState<LineResult[] | FailureKind | null>(null);
    useEffect(() => {
        if (outcome === null) testLine(sdk).then(setOutcome, (error) => setOutcome(toFailure(error).kind));
    }, [sdk, outcome]);
    const summary = t(summaryOf(outcome));
    const rows = (Array.isArray(outcome) ? outcome : []).map(({ url, quality }) => [
        describeTurnUrl(url),
        quality ? t("calls.lineFigures", { delay: quality.delayMs, loss: quality.lossPercent }) : t("calls.lineSilent"),
    ]);
    const copy = (): void => {
        const text = [summary, ...rows.map((row) => row.join(": "))].join("\n");
        navigator.clipboard.writeText(text).then(() => toasts.show({ title: t("calls.lineCopied") }), showError);
    };
    const footer = (
        <>
            <Button disabled={outcome === null} onClick={() => setOutcome(null)}>
                {t("calls.lineAgain")}
            </Button>
            <Button variant="primary" disabled={rows.length === 0} onClick={copy}>
                {t("calls.lineCopy")}
            </Button>
        </>
    );
    return (
        <Dialog title={t("calls.lineTest")} closeLabel={t("shell.close")} onClose={onClose} footer={footer}>
            <div className="stack line-test">
                <p role="status">{summary}</p>
                {rows.map(([way, result]) => (
                    <p key={way} className="sm">
                        <span className="mono">{way}</span> <span className="muted call-note">{result}</span>
                    </p>
                ))}
            </div>
        </Dialog>
    );
}

function summaryOf(outcome: LineResult[] | FailureKind | null): TranslationKey {
    if (outcome === null) return "calls.lineTesting";
    return Array.isArray(outcome) ? VERDICTS[lineVerdict(outcome)] : errorMessage(outcome);
}
