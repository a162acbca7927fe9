/** Imports a roster into a rota, or into a new one. The preview follows the planner's answers. */
import { useEffect, useMemo, useState } from "react";
import { Rejection, type AlertsApi, type Schemas } from "../../../client/alerts/api.ts";
import { unusedId } from "../../../client/alerts/plans.ts";
import { shiftFormat, type Rota, type Schedule } from "../../../client/alerts/rotas.ts";
import { Button } from "../../../design/Button.tsx";
import { Field } from "../../../design/Field.tsx";
import { localeOf } from "../../../model/time.ts";
import { alertsApiOf, useAlertAction, useLatest } from "../../data/useAlerts.ts";
import { useServerData } from "../../data/useServerData.ts";
import { ErrorLine, ErrorText } from "../../ErrorLine.tsx";
import { Checkbox, ConfirmButton, PersonButton, PersonName, Select } from "../../parts/controls.tsx";
import { Page } from "../../parts/Page.tsx";
import { useLanguage, useTranslation } from "../../useTranslation.ts";
import { Codes, Names } from "./RosterQuestions.tsx";
import { RosterSource, type Origin } from "./RosterSource.tsx";
import { useNewRota } from "./RotaEditor.tsx";

const TYPING_MS = 600;
const SHOWN_GAPS_MAX = 8;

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
function usePreview(id: string | undefined, key: string, request: Partial<Schemas["RosterImport"]>) {
    const [settled, setSettled] = useState(key);
    const draftId = useMemo(() => crypto.randomUUID(), []);
    useEffect(() => {
        const timer = setTimeout(() => setSettled(key), TYPING_MS);
        return () => clearTimeout(timer);
    }, [key]);
    const { value, error } = useServerData(alertsApiOf, settled, (api) =>
        api
            .previewRoster(id ?? draftId, request)
            .catch((thrown) => (thrown instanceof Rejection ? thrown : Promise.reject(thrown))),
    );
    const [rejection, current] = value instanceof Rejection ? [value, null] : [null, value];
    return { preview: useLatest(current), isCurrent: !!current && settled === key, rejection, error };
}

function Review({ id, schedule, origin: { sheets, url }, onClose }: Props & { origin: Origin }) {
    const t = useTranslation();
    const action = useAlertAction();
    const blank = useNewRota();
    const [rota, setRota] = useState<Rota>(schedule?.rota ?? { ...blank, layers: [] });
    const [codes, setCodes] = useState<Schemas["ShiftCode"][]>([]);
    const [names, setNames] = useState<Schemas["RosterName"][]>([]);
    const [month, setMonth] = useState("");
    const [files, setFiles] = useState(sheets);
    const request = { files, url, codes, names, rota, month: month || null };
    const key = JSON.stringify([files.map(({ name }) => name), codes, names, month, rota.zone]);
    const { preview, isCurrent, rejection, error } = usePreview(id, key, request);
    const blankCodes = preview?.codes.filter(({ answer }) => answer === "missing").map(({ meaning }) => meaning) ?? [];
    const hasOpenNames = preview?.names.some(({ answer }) => answer === "missing");
    const hiddenRows = files.reduce((sum, file) => sum + file.hiddenRows, 0);
    const publish = async (api: AlertsApi): Promise<void> => {
        const saved = id ?? unusedId(rota.name, (await api.rotas()).rotas, "rota");
        await api.importRoster(saved, { ...request, codes: [...codes, ...blankCodes] });
        onClose(saved);
    };
    return (
        <form
            className="al-form al-narrow"
            onSubmit={(event) => {
                event.preventDefault();
                action.run(publish);
            }}
        >
            {!id && <NewRota rota={rota} onChange={setRota} />}
            {sheets.length > 1 && <Sheets all={sheets} chosen={files} onChange={setFiles} />}
            {(month || rejection?.cause === "M_MISSING_PARAM") && (
                <Field
                    label={t("rosters.month")}
                    type="month"
                    placeholder="2027-01"
                    value={month}
                    onChange={(event) => setMonth(event.target.value)}
                />
            )}
            {preview && (
                <>
                    <Codes
                        used={preview.codes}
                        given={codes}
                        onAnswer={(answer) => setCodes([answer, ...codes.filter(({ code }) => code !== answer.code)])}
                    />
                    <Names
                        used={preview.names}
                        given={names}
                        onAnswer={(answers) => setNames([...answers, ...names])}
                    />
                    {!rejection && <Outcome preview={preview} />}
                </>
            )}
            {!preview && !rejection && !error && <p role="status">{t("rosters.reading")}</p>}
            {hiddenRows > 0 && <p className="al-note urgent">{t("rosters.hiddenRows", { number: hiddenRows })}</p>}
            {blankCodes.length > 0 && (
                <p className="al-note urgent">
                    {t("rosters.blankCodes", { codes: blankCodes.map(({ code }) => code).join(", ") })}
                </p>
            )}
            {hasOpenNames && <p className="al-note urgent">{t("rosters.openNames")}</p>}
            {rejection && <ErrorText text={t("alerts.rejected", { reason: rejection.message })} />}
            <ErrorLine error={error} />
            {action.error && <ErrorText text={action.error} />}
            <div>
                <Button
                    type="submit"
                    variant="primary"
                    busy={action.busy}
                    disabled={action.busy || !isCurrent || hasOpenNames}
                >
                    {t("onCall.publish")}
                </Button>
            </div>
        </form>
    );
}

function Sheets({
    all,
    chosen,
    onChange,
}: {
    all: Origin["sheets"];
    chosen: Origin["sheets"];
    onChange: (sheets: Origin["sheets"]) => void;
}) {
    const t = useTranslation();
    return (
        <div className="row wrap">
            <b>{t("rosters.sheets")}</b>
            {all.map((sheet) => (
                <Checkbox
                    key={sheet.name}
                    label={sheet.name.replace(/.*\//, "")}
                    checked={chosen.includes(sheet)}
                    onChange={(checked) =>
                        (checked || chosen.length > 1) &&
                        onChange(all.filter((one) => (one === sheet ? checked : chosen.includes(one))))
                    }
                />
            ))}
        </div>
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

function Outcome({
    preview: { period, zone, added, removed, gaps, uncovered_ms, skipped },
}: {
    preview: Schemas["RosterPreview"];
}) {
    const t = useTranslation();
    const language = useLanguage();
    const days = new Intl.DateTimeFormat(localeOf(language), { timeZone: zone, dateStyle: "long" });
    const times = shiftFormat(language, zone);
    return (
        <section className="card al-box">
            <h2>{days.formatRange(period.start, period.end - 1)}</h2>
            <p role="status">{t("rosters.changes", { added, removed })}</p>
            {gaps.length === 0 ? (
                period.end > Date.now() && <p className="al-note ok">{t("rosters.covered")}</p>
            ) : (
                <details className="al-note urgent" open={gaps.length <= SHOWN_GAPS_MAX}>
                    <summary>{t("rosters.uncovered", { hours: Math.ceil(uncovered_ms / 360_000) / 10 })}</summary>
                    {gaps.map(({ start, end }) => (
                        <p key={start}>{times.formatRange(start, end)}</p>
                    ))}
                </details>
            )}
            {skipped.length > 0 && (
                <details className="al-note urgent" open>
                    <summary>{t("rosters.skipped")}</summary>
                    <p className="al-lines">{skipped.join("\n")}</p>
                </details>
            )}
        </section>
    );
}
