/** Continuous backups, the rehearsals that prove them, and unmuting a restored server. */
import { useState } from "react";
import {
    fetchBackupStatus,
    unmuteServer,
    type BackupPlan,
    type BackupStatus,
    type Rehearsal,
} from "../../../client/admin/backups.ts";
import { Button } from "../../../design/Button.tsx";
import { formatCount, formatDateTime } from "../../../model/admin/format.ts";
import { localeOf } from "../../../model/time.ts";
import { useClient } from "../../ClientContext.ts";
import { errorMessage } from "../../errorMessage.ts";
import { ErrorLine } from "../../ErrorLine.tsx";
import { useLanguage, useTranslation } from "../../useTranslation.ts";
import { ActionDialog } from "../parts/ActionDialog.tsx";
import { Skeleton } from "../parts/List.tsx";
import { Page } from "../parts/PageLayout.tsx";
import { StatusSummary } from "../parts/StatusSummary.tsx";
import { Table } from "../parts/Table.tsx";
import { RehearsalCalendar } from "./RehearsalCalendar.tsx";
import { StartBackups } from "./StartBackups.tsx";
import { useServerData } from "../../data/useServerData.ts";
import { adminApiOf } from "../../../client/admin/admin.ts";
import "./continuityPage.css";

const REFRESH_MS = 3000;
const ROWS_MAX = 35;
const ALARMS = {
    stalled: ["adminContinuity.stalled", "adminContinuity.stalledText"],
    rehearsal_failed: ["adminContinuity.rehearsalFailed", "adminContinuity.rehearsalFailedText"],
    rehearsal_overdue: ["adminContinuity.overdue", "adminContinuity.overdueText"],
    lock_broken: ["adminContinuity.lockBroken", "adminContinuity.lockBrokenText"],
    objects_missing: ["adminContinuity.objectsMissing", "adminContinuity.objectsMissingText"],
} as const;

function formatDuration(ms: number, language: string): string {
    const [unit, value] = ms < 120_000 ? ["second", ms / 1000] : ["minute", ms / 60_000];
    const options = { style: "unit", unit, maximumFractionDigits: value < 10 ? 1 : 0 } as const;
    return new Intl.NumberFormat(localeOf(language), options).format(value);
}

export function ContinuityPage() {
    const t = useTranslation();
    const client = useClient();
    const language = useLanguage();
    const { value, failure, load } = useServerData(
        adminApiOf,
        ["backups"],
        () => fetchBackupStatus(client),
        REFRESH_MS,
    );
    const [isUnmuting, setUnmuting] = useState(false);
    return (
        <Page title={t("adminContinuity.title")} state={t("adminContinuity.about")}>
            {failure && <ErrorLine error={errorMessage(failure)} />}
            {!value && !failure && <Skeleton />}
            {value?.muted_restore_ms && (
                <StatusSummary
                    tone="urgent"
                    title={t("adminContinuity.mute", { time: formatDateTime(value.muted_restore_ms, language, true) })}
                    text={t("adminContinuity.muteText")}
                    step={<Button onClick={() => setUnmuting(true)}>{t("adminContinuity.unmute")}</Button>}
                />
            )}
            {value && !value.muted_restore_ms && <Summary status={value} onStart={() => void load()} />}
            {value && !value.plan && <Instructions />}
            {value?.plan && (
                <div className="backup-cards">
                    <RehearsalCalendar rehearsals={value.rehearsals} sinceMs={value.plan.since_ms} />
                    {!value.muted_restore_ms && !value.paused && <Details status={value} plan={value.plan} />}
                </div>
            )}
            {value && value.rehearsals.length > 0 && <Rehearsals rehearsals={value.rehearsals.slice(0, ROWS_MAX)} />}
            {isUnmuting && (
                <ActionDialog
                    title={t("adminContinuity.unmuteTitle")}
                    effect={t("adminContinuity.unmuteEffect")}
                    confirmLabel={t("adminContinuity.unmute")}
                    doneMessage={t("adminContinuity.unmuted")}
                    asksReason={false}
                    run={() => unmuteServer(client)}
                    onDone={() => void load()}
                    onClose={() => setUnmuting(false)}
                />
            )}
        </Page>
    );
}

