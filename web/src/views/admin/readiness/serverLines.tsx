/** The lines about the backup and the machines. */
import type { Settings, Storage } from "../../../client/admin/admin.ts";
import type { BackupStatus } from "../../../client/admin/backups.ts";
import type { Language, Translate } from "../../../i18n/i18n.ts";
import { formatBytes, formatDateTime } from "../../../model/admin/format.ts";
import { isDiskNearlyFull, type ServerNode } from "../../../model/admin/serverHealth.ts";
import { StartBackups } from "../continuity/StartBackups.tsx";
import { clusterSummary } from "../operation/clusterSummary.ts";
import { StepLink, type LineProps } from "./Line.tsx";

export interface ServerState {
    backups: BackupStatus;
    nodes: ServerNode[];
    storage: Storage;
    settings: Settings;
}

const STATES = { ok: "ready", calm: "note", urgent: "gap", critical: "gap" } as const;

function backupLine(status: BackupStatus, t: Translate, language: Language, reload: () => void): LineProps {
    const time = (at: number): string => formatDateTime(at, language);
    const step = <StepLink to={{ page: "admin", section: "continuity" }} label="adminReadiness.viewBackups" />;
    const gap = (title: string, text: string): LineProps => ({ id: "backup", state: "gap", title, text, step });
    if (status.muted_restore_ms)
        return gap(t("adminContinuity.mute", { time: time(status.muted_restore_ms) }), t("adminContinuity.muteText"));
    if (!status.plan)
        return {
            ...gap(t("adminReadiness.noBackup"), t("adminReadiness.noBackupText")),
            step: <StartBackups onDone={reload} />,
        };
    const problem = status.errors[0] ?? status.rehearsals[0]?.problem;
    if (problem || status.alarms.length > 0) return gap(t("adminReadiness.backupProblem"), problem ?? "");
    if (!status.complete || !status.last_success_at_ms)
        return gap(
            t(status.complete ? "adminContinuity.untested" : "adminContinuity.incomplete"),
            t("adminContinuity.untestedText"),
        );
    const proven = t("adminContinuity.proven", { time: time(status.last_success_at_ms) });
    return {
        id: "backup",
        state: status.plan.same_disk ? "note" : "ready",
        title: t("adminReadiness.backup", { time: time(status.last_segment_at_ms ?? status.last_snapshot_at_ms ?? 0) }),
        text: status.plan.same_disk ? `${proven}. ${t("adminReadiness.sameDisk")}` : proven,
    };
}

export function serverLines(found: ServerState, t: Translate, language: Language, reload: () => void): LineProps[] {
    const { tone, title, text } = clusterSummary(found.nodes, t);
    const state = STATES[tone];
    const step = (
        <StepLink to={{ page: "admin", section: "nodes" }} label="adminNodes.stepNodes" plain={state !== "gap"} />
    );
    const lines = [backupLine(found.backups, t, language, reload), { id: "machines", state, title, text, step }];
    if (isDiskNearlyFull(found.storage))
        lines.push({
            id: "disk",
            state: "gap",
            title: t("adminNodes.diskTight", { free: formatBytes(found.storage.free_bytes ?? 0, language) }),
            text: t("adminNodes.diskTightText"),
            step: <StepLink to={{ page: "admin", section: "storage" }} label="adminNodes.stepStorage" />,
        });
    if (found.settings.emergency_phone === null)
        lines.push({
            id: "phone",
            state: "note",
            title: t("adminReadiness.noPhone"),
            text: t("adminReadiness.noPhoneText"),
            step: <StepLink to={{ page: "admin", section: "settings" }} label="adminNodes.stepPhone" plain />,
        });
    return lines;
}
