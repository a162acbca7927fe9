/** Converts entries of the audit log to texts and details. */
import { DAY_MS } from "../time.ts";

export interface Entry {
    action: string;
    details: Record<string, unknown>;
}

/** The text of these actions depends on a boolean detail. */
const DECIDING_DETAIL: Record<string, string> = {
    "people.lock": "locked",
    "people.suspend": "suspended",
    "people.admin": "admin",
    "people.log_out": "device",
    "people.deactivate": "erase",
    "media.quarantine": "quarantined",
    "reports.resolve": "resolved",
    "rooms.close": "remove_members",
};

/** `people.lock` or `people.lock/not`. Null if there is no text for the action. */
export function auditName(entry: Entry): string {
    const detail = DECIDING_DETAIL[entry.action];
    if (detail === undefined) return entry.action;
    const value = entry.details[detail];
    return value === false || value === null || value === undefined ? `${entry.action}/not` : entry.action;
}

export interface AuditDetail {
    name: string;
    value: string | number | boolean | null;
}

/** The details that the text does not contain, without nested values. */
export function auditDetails(entry: Entry): AuditDetail[] {
    const decidingDetail = DECIDING_DETAIL[entry.action];
    const facts: AuditDetail[] = [];
    for (const [name, value] of Object.entries(entry.details)) {
        if (name === decidingDetail && typeof value === "boolean") continue;
        if (Array.isArray(value))
            facts.push({ name, value: value.filter((one) => typeof one !== "object").join(", ") });
        else if (value === null || typeof value !== "object")
            facts.push({ name, value: value as AuditDetail["value"] });
        else
            for (const [inner, what] of Object.entries(value))
                if (typeof what !== "object" || what === null)
                    facts.push({ name: inner, value: what as AuditDetail["value"] });
    }
    return facts;
}

/** The part of the action before the dot. */
export function auditArea(action: string): string {
    return action.split(".")[0] ?? "";
}

export function targetsGroup({ action }: Entry): boolean {
    return auditArea(action) === "groups" || /^directory\.(link_group|unlink_group|group_rules)$/.test(action);
}

export const targetsRoom = ({ target }: { target?: string | null }): boolean => target?.startsWith("!") === true;

export type Period = "all" | "day" | "week" | "month";

/** The beginning of the selected period. */
export function periodStart(span: Period, nowMs: number): number | undefined {
    const days = { all: null, day: 1, week: 7, month: 30 }[span];
    return days === null ? undefined : nowMs - days * DAY_MS;
}
