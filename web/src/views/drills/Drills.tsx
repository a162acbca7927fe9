/** Self-drills of the cluster: the current one with its Stop button, the plan, approvals and results. */
import { useState } from "react";
import { displayNameOf } from "../../client/admin/displayName.ts";
import {
    approveDrill,
    fetchDrillStatus,
    fetchReadiness,
    stopDrill,
    withdrawApproval,
    type CurrentDrill,
    type DrillStatus,
    type KindStatus,
    type Unmet,
} from "../../client/drills/drills.ts";
import { Button } from "../../design/Button.tsx";
import { formatDate, formatDateTime, formatSeconds } from "../../model/admin/format.ts";
import { localeOf } from "../../model/time.ts";
import { ActionDialog } from "../admin/parts/ActionDialog.tsx";
import { Page } from "../admin/parts/PageLayout.tsx";
import { useClient } from "../ClientContext.ts";
import { errorMessage } from "../errorMessage.ts";
import { ErrorLine } from "../ErrorLine.tsx";
import { useAsyncAction } from "../useAsyncAction.ts";
import { useLanguage, useTranslation } from "../useTranslation.ts";
import { CONDITIONS, formatPause, KINDS, STAGES } from "./labels.ts";
import { Results } from "./Results.tsx";
import { useServerData } from "../data/useServerData.ts";
import { adminApiOf } from "../../client/admin/admin.ts";
import "./drills.css";

const REFRESH_MS = 2_000;
const READINESS_REFRESH_MS = 10_000;
const APPROVALS_NEEDED = 2;

export default function DrillsPage() {
    const t = useTranslation();
    return (
        <Page title={t("alerts.failoverDrills")} state={t("drills.about")}>
            <Drills />
        </Page>
    );
}

function Drills() {
    const client = useClient();
    const { value, failure, load } = useServerData(adminApiOf, ["drills"], () => fetchDrillStatus(client), REFRESH_MS);
    const readiness = useServerData(
        adminApiOf,
        ["drill readiness"],
        () => fetchReadiness(client),
        READINESS_REFRESH_MS,
    ).value;
    if (!value) return failure && <ErrorLine error={errorMessage(failure)} />;
    // Each kind shows its own approvals, and only one kind needs a standby site.
    const unmet = new Map(readiness?.kinds.flatMap((kind) => kind.unmet).map((one) => [one.condition, one]));
    unmet.delete("approval");
    const lacksStandby = unmet.delete("standby");
    return (
        <div className="drills">
            {failure && <ErrorLine error={errorMessage(failure)} />}
            {value.current && <Current drill={value.current} onChange={load} />}
            <section className="card drill-card">
                <Plan status={value} />
                {!value.current && <Obstacles unmet={[...unmet.values()]} />}
                <ul className="drill-rows">
                    {value.kinds.map((kind) => (
                        <Kind key={kind.kind} kind={kind} status={value} lacksStandby={lacksStandby} onChange={load} />
                    ))}
                </ul>
            </section>
            {value.results.length > 0 && <Results results={value.results} />}
        </div>
    );
}

/** Stopping needs no confirmation: it is always safe, and may be urgent. */
function Current({ drill, onChange }: { drill: CurrentDrill; onChange: () => Promise<void> }) {
    const t = useTranslation();
    const client = useClient();
    const language = useLanguage();
    const action = useAsyncAction();
    const changesSite = drill.kind === "change_site";
    const stage = changesSite && drill.stage === "running" ? "drills.stagePromoting" : STAGES[drill.stage];
    const canStop = drill.stage !== "judging" && drill.stage !== "finished";
    return (
        <div className="card drill-row drill-current" role="status">
            <div className="grow">
                <b>{t("drills.current", { kind: t(KINDS[drill.kind].name) })}</b>
                <div className="sm">{t(stage, { time: formatDateTime(drill.due_ms, language) })}</div>
                <ErrorLine error={action.error} />
                {action.error && !changesSite && <div className="sm">{t("drills.endsByItself")}</div>}
            </div>
            {canStop && (
                <Button
                    variant="critical"
                    busy={action.busy}
                    onClick={() => void action.run(() => stopDrill(client).then(onChange))}
                >
                    {t("drills.stop")}
                </Button>
            )}
        </div>
    );
}

