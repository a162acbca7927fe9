/** A rota with its shifts, swaps, overrides and handover note. */
import { useState } from "react";
import { shiftFormat, type Period, type Schedule } from "../../../client/alerts/rotas.ts";
import { Button } from "../../../design/Button.tsx";
import { Name } from "../../../design/Name.tsx";
import { DAY_MS } from "../../../model/time.ts";
import { useClient } from "../../ClientContext.ts";
import { ErrorLine, ErrorText } from "../../ErrorLine.tsx";
import { useLanguage, useTranslation } from "../../useTranslation.ts";
import { Page } from "../../parts/Page.tsx";
import { ConfirmButton, FormDialog } from "../../parts/controls.tsx";
import { useAlertAction, useInbox, useLatest, alertsApiOf } from "../../data/useAlerts.ts";
import { router } from "../../router.ts";
import { ON_DUTY_PREFIX } from "../compose/TemplateTile.tsx";
import { RosterImport } from "./RosterImport.tsx";
import { RosterNotes } from "./RosterNotes.tsx";
import { RotaEditor } from "./RotaEditor.tsx";
import { Week, namesOf } from "./Week.tsx";
import { NoteDialog, OverrideDialog, SwapDialog } from "./dialogs.tsx";
import { useServerData } from "../../data/useServerData.ts";

const REFRESH_MS = 15_000;
/** How far ahead shifts are offered for swaps. */
const SWAP_DAYS = 92;

export function RotaPage({ id }: { id: string }) {
    const t = useTranslation();
    const roles = useInbox()?.roles;
    const me = useClient().session.userId;
    const [from, setFrom] = useState("");
    const [open, setOpen] = useState<"roster" | "editor" | "swap" | "note" | "stepIn" | Period>();
    const { value, error } = useServerData(alertsApiOf, ["rota", id, from], (api) => api.rota(id, from), REFRESH_MS);
    const future = useServerData(alertsApiOf, ["shifts to swap", id, open === "swap"], async (api) =>
        open === "swap" ? api.rota(id, "", SWAP_DAYS) : null,
    );
    const schedule = useLatest(value);
    const close = () => setOpen(undefined);
    if (!schedule)
        return (
            <Page title={t("alerts.onCall")}>
                <ErrorLine error={error} />
            </Page>
        );
    const { rota, note, now, inactive } = schedule;
    if (open === "editor") return <RotaEditor id={id} initial={rota} onClose={close} />;
    if (open === "roster") return <RosterImport id={id} schedule={schedule} onClose={close} />;
    const canOverride = !!roles && (roles.planner || roles.officer);
    const actions = (
        <>
            {roles?.sender && roles.templates.length === 0 && (
                <Button
                    variant="primary"
                    onClick={() => router.go({ page: "alerts", section: "new", item: ON_DUTY_PREFIX + id })}
                >
                    {t("rosters.alert")}
                </Button>
            )}
            {schedule.on_duty.includes(me) && <Button onClick={() => setOpen("note")}>{t("onCall.note")}</Button>}
            {me in schedule.names && <Button onClick={() => setOpen("swap")}>{t("onCall.askSwap")}</Button>}
            {rota.chats && me in schedule.names && !schedule.on_duty.includes(me) && (
                <Button onClick={() => setOpen("stepIn")}>{t("problems.stepIn")}</Button>
            )}
            {canOverride && (
                <Button onClick={() => setOpen({ start: now, end: now + DAY_MS })}>{t("onCall.addOverride")}</Button>
            )}
            {roles?.planner && <Button onClick={() => setOpen("roster")}>{t("rosters.import")}</Button>}
            {roles?.planner && <Button onClick={() => setOpen("editor")}>{t("onCall.edit")}</Button>}
        </>
    );
    return (
        <Page
            title={<Name of={rota.name} />}
            subtitle={<p className="sm muted">{t("onCall.timesIn", { zone: rota.zone })}</p>}
            actions={actions}
        >
            <ErrorLine error={error ?? future.error} />
            {schedule.roster && <RosterNotes roster={schedule.roster} />}
            {inactive.length > 0 && (
                <p className="al-note urgent">{t("onCall.inactive", { names: namesOf(schedule, inactive) })}</p>
            )}
            {schedule.without_keys.length > 0 && (
                <p className="al-note urgent">
                    {t("problems.withoutKeys", { names: namesOf(schedule, schedule.without_keys) })}
                </p>
            )}
            {note && (
                <div className="al-note info">
                    <b>
                        {t("onCall.note")} · {namesOf(schedule, [note.by])}
                    </b>
                    <p className="al-lines">
                        <span className="lines">{note.text}</span>
                    </p>
                </div>
            )}
            <Swaps id={id} schedule={schedule} />
            <Week schedule={schedule} onMove={setFrom} onOverride={canOverride ? setOpen : undefined} />
            {schedule.overrides.length > 0 && <Overrides id={id} schedule={schedule} canRemove={canOverride} />}
            {typeof open === "object" && <OverrideDialog id={id} schedule={schedule} initial={open} onClose={close} />}
            {future.value && <SwapDialog id={id} schedule={future.value} onClose={close} />}
            {open === "stepIn" && (
                <FormDialog
                    title={t("problems.stepIn")}
                    label={t("problems.stepIn")}
                    submit={(api) => api.stepIn(id)}
                    onClose={close}
                >
                    <p>{t("problems.stepInHint", { names: namesOf(schedule, schedule.on_duty) })}</p>
                </FormDialog>
            )}
            {open === "note" && <NoteDialog id={id} schedule={schedule} onClose={close} />}
        </Page>
    );
}

