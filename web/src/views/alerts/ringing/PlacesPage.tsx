/** Places: computers and phones that ring for the people near them. */
import { useId, useState } from "react";
import { listedTitle } from "../../../client/alerts/plans.ts";
import type { AlertsApi, Schemas } from "../../../client/alerts/api.ts";
import { Button } from "../../../design/Button.tsx";
import { Dialog } from "../../../design/Dialog.tsx";
import { Field, type FieldProps } from "../../../design/Field.tsx";
import { Name } from "../../../design/Name.tsx";
import { ErrorLine } from "../../ErrorLine.tsx";
import { useTranslation } from "../../useTranslation.ts";
import { Page } from "../../parts/Page.tsx";
import { Checkbox, ConfirmButton, FormDialog, Select } from "../../parts/controls.tsx";
import { SecretField } from "../../parts/SecretField.tsx";
import { useInbox, alertsApiOf } from "../../data/useAlerts.ts";
import { STATUS_REFRESH_MS, Status } from "./Status.tsx";
import { useChoices, useTemplates } from "../../data/alertQueries.ts";
import { useServerData } from "../../data/useServerData.ts";
import { CAUSE_LABELS } from "../../parts/alertLabels.ts";

type Place = Schemas["Place"];

interface Draft {
    id: string;
    place: Place;
}

/** Reports keep naming a deleted place, so its id is never used again. */
function newDraft(): Draft {
    const id = Array.from(crypto.getRandomValues(new Uint32Array(2)), (part) => part.toString(36)).join("");
    return { id, place: { name: "", department: "", site: "", help_template: null } };
}

export default function PlacesPage() {
    const t = useTranslation();
    const canEdit = useInbox()?.can_assign_roles;
    const { value, error } = useServerData(alertsApiOf, ["places"], (api) => api.places(), STATUS_REFRESH_MS);
    const [draft, setDraft] = useState<Draft | null>(null);
    const [key, setKey] = useState<string | null>(null);
    const link = async (api: AlertsApi, id: string): Promise<void> => setKey((await api.linkPlace(id)).key);
    const places = [...(value?.places ?? [])].sort((one, other) => one.place.name.localeCompare(other.place.name));
    const add = (
        <Button variant="primary" onClick={() => setDraft(newDraft())}>
            {t("ringing.addPlace")}
        </Button>
    );
    return (
        <Page title={t("alerts.places")} actions={canEdit && add}>
            <p className="al-narrow">{t("ringing.placesHint")}</p>
            <ErrorLine error={error} />
            {places.map(({ id, place, status, has_computer: hasComputer, phone_problem: problem }) => (
                <div key={id} className="card al-box al-narrow">
                    <div className="row wrap">
                        <h2 className="grow">
                            <Name of={place.name} />
                        </h2>
                        {(hasComputer || !place.number) && <Status status={status} />}
                    </div>
                    {place.number && (
                        <p className={problem ? "critical ct" : undefined}>
                            {t("ringing.placePhone", { number: place.number })} ·{" "}
                            {t(problem ? CAUSE_LABELS[problem] : "ringing.canBeCalled")}
                        </p>
                    )}
                    <p className="sm muted">
                        {[place.department, place.site, place.help_template && t("ringing.helpButton")]
                            .filter(Boolean)
                            .join(" · ")}
                    </p>
                    {canEdit && (
                        <div className="row wrap">
                            <Button size="small" onClick={() => setDraft({ id, place })}>
                                {t("ringing.edit")}
                            </Button>
                            <ConfirmButton
                                label={t(hasComputer ? "ringing.newKey" : "ringing.addComputer")}
                                critical={hasComputer}
                                submit={(api) => link(api, id)}
                            >
                                <p>{t(hasComputer ? "ringing.newKeyHint" : "ringing.addComputerHint")}</p>
                            </ConfirmButton>
                            <ConfirmButton label={t("alerts.remove")} submit={(api) => api.deletePlace(id)}>
                                <p>{t("ringing.stopsRinging", { name: place.name })}</p>
                            </ConfirmButton>
                        </div>
                    )}
                </div>
            ))}
            {draft && <PlaceDialog draft={draft} link={link} onClose={() => setDraft(null)} />}
            {key && !draft && <Installation placeKey={key} onClose={() => setKey(null)} />}
        </Page>
    );
}

