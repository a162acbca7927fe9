/** The lines about the backup and the machines. */
import type { Settings } from "../../../client/admin/admin.ts";
import type { BackupStatus } from "../../../client/admin/backups.ts";
import type { Finding } from "../../../client/admin/operation.ts";
import type { Language, Translate } from "../../../i18n/i18n.ts";
import { formatDateTime } from "../../../model/admin/format.ts";
import type { ServerNode } from "../../../model/admin/serverHealth.ts";
import { StartBackups } from "../continuity/StartBackups.tsx";
import { clusterSummary } from "../operation/clusterSummary.ts";
import { stepLink, type LineProps } from "./Line.tsx";

export interface ServerState {
    backups: BackupStatus;
    nodes: ServerNode[];
    findings: Finding[];
    settings: Settings;
}

const STATES = { ok: "ready", calm: "note", urgent: "gap", critical: "gap" } as const;

function backupLine(status: BackupStatus, t: Translate, language: Language, reload: () => void): LineProps {
    const time = (at: number): string => formatDateTime(at, language);
    const step = stepLink({ page: "admin", section: "continuity" }, "adminReadiness.viewBackups");
    const gap = (title: string, text: string): LineProps => ({
        id: "backup",
        check: "backup",
        state: "gap",
        title,
        text,
        step,
    });
    const failure = (title: string, text: string): LineProps => ({ ...gap(title, text), isFailing: true });

    if (status.muted_restore_ms)
        return failure(
            t("adminContinuity.mute", { time: time(status.muted_restore_ms) }),
            t("adminContinuity.muteText"),
        );
    if (!status.plan)
        return {
            ...gap(t("adminReadiness.noBackup"), t("adminReadiness.noBackupText")),
            step: (isPrimary) => <StartBackups isPrimary={isPrimary} onDone={reload} />,
        };
    const problem = status.errors[0] ?? status.rehearsals[0]?.problem;
    if (problem || status.alarms.length > 0) return failure(t("adminReadiness.backupProblem"), problem ?? "");
    if (!status.complete || !status.last_success_at_ms || status.last_success_outdated)
        return gap(
            t(status.complete ? "adminContinuity.untested" : "adminContinuity.incomplete"),
            t("adminContinuity.untestedText"),
        );
    const minutes = Math.max(1, Math.ceil((status.rehearsals[0]?.restore_ms ?? 0) / 60_000));
    const proven = `${t("adminContinuity.proven", { time: time(status.last_success_at_ms) })}. ${t("adminReadiness.restoreTime", { minutes })}`;
    return {
        id: "backup",
        check: "backup",
        state: status.plan.same_disk ? "note" : "ready",
        title: t("adminReadiness.backup", { time: time(status.last_segment_at_ms ?? status.last_snapshot_at_ms ?? 0) }),
        text: status.plan.same_disk ? `${proven} ${t("adminReadiness.sameDisk")}` : proven,
    };
}

export function serverLines(found: ServerState, t: Translate, language: Language, reload: () => void): LineProps[] {
    const { tone, title, text, isInDoubt } = clusterSummary(found.nodes, found.findings, t);
    // A doubt has its own line, on which it can be accepted.
    const state = isInDoubt ? "note" : STATES[tone];
    const step = stepLink({ page: "admin", section: "nodes" }, "adminNodes.stepNodes");
    const lines: LineProps[] = [
        backupLine(found.backups, t, language, reload),
        { id: "machines", check: "machines", state, isFailing: state === "gap", title, text, step },
    ];
    if (found.settings.emergency_phone === null)
        lines.push({
            id: "phone",
            state: "note",
            title: t("adminReadiness.noPhone"),
            text: t("adminReadiness.noPhoneText"),
            step: stepLink({ page: "admin", section: "settings" }, "adminNodes.stepPhone"),
        });
    return lines;
}