function Takeover({
    schedule,
    period,
    person,
    replaces,
}: {
    schedule: Schedule;
    period: Period;
    person: string;
    replaces?: string | null;
}) {
    const t = useTranslation();
    const name = namesOf(schedule, [person]);
    return (
        <>
            <span className="sm muted">
                {shiftFormat(useLanguage(), schedule.rota.zone).formatRange(period.start, period.end)}
            </span>
            <b>{replaces ? t("onCall.insteadOf", { name, other: namesOf(schedule, [replaces]) }) : name}</b>
        </>
    );
}

function Swaps({ id, schedule }: { id: string; schedule: Schedule }) {
    const t = useTranslation();
    const me = useClient().session.userId;
    const action = useAlertAction();
    return (
        <>
            {action.error && <ErrorText text={action.error} />}
            {schedule.swaps
                .filter((swap) => [swap.from, swap.to].includes(me))
                .map((swap) => (
                    <div key={swap.id} className="card al-box">
                        <h2>{t(swap.to === me ? "onCall.askedYou" : "onCall.youAsked")}</h2>
                        <ul className="oc-list">
                            <li>
                                <Takeover
                                    schedule={schedule}
                                    period={swap.give}
                                    person={swap.to}
                                    replaces={swap.from}
                                />
                            </li>
                            {swap.take && (
                                <li>
                                    <Takeover
                                        schedule={schedule}
                                        period={swap.take}
                                        person={swap.from}
                                        replaces={swap.to}
                                    />
                                </li>
                            )}
                        </ul>
                        <div className="row wrap">
                            {swap.to === me && (
                                <Button
                                    variant="primary"
                                    disabled={action.busy}
                                    onClick={() => action.run((api) => api.acceptSwap(id, swap.id))}
                                >
                                    {t("onCall.accept")}
                                </Button>
                            )}
                            <Button
                                disabled={action.busy}
                                onClick={() => action.run((api) => api.cancelSwap(id, swap.id))}
                            >
                                {t(swap.to === me ? "onCall.decline" : "onCall.takeBack")}
                            </Button>
                        </div>
                    </div>
                ))}
        </>
    );
}

function Overrides({ id, schedule, canRemove }: { id: string; schedule: Schedule; canRemove: boolean }) {
    const t = useTranslation();
    return (
        <div className="card al-box">
            <h2>{t("onCall.overrides")}</h2>
            <ul className="oc-list">
                {schedule.overrides.map((change) => (
                    <li key={`${change.id} ${change.person}`}>
                        <Takeover schedule={schedule} {...change} />
                        {canRemove && (
                            <ConfirmButton
                                label={t("alerts.remove")}
                                submit={(api) => api.removeOverride(id, change.id)}
                            >
                                {schedule.overrides
                                    .filter((half) => half.id === change.id)
                                    .map((half) => (
                                        <Takeover key={half.person} schedule={schedule} {...half} />
                                    ))}
                            </ConfirmButton>
                        )}
                    </li>
                ))}
            </ul>
        </div>
    );
}
