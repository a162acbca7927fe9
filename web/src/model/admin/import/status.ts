/** Which lines of an export are not about somebody who works here today. */
import { foldName } from "./names.ts";
import { DAY_MS } from "../../time.ts";

const YES = /^(true|wahr|vrai|vero|yes|ja|oui|si|y|j|x|1)$/;
const NO = /^(false|falsch|faux|falso|no|nein|non|n|0)$/;
const INACTIVE =
    /^(disabled|deactivated|inactive?|not active|blocked|suspended|terminated|left|leaver|former|withdrawn|retired|deleted|archived|archiviert|archivee?|archiviat[oa]|gelo?e?scht|suspendue?|sospes[oa]|deaktiviert|inaktiv|nicht aktiv|gesperrt|ausgetreten|ausgeschieden|ehemalig|pensioniert|desactivee?|inactif|sortie?|partie?|retraitee?|(disabilitat|disattivat|inattiv|non attiv|cessat|uscit|pensionat)[oa])$/;
const NOT_STAFF = /^(guest|gast|invite|ospite|guestmailuser|(shared|room|equipment|discovery)mailbox)$/;

/** The flags of Active Directory's `userAccountControl`. */
const NORMAL_ACCOUNT = 512;
const ACCOUNT_DISABLED = 2;

export function isInactive(status: string): boolean {
    const flags = Number(status);
    if (flags >= NORMAL_ACCOUNT) return (flags & NORMAL_ACCOUNT) !== 0 && (flags & ACCOUNT_DISABLED) !== 0;
    return NO.test(foldName(status)) || INACTIVE.test(foldName(status));
}

/** For a column such as "Disabled". */
export function isDisabled(value: string): boolean {
    return YES.test(foldName(value)) || INACTIVE.test(foldName(value));
}

export function isNotStaff(status: string): boolean {
    return NOT_STAFF.test(foldName(status));
}

const MONTHS =
    "jan|gen fe[bv] mar|maer|mrz a[pv]r ma[yig] jun|juin|giu jul|juil|lug aug|aou|ago se[pt] o[ckt]t nov de[cz]|dic"
        .split(" ")
        .map((start) => new RegExp(`(^|[^a-z])(${start})`));

/** Excel counts days from here. */
const EXCEL_EPOCH_MS = Date.UTC(1899, 11, 30);

/** Whether a leaving date has passed; null if it is no date, or if that depends on the order of day and month. */
export function hasLeft(date: string, nowMs: number): boolean | null {
    if (!/[1-9]/.test(date)) return false;
    // Databases write dates such as 1900-01-01 for "none".
    const answers = readingsOf(date).map((ms) => ms > Date.UTC(1971, 0) && ms + DAY_MS <= nowMs);
    return answers.length > 0 && answers.every((answer) => answer === answers[0]) ? answers[0]! : null;
}

function readingsOf(date: string): number[] {
    if (/^\d{1,7}(\.\d+)?$/.test(date)) return [EXCEL_EPOCH_MS + Math.floor(Number(date)) * DAY_MS];
    const on = (year: number, month: number, day: number): number[] =>
        month >= 1 && month <= 12 && day <= 31 ? [Date.UTC(year < 100 ? year + 2000 : year, month - 1, day)] : [];
    const iso = /^(\d{4})[-/.]?(\d\d)[-/.]?(\d\d)(?!\d)/.exec(date);
    if (iso) return on(Number(iso[1]), Number(iso[2]), Number(iso[3]));
    const month = MONTHS.findIndex((name) => name.test(foldName(date))) + 1;
    const [one, other] = date.match(/\d+/g)?.map(Number) ?? [];
    if (month > 0 && one && other) return one > 31 ? on(one, month, other) : on(other, month, one);
    const local = /^(\d\d?)([./-]) ?(\d\d?)[./-] ?(\d{4}|\d\d)(?!\d)/.exec(date);
    if (!local) return [];
    const [first, second, year] = [Number(local[1]), Number(local[3]), Number(local[4])];
    return [...on(year, second, first), ...(local[2] === "." ? [] : on(year, first, second))];
}
