/** The rules of a rota. Before they are published, the planner sees what changes, and for whom. */
import { useState } from "react";
import type { AlertsApi } from "../../../client/alerts/api.ts";
import { unusedId } from "../../../client/alerts/plans.ts";
import { WEEKDAYS, wallDay, type Layer, type Rota, type Schedule } from "../../../client/alerts/rotas.ts";
import { Button } from "../../../design/Button.tsx";
import { Field } from "../../../design/Field.tsx";
import { LANGUAGES } from "../../../i18n/i18n.ts";
import { useClient } from "../../ClientContext.ts";
import { ErrorText } from "../../ErrorLine.tsx";
import { router } from "../../router.ts";
import { useLanguage, useTranslation } from "../../useTranslation.ts";
import { ScriptId } from "../ScriptId.tsx";
import { Page } from "../../parts/Page.tsx";
import { BLANK_ID } from "../compose/TemplateTile.tsx";
import { Checkbox, ConfirmButton, PersonButton, PersonName, Select } from "../../parts/controls.tsx";
import { useAlertAction } from "../../data/useAlerts.ts";
import { ClassSelect } from "../../rooms/ClassSelect.tsx";
import { LayerFields } from "./LayerFields.tsx";
import { Week, namesOf } from "./Week.tsx";

const LAYERS_MAX = 10;

const show = (item?: string): void => router.go({ page: "alerts", section: "oncall", item }, "replace");

function newLayer(name: string, zone: string): Layer {
    const days = { first_day: wallDay(Date.now(), zone), last_day: null, weekdays: WEEKDAYS };
    return { name, people: [], ...days, from: "08:00", to: "08:00", shifts_per_turn: 1 };
}

export function useNewRota(): Rota {
    const t = useTranslation();
    const zone = new Intl.DateTimeFormat().resolvedOptions().timeZone;
    const layers = [newLayer(t("onCall.layer", { number: 1 }), zone)];
    return { name: "", zone, layers, fallback: useClient().session.userId, public: true, language: useLanguage() };
}

export function RotaEditor({
    id,
    initial,
    onClose = show,
}: {
    id?: string;
    initial?: Rota;
    onClose?: (id?: string) => void;
}) {
    const t = useTranslation();
    const action = useAlertAction();
    const empty = useNewRota();
    const [rota, setRota] = useState(initial ?? empty);
    const [preview, setPreview] = useState<Schedule | null>(null);
    const review = (from: string) => action.run((api) => api.previewRota(id ?? BLANK_ID, rota, from).then(setPreview));
    const publish = async (api: AlertsApi): Promise<void> => {
        const saved = id ?? unusedId(rota.name, (await api.rotas()).rotas, "rota");
        await api.saveRota(saved, rota);
        onClose(saved);
    };
    if (preview)
        return (
            <Page key="preview" title={rota.name} subtitle={<p className="sm muted">{t("onCall.unpublished")}</p>}>
                <p className="al-note info" role="status">
                    {preview.affected.length > 0
                        ? t("onCall.affected", { names: namesOf(preview, preview.affected) })
                        : t("onCall.unaffected")}
                </p>
                {action.error && <ErrorText text={action.error} />}
                <div className="row wrap">
                    <Button variant="primary" disabled={action.busy} onClick={() => action.run(publish)}>
                        {t("onCall.publish")}
                    </Button>
                    <Button autoFocus onClick={() => setPreview(null)}>
                        {t("shell.back")}
                    </Button>
                </div>
                <Week schedule={preview} onMove={review} />
            </Page>
        );
    return (
        <Page
            title={initial?.name ?? t("onCall.newRota")}
            subtitle={id && <ScriptId id={id} />}
            actions={
                id && (
                    <ConfirmButton label={t("onCall.delete")} submit={(api) => api.deleteRota(id).then(() => show())}>
                        <b>{initial?.name}</b>
                    </ConfirmButton>
                )
            }
        >
            <form
                className="al-form al-narrow"
                onSubmit={(event) => {
                    event.preventDefault();
                    review("");
                }}
            >
                <RotaFields rota={rota} onChange={setRota} />
                {action.error && <ErrorText text={action.error} />}
                <div className="row wrap">
                    <Button
                        type="submit"
                        variant="primary"
                        disabled={
                            action.busy || rota.layers.some((layer) => !layer.people.length || !layer.weekdays.length)
                        }
                    >
                        {t("onCall.review")}
                    </Button>
                    <Button onClick={() => onClose()}>{t("shell.cancel")}</Button>
                </div>
            </form>
        </Page>
    );
}

function RotaFields({ rota, onChange }: { rota: Rota; onChange: (rota: Rota) => void }) {
    const t = useTranslation();
    const languages = new Intl.DisplayNames(useLanguage(), { type: "language" });
    const zones = [...new Set([rota.zone, "UTC", ...Intl.supportedValuesOf("timeZone")])].sort();
    const set = (part: Partial<Rota>) => onChange({ ...rota, ...part });
    const setLayer = (index: number, changed: Layer | null) =>
        set({ layers: rota.layers.flatMap((layer, at) => (at === index ? (changed ?? []) : layer)) });
    const addLayer = () =>
        set({ layers: [...rota.layers, newLayer(t("onCall.layer", { number: rota.layers.length + 1 }), rota.zone)] });
    return (
        <>
            <div className="oc-fields oc-wide">
                <Field
                    label={t("onCall.name")}
                    required
                    maxLength={80}
                    value={rota.name}
                    onChange={(event) => set({ name: event.target.value })}
                />
                <Select
                    label={t("onCall.zone")}
                    value={rota.zone}
                    options={zones.map((zone) => [zone, zone] as const)}
                    onChange={(zone) => set({ zone })}
                />
                <Select
                    label={t("onCall.language")}
                    value={rota.language}
                    options={LANGUAGES.map((code) => [code, languages.of(code) ?? code] as const)}
                    onChange={(language) => set({ language })}
                />
            </div>
            <Checkbox
                label={t("onCall.public")}
                checked={!!rota.public}
                onChange={(checked) => set({ public: checked })}
            />
            <Checkbox
                label={t("problems.canBeWrittenTo")}
                checked={!!rota.chats}
                onChange={(checked) => set({ chats: checked ? { class: null } : null })}
            />
            {rota.chats && (
                <>
                    <p className="hint">{t("problems.canBeWrittenToHint")}</p>
                    <ClassSelect
                        value={rota.chats.class ?? ""}
                        onChange={(id) => set({ chats: { class: id || null } })}
                    />
                </>
            )}
            {[...rota.layers.entries()].map(([index, layer]) => (
                <LayerFields key={index} layer={layer} onChange={(changed) => setLayer(index, changed)} />
            ))}
            <div className="row wrap">
                <Button disabled={rota.layers.length >= LAYERS_MAX} onClick={addLayer}>
                    {t("onCall.addLayer")}
                </Button>
                <p className="hint">{t("onCall.layersHint")}</p>
            </div>
            <div className="card al-box">
                <h2>{t("onCall.fallback")}</h2>
                <p className="hint">{t("onCall.fallbackHint")}</p>
                <div className="row wrap">
                    <PersonName id={rota.fallback} />
                    <PersonButton
                        withMe
                        label={t("onCall.choosePerson")}
                        onChoose={(person) => set({ fallback: person.user_id })}
                    />
                </div>
            </div>
        </>
    );
}