function Summary({ status, onStart }: { status: BackupStatus; onStart: () => void }) {
    const t = useTranslation();
    const language = useLanguage();
    if (!status.plan)
        return (
            <StatusSummary
                tone="calm"
                title={t("adminContinuity.off")}
                text={t("adminContinuity.offText")}
                step={<StartBackups onDone={onStart} />}
            />
        );
    if (status.paused)
        return (
            <StatusSummary tone="urgent" title={t("adminContinuity.paused")} text={t("adminContinuity.pausedText")} />
        );
    if (status.alarms.length > 0)
        return status.alarms.map((alarm) => (
            <StatusSummary key={alarm} tone="urgent" title={t(ALARMS[alarm][0])} text={t(ALARMS[alarm][1])} />
        ));
    if (status.errors.length > 0)
        return (
            <StatusSummary tone="urgent" title={t("adminContinuity.failing")} text={t("adminContinuity.stalledText")} />
        );
    const [last] = status.rehearsals;
    if (!status.complete || !last) {
        const title = t(status.complete ? "adminContinuity.untested" : "adminContinuity.incomplete");
        return <StatusSummary tone="calm" title={title} text={t("adminContinuity.untestedText")} />;
    }
    const time = formatDateTime(last.finished_at_ms, language);
    const text = t("adminContinuity.provenText", { duration: formatDuration(last.duration_ms, language) });
    return <StatusSummary tone="ok" title={t("adminContinuity.proven", { time })} text={text} />;
}

function Instructions() {
    const t = useTranslation();
    const steps = [
        ["adminContinuity.stepPlan", "alphorn backup plan --to /mnt/alphorn-backup --keys ~/backup-keys"],
        ["adminContinuity.stepRehearse", "systemctl enable --now alphorn-rehearsal.timer"],
    ] as const;
    return (
        <section className="card backup-card">
            <h2>{t("adminReadiness.otherWay")}</h2>
            <ol>
                {steps.map(([text, command]) => (
                    <li key={text}>
                        {t(text)}
                        <pre className="mono sm">{command}</pre>
                    </li>
                ))}
            </ol>
        </section>
    );
}

function Details({ status, plan }: { status: BackupStatus; plan: BackupPlan }) {
    const t = useTranslation();
    const language = useLanguage();
    const time = (at: number | null | undefined): string => (at ? formatDateTime(at, language, true) : "—");
    const tested = status.lock_verified ? "adminContinuity.lockHolds" : "adminContinuity.lockUnproven";
    const facts = [
        ["adminContinuity.target", plan.target],
        ["adminContinuity.lock", t(plan.object_lock ? tested : "adminContinuity.noLock")],
        ["adminContinuity.earliest", time(status.earliest_at_ms)],
        ["adminContinuity.lastSegment", time(status.last_segment_at_ms)],
        ["adminContinuity.lag", formatDuration(status.lag_ms, language)],
        ["adminContinuity.lastSnapshot", time(status.last_snapshot_at_ms)],
        ["adminContinuity.deletedAfter", t("adminContinuity.days", { days: plan.keep_days })],
        ["adminContinuity.error", status.errors.join("; ")],
    ] as const;
    return (
        <section className="card backup-card">
            <h2>{t("adminContinuity.backup")}</h2>
            <dl className="sm">
                {facts
                    .filter(([, value]) => value)
                    .map(([name, value]) => (
                        <div key={name}>
                            <dt className="muted">{t(name)}</dt>
                            <dd>{value}</dd>
                        </div>
                    ))}
            </dl>
        </section>
    );
}

function Rehearsals({ rehearsals }: { rehearsals: Rehearsal[] }) {
    const t = useTranslation();
    const language = useLanguage();
    const result = ({ problem }: Rehearsal) => (
        <>
            <span className={problem ? "tag urgent" : "tag ok"}>
                {t(problem ? "adminContinuity.failed" : "adminContinuity.passed")}
            </span>
            {problem && <div className="sm muted backup-problem">{problem}</div>}
        </>
    );
    return (
        <Table
            label={t("adminContinuity.rehearsals")}
            rows={rehearsals}
            keyOf={(row) => String(row.finished_at_ms)}
            columns={[
                { head: t("adminContinuity.rehearsal"), cell: (row) => formatDateTime(row.finished_at_ms, language) },
                {
                    head: t("adminContinuity.restoredTo"),
                    named: true,
                    cell: (row) => (row.restored_to_ms ? formatDateTime(row.restored_to_ms, language, true) : null),
                },
                {
                    head: t("adminContinuity.files"),
                    named: true,
                    figure: true,
                    cell: (row) => formatCount(row.files, language),
                },
                {
                    head: t("adminContinuity.duration"),
                    named: true,
                    figure: true,
                    cell: (row) => formatDuration(row.duration_ms, language),
                },
                { head: t("adminContinuity.result"), cell: result },
            ]}
        />
    );
}
