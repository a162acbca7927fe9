/** Who is on duty now, and the user's calendar feed. */
import { useState } from "react";
import type { Schemas } from "../../../client/alerts/api.ts";
import { shiftFormat } from "../../../client/alerts/rotas.ts";
import { Button } from "../../../design/Button.tsx";
import { EmptyState } from "../../../design/Empty.tsx";
import { Name } from "../../../design/Name.tsx";
import { ErrorLine, ErrorText } from "../../ErrorLine.tsx";
import { Link } from "../../Link.tsx";
import { MxcAvatar } from "../../MxcAvatar.tsx";
import { showPerson } from "../../people/personStore.ts";
import { router } from "../../router.ts";
import { useLanguage, useTranslation } from "../../useTranslation.ts";
import { Page } from "../../parts/Page.tsx";
import { SecretField } from "../../parts/SecretField.tsx";
import { BLANK_ID } from "../compose/TemplateTile.tsx";
import { useAlertAction, useInbox } from "../../data/useAlerts.ts";
import { useCopiedSites } from "../../data/useCopiedSites.ts";
import { OtherSites } from "./OtherSites.tsx";
import { RosterImport } from "./RosterImport.tsx";
import { RosterNotes } from "./RosterNotes.tsx";
import { RotaEditor } from "./RotaEditor.tsx";
import { RotaPage } from "./RotaPage.tsx";
import { WriteButton } from "./WriteButton.tsx";
import { useRotas } from "../../data/alertQueries.ts";
import "./onCall.css";

const REFRESH_MS = 15_000;

export default function OnCallPage({ id }: { id?: string }) {
    if (id === BLANK_ID) return <RotaEditor />;
    return id ? <RotaPage id={id} /> : <Overview />;
}

function Overview() {
    const t = useTranslation();
    const isPlanner = useInbox()?.roles.planner;
    const { value, error } = useRotas(REFRESH_MS);
    const others = useCopiedSites().filter((site) => site.rotas.length > 0);
    const [isImporting, setImporting] = useState(false);
    if (isImporting)
        return (
            <RosterImport
                onClose={(item) =>
                    item ? router.go({ page: "alerts", section: "oncall", item }) : setImporting(false)
                }
            />
        );
    return (
        <Page
            title={t("alerts.onCall")}
            actions={
                isPlanner && (
                    <>
                        <Button onClick={() => setImporting(true)}>{t("rosters.import")}</Button>
                        <Link to={{ page: "alerts", section: "oncall", item: BLANK_ID }} className="btn">
                            {t("onCall.newRota")}
                        </Link>
                    </>
                )
            }
        >
            <ErrorLine error={error} />
            {value?.rotas.length === 0 && others.length === 0 && (
                <EmptyState title={t("onCall.noRotas")}>{t("onCall.noRotasWhy")}</EmptyState>
            )}
            <div className="al-tiles">
                {value?.rotas.map((duty) => (
                    <DutyCard key={duty.id} duty={duty} />
                ))}
            </div>
            <OtherSites sites={others} />
            {value && (value.has_calendar || value.rotas.some((duty) => duty.can_open)) && (
                <Calendar exists={value.has_calendar} />
            )}
        </Page>
    );
}

function DutyCard({ duty }: { duty: Schemas["Duty"] }) {
    const t = useTranslation();
    const format = shiftFormat(useLanguage());
    const name = <Name of={duty.name} />;
    return (
        <div className="card al-box oc-duty">
            <h2>
                {duty.can_open ? <Link to={{ page: "alerts", section: "oncall", item: duty.id }}>{name}</Link> : name}
            </h2>
            {duty.people.map((person) => (
                <button key={person.user_id} type="button" className="row" onClick={() => showPerson(person.user_id)}>
                    <MxcAvatar id={person.user_id} name={person.name} mxc={null} />
                    <Name of={person.name} />
                </button>
            ))}
            {duty.people.length === 0 && <p className="al-note critical">{t("onCall.nobody")}</p>}
            <div className="row wrap sm muted">
                {duty.until && t("onCall.until", { time: format.format(duty.until) })}
                {duty.gap && <span className="tag urgent">{t("onCall.fallback")}</span>}
                {duty.requests > 0 && <span className="tag info">{t("onCall.askedYou")}</span>}
            </div>
            {duty.has_chats && <WriteButton rota={duty.id} label={t("alerts.writeToDuty")} />}
            {duty.roster && <RosterNotes roster={duty.roster} />}
        </div>
    );
}

function Calendar({ exists }: { exists: boolean }) {
    const t = useTranslation();
    const action = useAlertAction();
    const [path, setPath] = useState("");
    return (
        <div className="card al-box al-narrow">
            <h2>{t("onCall.calendar")}</h2>
            <p className="hint">{t("onCall.calendarHint")}</p>
            {path && (
                <SecretField label={t("onCall.address")} value={location.origin + path} hint={t("onCall.shownOnce")} />
            )}
            {action.error && <ErrorText text={action.error} />}
            <div>
                <Button
                    disabled={action.busy}
                    onClick={() =>
                        action.run((api) =>
                            exists
                                ? api.revokeCalendar().then(() => setPath(""))
                                : api.createCalendar().then((feed) => setPath(feed.path)),
                        )
                    }
                >
                    {t(exists ? "onCall.revokeCalendar" : "onCall.createCalendar")}
                </Button>
            </div>
        </div>
    );
}
