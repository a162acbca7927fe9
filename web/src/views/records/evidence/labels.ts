/** The texts for the names that the evidence API uses. */
import type { Schemas } from "../../../client/evidence/api.ts";
import type { TranslationKey } from "../../../i18n/i18n.ts";

export const FRAMEWORKS = [
    ["dora", "DORA"],
    ["nis2", "NIS2"],
    ["finma", "FINMA"],
    ["hipaa", "HIPAA"],
    ["iso27001", "ISO 27001"],
] as const;

/** No basis is green: that something was measured does not mean that it is good. */
export const BASES: Record<Schemas["Basis"], [TranslationKey, string]> = {
    measured: ["evidence.measured", "info"],
    declared: ["evidence.declared", ""],
    unchecked: ["evidence.unchecked", "urgent"],
};

export const ROLES: Record<Schemas["ReviewedRole"], TranslationKey> = {
    administrator: "evidence.administrator",
    records_manager: "records.manager",
    privacy_officer: "records.privacyOfficer",
    auditor: "evidence.auditor",
    reviewer: "evidence.reviewer",
    operator: "evidence.operator",
    alerts: "evidence.alertRoles",
};

export const KINDS: Record<string, TranslationKey> = {
    sign_in: "evidence.kindSignIn",
    new_device: "evidence.kindNewDevice",
    failures: "evidence.kindFailures",
    account_failures: "evidence.kindAccountFailures",
    export: "evidence.kindExport",
};

export const STATEMENTS: Record<string, TranslationKey> = {
    availability: "evidence.lineAvailability",
    restores: "evidence.lineRestores",
    drills: "evidence.lineDrills",
    site_drills: "evidence.lineSiteDrills",
    outage_rehearsals: "evidence.lineOutageRehearsals",
    upgrades: "evidence.lineUpgrades",
    incidents: "evidence.lineIncidents",
    incident_reports: "evidence.lineIncidentReports",
    holds: "evidence.lineHolds",
    erasures: "evidence.lineErasures",
    journal: "evidence.lineJournal",
    archive: "evidence.lineArchive",
    supervision: "evidence.lineSupervision",
    access_review: "evidence.lineAccessReview",
    administrators: "evidence.lineAdministrators",
    audit_log: "evidence.lineAuditLog",
    security_log: "evidence.lineSecurityLog",
    forwarding: "evidence.lineForwarding",
    continuity_plan: "evidence.lineContinuityPlan",
    training: "evidence.lineTraining",
    watcher_independence: "evidence.lineWatcherIndependence",
    archive_officers: "evidence.lineArchiveOfficers",
};

/** In the order in which they are shown. */
export const VALUES: readonly [string, TranslationKey][] = [
    ["available_millipercent", "evidence.valueAvailableMillipercent"],
    ["unavailable_ms", "evidence.valueUnavailableMs"],
    ["outages", "evidence.valueOutages"],
    ["unknown_ms", "evidence.valueUnknownMs"],
    ["probes", "evidence.valueProbes"],
    ["reported_until_ms", "evidence.valueReportedUntilMs"],
    ["set_up_at_ms", "evidence.valueSetUpAtMs"],
    ["passed", "evidence.valuePassed"],
    ["failed", "evidence.valueFailed"],
    ["without_verdict", "evidence.valueWithoutVerdict"],
    ["longest_gap_ms", "evidence.valueLongestGapMs"],
    ["longest_pause_ms", "evidence.valueLongestPauseMs"],
    ["rehearsals", "evidence.valueRehearsals"],
    ["people", "evidence.valuePeople"],
    ["reached", "evidence.valueReached"],
    ["answered", "evidence.valueAnswered"],
    ["lost", "evidence.valueLost"],
    ["finalised", "evidence.valueFinalised"],
    ["opened", "evidence.valueOpened"],
    ["still_open", "evidence.valueStillOpen"],
    ["not_assessed", "evidence.valueNotAssessed"],
    ["exercises", "evidence.valueExercises"],
    ["in_time", "evidence.valueInTime"],
    ["late", "evidence.valueLate"],
    ["overdue", "evidence.valueOverdue"],
    ["not_due", "evidence.valueNotDue"],
    ["reassessed", "evidence.valueReassessed"],
    ["placed", "evidence.valuePlaced"],
    ["released", "evidence.valueReleased"],
    ["in_force", "evidence.valueInForce"],
    ["begun", "evidence.valueBegun"],
    ["completed", "evidence.valueCompleted"],
    ["longest_duration_ms", "evidence.valueLongestDurationMs"],
    ["entries", "evidence.valueEntries"],
    ["without_timestamp", "evidence.valueWithoutTimestamp"],
    ["messages", "evidence.valueMessages"],
    ["without_key", "evidence.valueWithoutKey"],
    ["confirmed", "evidence.valueConfirmed"],
    ["self_confirmed", "evidence.valueSelfConfirmed"],
    ["removed", "evidence.valueRemoved"],
    ["administrators", "evidence.valueAdministrators"],
    ["with_roles", "evidence.valueWithRoles"],
    ["waiting", "evidence.valueWaiting"],
    ["declared_at_ms", "evidence.valueDeclaredAtMs"],
];
