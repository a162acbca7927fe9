/** The report of an alert: as a CSV file, and on paper. */
import { useEffect, useState } from "react";
import { createPortal } from "react-dom";
import type { Board, Recipient, AlertsApi } from "../../../client/alerts/api.ts";
import { Button } from "../../../design/Button.tsx";
import { dateAndTime } from "../../../model/time.ts";
import { ErrorText } from "../../ErrorLine.tsx";
import { saveFile } from "../../admin/import/saveFile.ts";
import { useTranslation, useLanguage } from "../../useTranslation.ts";
import { AlertState, AlertTitle, SentBy, UpdateList } from "../AlertCard.tsx";
import { TakenSteps } from "../StepList.tsx";
import { Figures, Departments } from "./Figures.tsx";
import { RecipientTable } from "./Recipients.tsx";
import { SEVERITY_LABELS } from "../../parts/alertLabels.ts";
import { useAlertAction } from "../../data/useAlerts.ts";

interface Report {
    board: Board;
    recipients: Recipient[];
    at: number;
}

export function ReportButtons({ id }: { id: string }) {
    const t = useTranslation();
    const action = useAlertAction();
    const [report, setReport] = useState<Report | null>(null);
    useEffect(() => {
        if (!report) return;
        const done = (): void => setReport(null);
        addEventListener("afterprint", done);
        print();
        return () => removeEventListener("afterprint", done);
    }, [report]);
    // Decoding has removed the byte order mark, which spreadsheets need.
    const downloadCap = async (api: AlertsApi): Promise<void> => {
        const { closure } = (await api.board(id)).alert;
        const cancel = !!closure && closure.ending !== "expired";
        saveFile(`alert-${id}${cancel ? "-cancel" : ""}.xml`, await api.capFile(id, cancel), "application/cap+xml");
    };
    const download = async (api: AlertsApi) => saveFile(`alert-${id}.csv`, `\ufeff${await api.report(id)}`, "text/csv");
    const load = async (api: AlertsApi) =>
        setReport({ recipients: await api.allRecipients(id), board: await api.board(id), at: performance.now() });
    return (
        <>
            <Button disabled={action.busy} onClick={() => action.run(downloadCap)}>
                {t("alerts.capFile")}
            </Button>
            <Button disabled={action.busy} onClick={() => action.run(download)}>
                {t("alerts.exportCsv")}
            </Button>
            <Button disabled={action.busy} onClick={() => action.run(load)}>
                {t("alerts.print")}
            </Button>
            {action.error && <ErrorText text={action.error} />}
            {report && createPortal(<PrintedReport {...report} />, document.body)}
        </>
    );
}

function PrintedReport({ board, recipients, at }: Report) {
    const t = useTranslation();
    const language = useLanguage();
    const missingFirst = recipients.toSorted((one, other) => Number(!!one.answer) - Number(!!other.answer));
    return (
        <div className="al-report" data-theme="light">
            <p>
                {t("alerts.reportAsOf", { time: dateAndTime(board.now, language) })} ·{" "}
                {t(SEVERITY_LABELS[board.alert.severity])} · {board.alert.id}
            </p>
            <h1>
                <AlertTitle of={board.alert} />
            </h1>
            <SentBy alert={board.alert} />
            <p className="al-text">
                <span className="lines">{board.alert.text}</span>
            </p>
            <AlertState alert={board.alert} />
            <UpdateList updates={board.alert.updates} />
            <Figures board={board} at={at} />
            <TakenSteps board={board} />
            <Departments departments={board.departments} />
            <RecipientTable alert={board.alert} recipients={missingFirst} />
        </div>
    );
}
