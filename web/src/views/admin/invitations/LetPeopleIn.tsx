/** Opens entry for the newcomers of some groups, during an outage of the mail or the usual sign-in. */
import { useId, useState, type FormEvent } from "react";
import { adminApiOf } from "../../../client/admin/admin.ts";
import { Button } from "../../../design/Button.tsx";
import { Dialog } from "../../../design/Dialog.tsx";
import { Field } from "../../../design/Field.tsx";
import { Name } from "../../../design/Name.tsx";
import { formatDateTime } from "../../../model/admin/format.ts";
import { alertsApiOf, useAlertAction } from "../../data/useAlerts.ts";
import { useServerData } from "../../data/useServerData.ts";
import { ErrorLine, ErrorText } from "../../ErrorLine.tsx";
import { Outsiders } from "../../security/Outsiders.tsx";
import { useLanguage, useTranslation } from "../../useTranslation.ts";

const REFRESH_MS = 60_000;
const HOURS = 8;
const HOURS_MAX = 24;
const WIFI_CHARS_MAX = 32;

type Group = { group_id: string; name: string };

async function allGroups(admin: ReturnType<typeof adminApiOf>, from?: string): Promise<Group[]> {
    const { entries: groups, next } = await admin.call("get", "/groups", { query: { from } as never });
    return next ? [...groups, ...(await allGroups(admin, next))] : groups;
}

export function LetPeopleIn() {
    const t = useTranslation();
    const language = useLanguage();
    const action = useAlertAction();
    const [isAsking, setAsking] = useState(false);
    const { value, error } = useServerData(
        alertsApiOf,
        ["entry"],
        (api) => api.entry(new URLSearchParams()),
        REFRESH_MS,
    );
    const opening = value?.opening;

    return (
        <section className="adm-part">
            <h2>{t("security.entryTitle")}</h2>
            <div className="settings-form stack">
                <p>
                    {opening
                        ? t("security.entryUntil", { time: formatDateTime(opening.until, language) })
                        : t("security.entryAbout")}
                </p>
                <ErrorLine error={error} />
                {action.error && <ErrorText text={action.error} />}
                <div className="row">
                    <Button onClick={() => setAsking(true)}>
                        {t(opening ? "security.entryAdd" : "security.entryTitle")}
                    </Button>
                    {opening && (
                        <Button disabled={action.busy} onClick={() => action.run((api) => api.closeEntry())}>
                            {t("security.entryEnd")}
                        </Button>
                    )}
                </div>
                {opening && <Outsiders />}
            </div>
            {isAsking && <OpeningDialog open={opening?.groups} onClose={() => setAsking(false)} />}
        </section>
    );
}

/** With `open`, the groups for which entry is open, it adds to them. */
function OpeningDialog({ open, onClose }: { open: readonly string[] | undefined; onClose: () => void }) {
    const t = useTranslation();
    const form = useId();
    const action = useAlertAction();
    const { value: known, error } = useServerData(adminApiOf, ["all groups"], allGroups);
    const [groups, setGroups] = useState<string[]>([]);
    const toggle = (id: string): void =>
        setGroups(groups.includes(id) ? groups.filter((other) => other !== id) : [...groups, id]);

    const submit = (event: FormEvent<HTMLFormElement>): void => {
        event.preventDefault();
        const fields = new FormData(event.currentTarget);
        const opening = { groups, hours: Number(fields.get("hours")), wifi: String(fields.get("wifi")) };
        action.run((api) => (open ? api.addEntryGroups(groups) : api.openEntry(opening)).then(onClose));
    };

    const buttons = (
        <>
            <Button onClick={onClose}>{t("shell.cancel")}</Button>
            <Button variant="primary" type="submit" form={form} disabled={action.busy || groups.length === 0}>
                {t("security.entrySend")}
            </Button>
        </>
    );
    return (
        <Dialog title={t("security.entryTitle")} closeLabel={t("shell.close")} onClose={onClose} footer={buttons}>
            <form id={form} className="stack act-form" onSubmit={submit}>
                <p className="notice urgent">{t("security.entryEffect")}</p>
                <fieldset className="field outsider-groups">
                    <legend className="lab">{t("security.entryGroups")}</legend>
                    <ErrorLine error={error} />
                    {known?.length === 0 && <p>{t("security.entryNoGroups")}</p>}
                    {known?.map(({ group_id, name }) => (
                        <label key={group_id} className="row check">
                            <input
                                type="checkbox"
                                checked={groups.includes(group_id) || Boolean(open?.includes(group_id))}
                                disabled={open?.includes(group_id)}
                                onChange={() => toggle(group_id)}
                            />
                            <Name of={name} />
                        </label>
                    ))}
                </fieldset>
                {!open && (
                    <>
                        <Field
                            label={t("security.entryHours")}
                            name="hours"
                            type="number"
                            min={1}
                            max={HOURS_MAX}
                            defaultValue={HOURS}
                            required
                        />
                        <Field
                            label={t("security.entryWifi")}
                            hint={t("security.entryWifiHint")}
                            name="wifi"
                            maxLength={WIFI_CHARS_MAX}
                        />
                    </>
                )}
                {action.error && <ErrorText text={action.error} />}
            </form>
            {groups.length > 0 && <Outsiders groups={groups} />}
        </Dialog>
    );
}
