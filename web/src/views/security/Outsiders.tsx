/** Who is still outside, in groups for which entry is open or about to be. A duty officer can show them a QR code. */
import { useState } from "react";
import type { Schemas } from "../../client/alerts/api.ts";
import { Button } from "../../design/Button.tsx";
import { Dialog } from "../../design/Dialog.tsx";
import { Field } from "../../design/Field.tsx";
import { Name } from "../../design/Name.tsx";
import type { TranslationKey } from "../../i18n/i18n.ts";
import { localpart } from "../../model/names.ts";
import { alertsApiOf, useAlertAction, useLatest } from "../data/useAlerts.ts";
import { useServerData } from "../data/useServerData.ts";
import { ErrorLine, ErrorText } from "../ErrorLine.tsx";
import { useTranslation } from "../useTranslation.ts";
import { QrCode } from "./QrCode.tsx";
import "./outsiders.css";

type Outsider = Schemas["Outsider"];

const REFRESH_MS = 5_000;
const MINUTE_SECONDS = 60;

const LABELS = {
    restricted: "security.entryRestricted",
    protected: "security.entryProtected",
    returning: "security.entryReturning",
    no_number: "security.entryNoNumber",
    shared_number: "security.entrySharedNumber",
    new_number: "security.entryNewNumber",
    due: "security.entryWaiting",
    sent: "security.entrySent",
    refused: "security.entryRefused",
    shown: "security.entryShown",
    used: "security.entryUsed",
} as const;

function labelOf({ obstacle, state, is_blocked, is_used_up, can_scan }: Outsider): TranslationKey {
    if (is_blocked) return "security.entryBlocked";
    if (is_used_up && can_scan) return "security.entryUsedUp";
    return LABELS[state === "shown" ? state : (obstacle ?? state ?? "due")];
}

/** Without `groups`, it shows those for which entry is open. */
export function Outsiders({ groups }: { groups?: readonly string[] }) {
    const t = useTranslation();
    const [search, setSearch] = useState("");
    const query = new URLSearchParams({ search, ...(groups && { groups: groups.join() }) });
    const data = useServerData(alertsApiOf, ["outsiders", String(query)], (api) => api.entry(query), REFRESH_MS);
    const found = useLatest(data.value);
    if (!found) return <ErrorLine error={data.error} />;
    if (!found.opening && !groups) return <p>{t("security.entryClosed")}</p>;

    const { inside, sent, waiting, others, outside } = found;
    const minutes = Math.round(found.waiting_seconds / MINUTE_SECONDS);
    return (
        <div className="stack">
            <p>
                {t("security.entryCounts", { inside, sent, waiting, others })}{" "}
                {minutes > 0 && t("security.entryMinutes", { count: minutes })}
            </p>
            <ErrorLine error={data.error} />
            {groups && sent + waiting === 0 && others > 0 && (
                <p className="notice urgent">{t("security.entryNobody")}</p>
            )}
            {found.has_failures && (
                <p className="notice urgent" role="alert">
                    {t("security.entryFailures")}
                </p>
            )}
            {sent + waiting + others > 0 && (
                <Field
                    label={t("security.entrySearch")}
                    type="search"
                    value={search}
                    onChange={(event) => setSearch(event.target.value)}
                />
            )}
            <ul className="outsiders" aria-label={t("security.entryOutside")}>
                {outside.map((person) => (
                    <li key={person.user_id} className="row">
                        <span className="grow">
                            <Name of={person.name} className="b" />
                            <br />
                            <span className="sm muted">{t(labelOf(person))}</span>
                        </span>
                        {!groups && person.can_scan && <ShowCode person={person} />}
                    </li>
                ))}
            </ul>
        </div>
    );
}

function ShowCode({ person: { user_id, name } }: { person: Outsider }) {
    const t = useTranslation();
    const action = useAlertAction();
    const [link, setLink] = useState<string | null>(null);
    const create = (): void => action.run(async (api) => setLink((await api.createEntryLink(user_id)).link));

    return (
        <>
            {action.error && <ErrorText text={action.error} />}
            <Button size="small" disabled={action.busy} onClick={create}>
                {t("security.entryQr")}
            </Button>
            {link && (
                <Dialog title={t("security.entryQr")} closeLabel={t("shell.close")} onClose={() => setLink(null)}>
                    <p>{t("security.entryScan", { name, user: localpart(user_id) })}</p>
                    <div className="outsider-code">
                        <QrCode of={link} label={t("security.entryQr")} />
                    </div>
                </Dialog>
            )}
        </>
    );
}

export default function OutsidersDialog({ onClose }: { onClose: () => void }) {
    const t = useTranslation();
    return (
        <Dialog title={t("security.entryTitle")} closeLabel={t("shell.close")} onClose={onClose}>
            <Outsiders />
        </Dialog>
    );
}
