/** Imports a roster into a rota, or into a new one. The preview follows the planner's answers. */
import { useEffect, useMemo, useState } from "react";
import { Rejection, type AlertsApi, type RosterRequest, type Schemas } from "../../../client/alerts/api.ts";
import { unusedId } from "../../../client/alerts/plans.ts";
import type { Rota, Schedule } from "../../../client/alerts/rotas.ts";
import { Button } from "../../../design/Button.tsx";
import { Field } from "../../../design/Field.tsx";
import { alertsApiOf, useAlertAction, useLatest } from "../../data/useAlerts.ts";
import { useServerData } from "../../data/useServerData.ts";
import { ErrorLine, ErrorText } from "../../ErrorLine.tsx";
import { Checkbox, ConfirmButton, PersonButton, PersonName, Select } from "../../parts/controls.tsx";
import { Page } from "../../parts/Page.tsx";
import { useTranslation } from "../../useTranslation.ts";
import { RosterOutcome, type ReplacedDays } from "./RosterOutcome.tsx";
import { Codes, Names } from "./RosterQuestions.tsx";
import { RosterSheets } from "./RosterSheets.tsx";
import { RosterSource, type Origin } from "./RosterSource.tsx";
import { useNewRota } from "./RotaEditor.tsx";
import "./roster.css";

const TYPING_MS = 600;

interface Props {
    /** Absent for a new rota. */
    id?: string;
    schedule?: Schedule;
    onClose: (id?: string) => void;
}

export function RosterImport(props: Props) {
    const t = useTranslation();
    const [origin, setOrigin] = useState<Origin | null>(null);
    const { id, schedule, onClose } = props;
    const actions = (
        <>
            {id && schedule?.roster && (
                <ConfirmButton label={t("rosters.remove")} submit={(api) => api.removeRoster(id).then(() => onClose())}>
                    {t("rosters.removeHint")}
                </ConfirmButton>
            )}
            <Button onClick={() => (origin ? setOrigin(null) : onClose())}>
                {t(origin ? "shell.back" : "shell.cancel")}
            </Button>
        </>
    );
    return (
        <Page
            title={t("rosters.import")}
            subtitle={<p className="sm muted">{schedule?.rota.name}</p>}
            actions={actions}
        >
            {origin ? (
                <Review {...props} origin={origin} />
            ) : (
                <RosterSource isSubscribed={!!schedule?.roster?.is_subscribed} onChoose={setOrigin} />
            )}
        </Page>
    );
}

/** `key` changes with everything that affects the preview. */
function usePreview(id: string | undefined, key: string, request: RosterRequest) {
    const [settled, setSettled] = useState(key);
    const draftId = useMemo(() => crypto.randomUUID(), []);
    useEffect(() => {
        const timer = setTimeout(() => setSettled(key), TYPING_MS);
        return () => clearTimeout(timer);
    }, [key]);
    const { value, error } = useServerData(alertsApiOf, ["roster preview", id, settled], (api) =>
        api
            .previewRoster(id ?? draftId, { ...request, with_sheets: true })
            .catch((thrown) => (thrown instanceof Rejection ? thrown : Promise.reject(thrown))),
    );
    const [rejection, current] = value instanceof Rejection ? [value, null] : [null, value];
    return { preview: useLatest(current), isCurrent: !!current && settled === key, rejection, error };
}

