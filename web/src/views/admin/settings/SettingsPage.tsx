/** Settings that can be changed while the server is running. */
import { useEffect, useState } from "react";
import type { Settings } from "../../../client/admin/admin.ts";
import { formatLifetime } from "../../../model/messageLifetime.ts";
import {
    settingsChange,
    toSettingsForm,
    validateSettingsForm,
    type SettingsForm as FormValues,
    type Registration,
} from "../../../model/admin/settings.ts";
import { Button } from "../../../design/Button.tsx";
import { Field } from "../../../design/Field.tsx";
import { Segmented } from "../../../design/Segmented.tsx";
import { Switch } from "../../../design/Switch.tsx";
import { errorMessage } from "../../errorMessage.ts";
import { ErrorLine } from "../../ErrorLine.tsx";
import { organisation } from "../../shell/organisationStore.ts";
import { useLanguage, useTranslation } from "../../useTranslation.ts";
import { ActionDialog } from "../parts/ActionDialog.tsx";
import { Page } from "../parts/PageLayout.tsx";
import { Skeleton } from "../parts/List.tsx";
import { useAdminApi } from "../parts/useAdminApi.ts";
import { SETTINGS } from "../search.ts";
import { EmergencyRoomChoice } from "./EmergencyRoomChoice.tsx";
import { OfficersForm } from "./OfficersForm.tsx";
import { useServerData } from "../../data/useServerData.ts";
import { adminApiOf } from "../../../client/admin/admin.ts";

/** Leads to the field that the search has found. */
function showField(label: string): void {
    const all = document.querySelectorAll<HTMLElement>(".adm-page :is(label, .lab, h2)");
    const title = [...all].find((one) => one.textContent === label);

    title?.scrollIntoView({ block: "center" });
    title?.closest(".field, .switch-row, form")?.querySelector<HTMLElement>("input, select, button")?.focus();
}

export function SettingsPage({ item }: { item?: string }) {
    const t = useTranslation();
    const { value, failure, set } = useServerData(adminApiOf, ["settings"], (admin) => admin.call("get", "/settings"));
    const [wanted] = (value && item && Object.hasOwn(SETTINGS, item) && SETTINGS[item]) || [];
    useEffect(() => {
        if (wanted) showField(t(wanted));
    }, [wanted, t]);

    return (
        <Page
            title={t("admin.settings")}
            state={value && !value.emergency_phone ? t("adminSettings.phoneMissing") : t("adminSettings.about")}
        >
            {value ? (
                <>
                    <SettingsForm stored={value} onSaved={set} />
                    {/* Missing on nodes of an older version. */}
                    {value.recovery_officers && <OfficersForm stored={value} onSaved={set} />}
                </>
            ) : failure ? (
                <ErrorLine error={errorMessage(failure)} />
            ) : (
                <Skeleton />
            )}
        </Page>
    );
}