function Plan({ status: { plan, next } }: { status: DrillStatus }) {
    const t = useTranslation();
    const language = useLanguage();
    // 1 January 2024 was a Monday.
    const weekday = (number: number): string =>
        new Intl.DateTimeFormat(localeOf(language), { weekday: "long" }).format(new Date(2024, 0, number));
    return (
        <>
            <p>
                {plan.slot
                    ? t("drills.weekly", { day: weekday(plan.slot.weekday), time: plan.slot.time, zone: plan.zone })
                    : t("drills.onCommand")}{" "}
                {next && t("drills.next", { kind: t(KINDS[next.kind].name), time: formatDate(next.at_ms, language) })}
            </p>
            {!plan.slot && <pre className="mono sm">alphorn drill plan --day sunday --at 03:10</pre>}
        </>
    );
}

function Obstacles({ unmet }: { unmet: Unmet[] }) {
    const t = useTranslation();
    if (unmet.length === 0) return null;
    return (
        <div className="sm">
            <b>{t("drills.obstacles")}</b>
            <ul className="drill-obstacles">
                {unmet.map(({ condition, detail }) => (
                    <li key={condition} title={detail}>
                        {t(CONDITIONS[condition])}
                    </li>
                ))}
            </ul>
        </div>
    );
}

function Sites({ sites, lacksStandby }: { sites: DrillStatus["sites"]; lacksStandby: boolean }) {
    const t = useTranslation();
    const language = useLanguage();
    const at = sites.round_trip_at_ms;
    const sentences = [
        typeof at === "number" && t("drills.roundTrip", { date: formatDate(at, language) }),
        sites.awaits_return && t("drills.awaitsReturn"),
        lacksStandby && t("drills.unmetStandby"),
    ];
    return (
        <div className="sm">
            {sites.is_overdue && <span className="tag urgent">{t("drills.overdue")}</span>}{" "}
            {sentences.filter(Boolean).join(" ")}
        </div>
    );
}

interface KindProps {
    kind: KindStatus;
    status: DrillStatus;
    lacksStandby: boolean;
    onChange: () => Promise<void>;
}

function Kind({ kind, status, lacksStandby, onChange }: KindProps) {
    const t = useTranslation();
    const client = useClient();
    const language = useLanguage();
    const withdrawal = useAsyncAction();
    // What the user approves must not change while the dialog is open.
    const [offer, setOffer] = useState<{ terms: number; text: string } | null>(null);
    const { name, effect } = KINDS[kind.kind];
    const limit = formatPause(2 * kind.usual_pause_ms, language);
    const count = kind.approved_by.length;
    const hasApproved = kind.approved_by.includes(client.session.userId);
    const askForApproval = (): void => {
        const { terms, notice_seconds, call_participants_max } = status.plan;
        const notice = formatSeconds(notice_seconds, language);
        setOffer({
            terms,
            text: `${t(effect)} ${t("drills.terms", { limit, notice, people: call_participants_max })}`,
        });
    };
    return (
        <li className="drill-row" data-kind={kind.kind}>
            <div className="grow">
                <b>{t(name)}</b>{" "}
                <span className="tag">
                    {count >= APPROVALS_NEEDED ? t("drills.approved") : t("drills.approvals", { number: count })}
                </span>
                <div className="sm muted">
                    {t("drills.limit", { limit })}{" "}
                    {count > 0 &&
                        t("drills.approvedBy", {
                            names: kind.approved_by.map((user) => displayNameOf(client, user)).join(", "),
                        })}
                </div>
                {kind.kind === "change_site" && <Sites sites={status.sites} lacksStandby={lacksStandby} />}
                <ErrorLine error={withdrawal.error} />
            </div>
            {status.can_approve && (
                <Button
                    size="small"
                    busy={withdrawal.busy}
                    onClick={() =>
                        hasApproved
                            ? void withdrawal.run(() => withdrawApproval(client, kind.kind).then(onChange))
                            : askForApproval()
                    }
                >
                    {t(hasApproved ? "drills.withdraw" : "drills.approve")}
                </Button>
            )}
            {offer && (
                <ActionDialog
                    title={t(name)}
                    effect={offer.text}
                    confirmLabel={t("drills.approve")}
                    doneMessage={t("drills.approvalSaved")}
                    asksReason={false}
                    run={() => approveDrill(client, kind.kind, offer.terms)}
                    onDone={() => void onChange()}
                    onClose={() => setOffer(null)}
                />
            )}
        </li>
    );
}
