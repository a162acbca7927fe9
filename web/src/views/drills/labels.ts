/** The words for kinds, stages, outcomes and preconditions of drills. */
import { localeOf } from "../../model/time.ts";

export const KINDS = {
    drain_node: { name: "drills.drainNode", effect: "drills.drainNodeEffect", past: "drills.drainNodePast" },
    kill_node: { name: "drills.killNode", effect: "drills.killNodeEffect", past: "drills.killNodePast" },
    kill_leader: { name: "drills.killLeader", effect: "drills.killLeaderEffect", past: "drills.killLeaderPast" },
    change_site: { name: "drills.changeSite", effect: "drills.changeSiteEffect", past: "drills.changeSitePast" },
} as const;

export const STAGES = {
    requested: "drills.stageAnnounced",
    announced: "drills.stageAnnounced",
    awaiting_judge: "drills.stageStarting",
    ready: "drills.stageStarting",
    running: "drills.stageRunning",
    judging: "drills.stageJudging",
    finished: "drills.stageJudging",
} as const;

/** Only a drill that the watcher has measured to its end is green. */
export const OUTCOMES = {
    passed: { tag: "tag ok", words: "drills.passed" },
    failed: { tag: "tag urgent", words: "drills.failed" },
    unknown: { tag: "tag", words: "drills.unknown" },
    stopped: { tag: "tag", words: "drills.stopped" },
    cancelled: { tag: "tag", words: "drills.cancelled" },
    skipped: { tag: "tag", words: "drills.skipped" },
} as const;

export const CONDITIONS = {
    approval: "drills.unmetApproval",
    nodes: "drills.unmetNodes",
    replicas: "drills.unmetReplicas",
    maintenance: "drills.unmetMaintenance",
    restart: "drills.unmetRestart",
    calls: "drills.unmetCalls",
    rehearsal: "drills.unmetRehearsal",
    alerts: "drills.unmetAlerts",
    incidents: "drills.unmetIncidents",
    judge: "drills.unmetJudge",
    duty_officer: "drills.unmetDutyOfficer",
    standby: "drills.unmetStandby",
    operator: "drills.unmetOperator",
} as const;

/** It is rounded up, as in the server's messages, so that a pause never looks shorter than it was. */
export function formatPause(ms: number, language: string): string {
    const format = new Intl.NumberFormat(localeOf(language), { minimumFractionDigits: 1 });
    return `${format.format(Math.ceil(ms / 100) / 10)}\u00a0s`;
}