function SettingsForm({ stored, onSaved }: { stored: Settings; onSaved: (settings: Settings) => void }) {
    const t = useTranslation();
    const language = useLanguage();
    const admin = useAdminApi();
    const [form, setForm] = useState<FormValues>(() => toSettingsForm(stored));
    const [checked, setChecked] = useState(false);
    const [saving, setSaving] = useState(false);
    useEffect(() => setForm(toSettingsForm(stored)), [stored]);
    const put = (part: Partial<FormValues>): void => setForm({ ...form, ...part });
    const wrong = validateSettingsForm(form);
    const change = settingsChange(stored, form);
    const changed = Object.keys(change).length > 0;
    const life = change.message_lifetime_default_ms ?? Infinity;
    const shorter = life < (stored.message_lifetime_default_ms ?? Infinity);
    const save = (): void => {
        setChecked(true);
        if (Object.keys(wrong).length === 0) setSaving(true);
    };
    return (
        <form
            className="stack settings-form"
            noValidate
            onSubmit={(event) => {
                event.preventDefault();
                if (changed) save();
            }}
        >
            <h2>{t("adminSettings.emergency")}</h2>
            <p className="muted sm">{t("adminSettings.emergencyText")}</p>
            <Field
                label={t("adminSettings.phone")}
                name="phone"
                type="tel"
                autoComplete="off"
                maxLength={50}
                value={form.phone}
                error={checked && wrong.phone ? t("adminSettings.phoneWrong") : null}
                onChange={(event) => put({ phone: event.target.value })}
            />
            <EmergencyRoomChoice value={form.channel} onChange={(channel) => put({ channel })} />
            <h2>{t("admin.organisation")}</h2>
            <Field
                label={t("adminSettings.name")}
                name="organisation"
                autoComplete="organization"
                maxLength={100}
                value={form.name}
                onChange={(event) => put({ name: event.target.value })}
            />
            <Field
                label={t("adminSettings.support")}
                name="support"
                hint={t("adminSettings.supportHint")}
                autoComplete="off"
                maxLength={100}
                value={form.support}
                onChange={(event) => put({ support: event.target.value })}
            />
            <Field
                label={t("adminSettings.message")}
                name="message"
                hint={t("adminSettings.messageHint")}
                autoComplete="off"
                maxLength={500}
                value={form.message}
                onChange={(event) => put({ message: event.target.value })}
            />
            <div className="field">
                <span className="lab">{t("adminSettings.registration")}</span>
                <Segmented<Registration>
                    label={t("adminSettings.registration")}
                    value={form.registration}
                    onChange={(registration) => put({ registration })}
                    options={[
                        { value: "closed", label: t("adminSettings.closed") },
                        { value: "token", label: t("adminSettings.byToken") },
                        { value: "open", label: t("adminSettings.open") },
                    ]}
                />
                {form.registration === "open" && <p className="hint ct urgent">{t("adminSettings.openHint")}</p>}
            </div>
            <Field
                label={t("adminSettings.upload")}
                name="upload"
                hint={t("adminSettings.uploadHint")}
                inputMode="numeric"
                autoComplete="off"
                maxLength={6}
                value={form.uploadMb}
                error={checked && wrong.uploadMb ? t("adminSettings.uploadWrong") : null}
                onChange={(event) => put({ uploadMb: event.target.value })}
            />
            <Field
                label={t("adminSettings.storage")}
                name="storage"
                hint={t("adminSettings.storageHint")}
                inputMode="numeric"
                autoComplete="off"
                maxLength={9}
                value={form.storageMb}
                error={checked && wrong.storageMb ? t("adminSettings.uploadWrong") : null}
                onChange={(event) => put({ storageMb: event.target.value })}
            />
            <Field
                label={t("adminSettings.lifetime")}
                name="lifetime"
                hint={t("adminSettings.lifetimeHint")}
                inputMode="numeric"
                autoComplete="off"
                maxLength={5}
                value={form.lifetimeDays}
                error={checked && wrong.lifetimeDays ? t("adminSettings.lifetimeWrong") : null}
                onChange={(event) => put({ lifetimeDays: event.target.value })}
            />
            {stored.link_previews !== undefined && (
                <Switch
                    label={t("adminSettings.previews")}
                    hint={t("adminSettings.previewsHint")}
                    checked={form.previews}
                    onChange={(previews) => put({ previews })}
                />
            )}
            {stored.meeting_guests !== undefined && (
                <Switch
                    label={t("adminSettings.guests")}
                    hint={t("adminSettings.guestsHint")}
                    checked={form.guests}
                    onChange={(guests) => put({ guests })}
                />
            )}
            {stored.shared_lock_minutes !== undefined && (
                <>
                    <h2>{t("adminSettings.encryption")}</h2>
                    <Switch
                        label={t("adminSettings.passwordUnlocks")}
                        hint={t("adminSettings.passwordUnlocksHint")}
                        checked={form.passwordUnlocks}
                        onChange={(passwordUnlocks) => put({ passwordUnlocks })}
                    />
                    <Switch
                        label={t("adminSettings.plainPasswords")}
                        hint={t("adminSettings.plainPasswordsHint")}
                        checked={form.plainPasswords}
                        onChange={(plainPasswords) => put({ plainPasswords })}
                    />
                    <Switch
                        label={t("adminSettings.signedOnly")}
                        hint={t("adminSettings.signedOnlyHint")}
                        checked={form.signedOnly}
                        onChange={(signedOnly) => put({ signedOnly })}
                    />
                    <Field
                        label={t("adminSettings.lockMinutes")}
                        name="lock-minutes"
                        hint={t("adminSettings.lockMinutesHint")}
                        inputMode="numeric"
                        autoComplete="off"
                        maxLength={4}
                        value={form.lockMinutes}
                        error={checked && wrong.lockMinutes ? t("adminSettings.lockMinutesWrong") : null}
                        onChange={(event) => put({ lockMinutes: event.target.value })}
                    />
                </>
            )}
            <div className="row">
                <Button variant="primary" type="submit" disabled={!changed}>
                    {t("admin.save")}
                </Button>
                {changed && (
                    <Button
                        variant="plain"
                        onClick={() => {
                            setForm(toSettingsForm(stored));
                            setChecked(false);
                        }}
                    >
                        {t("adminSettings.discard")}
                    </Button>
                )}
            </div>
            {saving && (
                <ActionDialog
                    title={t("adminSettings.saveTitle")}
                    effect={t("adminSettings.saveText", { count: Object.keys(change).length })}
                    confirmLabel={t("admin.save")}
                    irreversible={shorter}
                    doneMessage={t("adminSettings.saved")}
                    run={async (reason) => {
                        onSaved(await admin.call("patch", "/settings", { body: { ...change, reason } }));
                        setChecked(false);
                        void organisation.load(0);
                    }}
                    onClose={() => setSaving(false)}
                >
                    {shorter && <p>{t("adminSettings.lifetimeSure", { time: formatLifetime(life, language) })}</p>}
                    {change.unlock_with_password === false && <p>{t("adminSettings.strictSure")}</p>}
                </ActionDialog>
            )}
        </form>
    );
}
