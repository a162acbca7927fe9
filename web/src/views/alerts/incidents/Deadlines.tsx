/** The deadlines for reporting an incident to authorities. People assess it and send the reports. */
import { useState } from "react";
import type { Schemas } from "../../../client/evidence/api.ts";
import { serverNow } from "../../../client/serverTime.ts";
import { Button } from "../../../design/Button.tsx";
import { Field } from "../../../design/Field.tsx";
import type { TranslationKey } from "../../../i18n/i18n.ts";
import { dateAndTime, fromLocalInput, toLocalInput } from "../../../model/time.ts";
import { saveFile } from "../../admin/import/saveFile.ts";
import { ErrorLine, ErrorText } from "../../ErrorLine.tsx";
import { useEvidence } from "../../data/useEvidence.ts";
import { useLanguage, useTranslation } from "../../useTranslation.ts";
import { Checkbox, FormDialog } from "../../parts/controls.tsx";
import { useAlertAction, alertsApiOf } from "../../data/useAlerts.ts";
import { useServerData } from "../../data/useServerData.ts";

type Assessment = Schemas["IncidentAssessment"];
type Deadline = Schemas["Deadline"];

const REFRESH_MS = 10_000;
const REGIMES: Record<Schemas["Regime"], string> = { dora: "DORA", nis2: "NIS2", finma: "FINMA", gdpr: "GDPR" };
const STAGES: Record<Schemas["ReportStage"], TranslationKey> = {
    initial: "deadlines.initial",
    intermediate: "deadlines.intermediate",
    final: "deadlines.final",
};

export function Deadlines({ id, openedAt }: { id: string; openedAt: number }) {
    const t = useTranslation();
    const api = useEvidence();
    const { value, error } = useServerData(alertsApiOf, ["deadlines", id], () => api.deadlines(id), REFRESH_MS);
    const [assessing, setAssessing] = useState(false);
    if (!value) return <ErrorLine error={error} />;
    return (
        <div className="card al-box">
            <div className="row wrap">
                <h2 className="grow">{t("deadlines.title")}</h2>
                {value.can_change && <Button onClick={() => setAssessing(true)}>{t("deadlines.assess")}</Button>}
            </div>
            {value.deadlines.length === 0 && (
                <p className="muted">{t(value.assessment ? "deadlines.none" : "deadlines.notAssessed")}</p>
            )}
            {value.deadlines.map((one) => (
                <Row key={`${one.regime} ${one.stage}`} id={id} deadline={one} canChange={value.can_change} />
            ))}
            {assessing && (
                <AssessDialog
                    id={id}
                    old={value.assessment ?? { regimes: [], aware_at_ms: openedAt, classified_at_ms: null }}
                    onClose={() => setAssessing(false)}
                />
            )}
        </div>
    );
}

function Row({ id, deadline, canChange }: { id: string; deadline: Deadline; canChange: boolean }) {
    const t = useTranslation();
    const language = useLanguage();
    const api = useEvidence();
    const action = useAlertAction();
    const [recording, setRecording] = useState(false);
    const { regime, stage, due_at_ms: due, sent_at_ms: sent, reference } = deadline;
    const name = `${REGIMES[regime]} · ${t(STAGES[stage])}`;
    const isLate = !!due && (sent ?? serverNow()) > due;
    const download = async (): Promise<void> =>
        saveFile(`${id}-${regime}-${stage}.txt`, (await api.draft(id, deadline)).text, "text/plain");
    const state = [
        due ? t("deadlines.due", { time: dateAndTime(due, language) }) : t("deadlines.waiting"),
        sent && t("deadlines.sent", { time: dateAndTime(sent, language) }),
        reference,
    ];
    return (
        <div className="row wrap" role="group" aria-label={name}>
            <div className="grow al-deadline">
                <b>{name}</b>{" "}
                {isLate && <span className="tag critical">{t(sent ? "deadlines.late" : "deadlines.overdue")}</span>}
                <p className="sm muted">{state.filter(Boolean).join(" · ")}</p>
            </div>
            <Button size="small" onClick={() => action.run(download)}>
                {t("deadlines.draft")}
            </Button>
            {canChange && (!sent || stage === "intermediate") && (
                <Button size="small" onClick={() => setRecording(true)}>
                    {t("deadlines.record")}
                </Button>
            )}
            {action.error && <ErrorText text={action.error} />}
            {recording && <RecordDialog id={id} name={name} deadline={deadline} onClose={() => setRecording(false)} />}
        </div>
    );
}

function AssessDialog({ id, old, onClose }: { id: string; old: Assessment; onClose: () => void }) {
    const t = useTranslation();
    const api = useEvidence();
    const [regimes, setRegimes] = useState(old.regimes);
    const [aware, setAware] = useState(toLocalInput(old.aware_at_ms));
    const [classified, setClassified] = useState(old.classified_at_ms ? toLocalInput(old.classified_at_ms) : "");
    const submit = () =>
        api.assess(id, {
            regimes,
            aware_at_ms: fromLocalInput(aware),
            classified_at_ms: classified && regimes.includes("dora") ? fromLocalInput(classified) : null,
        });
    return (
        <FormDialog
            title={t("deadlines.assess")}
            label={t("alerts.save")}
            disabled={!aware}
            submit={submit}
            onClose={onClose}
        >
            <p>{t("deadlines.assessHint")}</p>
            {(Object.keys(REGIMES) as Schemas["Regime"][]).map((regime) => (
                <Checkbox
                    key={regime}
                    label={REGIMES[regime]}
                    checked={regimes.includes(regime)}
                    onChange={(on) => setRegimes(on ? [...regimes, regime] : regimes.filter((one) => one !== regime))}
                />
            ))}
            <Field
                label={t("deadlines.aware")}
                type="datetime-local"
                value={aware}
                onChange={(event) => setAware(event.target.value)}
            />
            {regimes.includes("dora") && (
                <Field
                    label={t("deadlines.classified")}
                    hint={t("deadlines.classifiedHint")}
                    type="datetime-local"
                    min={aware}
                    value={classified}
                    onChange={(event) => setClassified(event.target.value)}
                />
            )}
        </FormDialog>
    );
}

function RecordDialog(props: { id: string; name: string; deadline: Deadline; onClose: () => void }) {
    const t = useTranslation();
    const api = useEvidence();
    const { regime, stage } = props.deadline;
    const [time, setTime] = useState(() => toLocalInput(serverNow()));
    const [reference, setReference] = useState("");
    const submit = () => api.recordReport(props.id, { regime, stage, sent_at_ms: fromLocalInput(time), reference });
    return (
        <FormDialog
            title={props.name}
            label={t("deadlines.record")}
            disabled={!time}
            submit={submit}
            onClose={props.onClose}
        >
            <p>{t("deadlines.recordHint")}</p>
            <Field
                label={t("deadlines.sentAt")}
                type="datetime-local"
                value={time}
                onChange={(event) => setTime(event.target.value)}
            />
            <Field
                label={t("deadlines.reference")}
                maxLength={200}
                value={reference}
                onChange={(event) => setReference(event.target.value)}
            />
        </FormDialog>
    );
}