function PlaceDialog({
    draft,
    link,
    onClose,
}: {
    draft: Draft;
    link: (api: AlertsApi, id: string) => Promise<void>;
    onClose: () => void;
}) {
    const t = useTranslation();
    const [place, setPlace] = useState(draft.place);
    const isNew = !draft.place.name;
    const [choice, setHasComputer] = useState<boolean>();
    const hasComputer = choice ?? !place.number;
    const templates = useTemplates().value?.templates ?? [];
    const choices = useChoices().value;
    const usable = templates.filter(({ id, can_send }) => can_send || id === draft.place.help_template);
    const save = async (api: AlertsApi): Promise<void> => {
        await api.savePlace(draft.id, place);
        if (isNew && hasComputer) await link(api, draft.id);
    };
    return (
        <FormDialog
            title={draft.place.name || t("ringing.addPlace")}
            label={t("alerts.save")}
            submit={save}
            onClose={onClose}
        >
            <Field
                label={t("onCall.name")}
                hint={t("ringing.nameHint")}
                required
                maxLength={60}
                value={place.name}
                onChange={(event) => setPlace({ ...place, name: event.target.value })}
            />
            <Field
                label={t("ringing.placeNumber")}
                hint={t("ringing.placeNumberHint")}
                type="tel"
                autoComplete="off"
                required={!hasComputer}
                value={place.number ?? ""}
                onChange={(event) => setPlace({ ...place, number: event.target.value || null })}
            />
            {isNew && <Checkbox label={t("ringing.hasComputer")} checked={hasComputer} onChange={setHasComputer} />}
            <SuggestingField
                label={t("alerts.department")}
                known={choices?.departments}
                value={place.department}
                onChange={(event) => setPlace({ ...place, department: event.target.value })}
            />
            <SuggestingField
                label={t("alerts.site")}
                known={choices?.sites}
                value={place.site}
                onChange={(event) => setPlace({ ...place, site: event.target.value })}
            />
            <Select
                label={t("ringing.helpButton")}
                value={place.help_template ?? ""}
                options={[
                    ["", t("ringing.noButton")],
                    ...usable.map(({ id, plan }) => [id, listedTitle(plan)] as const),
                ]}
                onChange={(id) => setPlace({ ...place, help_template: id || null })}
            />
            <p className="hint">{t("ringing.helpHint")}</p>
        </FormDialog>
    );
}

function SuggestingField({ known = [], ...field }: FieldProps & { known?: string[] }) {
    const id = useId();
    return (
        <>
            <Field list={id} {...field} />
            <datalist id={id}>
                {known.map((value) => (
                    <option key={value} value={value} />
                ))}
            </datalist>
        </>
    );
}

function Installation({ placeKey, onClose }: { placeKey: string; onClose: () => void }) {
    const t = useTranslation();
    // The last line of a setting counts, so appending keeps the other settings.
    const settings = `SERVER=${location.origin} PLACE_KEY=${placeKey}`;
    return (
        <Dialog title={t("ringing.install")} closeLabel={t("shell.close")} onClose={onClose}>
            <div className="al-form">
                <p>{t("ringing.installHint")}</p>
                <SecretField label="Windows" value={`msiexec /i alphorn-desktop.msi /qn /norestart ${settings}`} />
                <SecretField
                    label="Linux"
                    value={`printf '%s\\n' ${settings} >>/etc/alphorn-desktop.conf && apt install -y ./alphorn-desktop.deb`}
                />
                <SecretField label="PLACE_KEY" value={placeKey} />
            </div>
        </Dialog>
    );
}