function Review({ id, schedule, origin: { sheets: files, url }, onClose }: Props & { origin: Origin }) {
    const t = useTranslation();
    const action = useAlertAction();
    const blank = useNewRota();
    const [rota, setRota] = useState<Rota>(schedule?.rota ?? { ...blank, layers: [] });
    const [codes, setCodes] = useState<Schemas["ShiftCode"][]>([]);
    const [names, setNames] = useState<Schemas["RosterName"][]>([]);
    const [layouts, setLayouts] = useState<Partial<Schemas["SheetLayout"]>[]>([]);
    const [days, setDays] = useState<ReplacedDays | null>(null);
    const request = { files, url, codes, names, rota, layouts, ...days };
    const key = JSON.stringify([codes, names, layouts, days, rota.zone, rota.fallback]);
    const { preview, isCurrent, rejection, error } = usePreview(id, key, request);
    const hasOpenCodes = preview?.codes.some(({ answer }) => answer === "missing");
    const hasQuestion = preview?.sheets.some(({ question }) => question);
    const reason = rejection?.message ?? (hasQuestion ? null : preview?.problem);
    const hasOpenNames = preview?.names.some(({ answer }) => answer === "missing");
    const hiddenRows = files.reduce((sum, file) => sum + file.hiddenRows, 0);
    const publish = async (api: AlertsApi): Promise<void> => {
        const saved = id ?? unusedId(rota.name, (await api.rotas()).rotas, "rota");
        await api.importRoster(saved, request);
        onClose(saved);
    };
    return (
        <form
            className="al-form"
            onSubmit={(event) => {
                event.preventDefault();
                action.run(publish);
            }}
        >
            {!id && <NewRota rota={rota} onChange={setRota} />}
            {preview && (
                <div className="roster-review">
                    <div className="al-form">
                        <RosterSheets sheets={preview.sheets} given={layouts} onChange={setLayouts} />
                        {preview.skipped.length > 0 && (
                            <details className="al-note urgent" open>
                                <summary>{t("rosters.skipped")}</summary>
                                <p className="al-lines">{preview.skipped.join("\n")}</p>
                            </details>
                        )}
                        {preview.codes.length > 0 && (
                            <Codes
                                used={preview.codes}
                                given={codes}
                                onAnswer={(answers) =>
                                    setCodes([
                                        ...answers,
                                        ...codes.filter(({ code }) => answers.every((answer) => answer.code !== code)),
                                    ])
                                }
                            />
                        )}
                        {preview.names.length > 0 && (
                            <Names
                                used={preview.names}
                                given={names}
                                onAnswer={(answers) => setNames([...answers, ...names])}
                            />
                        )}
                    </div>
                    <RosterOutcome preview={preview} days={days} onDays={files.length > 0 ? setDays : undefined} />
                </div>
            )}
            {!preview && !rejection && !error && <p role="status">{t("rosters.reading")}</p>}
            {hiddenRows > 0 && <p className="al-note urgent">{t("rosters.hiddenRows", { number: hiddenRows })}</p>}
            {hasQuestion && <p className="al-note urgent">{t("rosters.openSheets")}</p>}
            {hasOpenCodes && <p className="al-note urgent">{t("rosters.openCodes")}</p>}
            {hasOpenNames && <p className="al-note urgent">{t("rosters.openNames")}</p>}
            {reason && <ErrorText text={t("alerts.rejected", { reason })} />}
            <ErrorLine error={error} />
            {action.error && <ErrorText text={action.error} />}
            <div>
                <Button
                    type="submit"
                    variant="primary"
                    busy={action.busy}
                    disabled={action.busy || !isCurrent || hasOpenNames || hasOpenCodes || !!preview?.problem}
                >
                    {t("onCall.publish")}
                </Button>
            </div>
        </form>
    );
}

function NewRota({ rota, onChange }: { rota: Rota; onChange: (rota: Rota) => void }) {
    const t = useTranslation();
    const zones = [...new Set([rota.zone, "UTC", ...Intl.supportedValuesOf("timeZone")])].sort();
    return (
        <div className="card al-box">
            <div className="oc-fields oc-wide">
                <Field
                    label={t("onCall.name")}
                    placeholder={t("rosters.exampleName")}
                    autoFocus
                    required
                    maxLength={80}
                    value={rota.name}
                    onChange={(event) => onChange({ ...rota, name: event.target.value })}
                />
                <Select
                    label={t("onCall.zone")}
                    value={rota.zone}
                    options={zones.map((zone) => [zone, zone] as const)}
                    onChange={(zone) => onChange({ ...rota, zone })}
                />
            </div>
            <Checkbox
                label={t("onCall.public")}
                checked={!!rota.public}
                onChange={(checked) => onChange({ ...rota, public: checked })}
            />
            <div className="row wrap">
                <b>{t("onCall.fallback")}</b>
                <PersonName id={rota.fallback} />
                <PersonButton
                    withMe
                    label={t("onCall.choosePerson")}
                    onChoose={({ user_id }) => onChange({ ...rota, fallback: user_id })}
                />
            </div>
            <p className="hint">{t("onCall.fallbackHint")}</p>
        </div>
    );
}
