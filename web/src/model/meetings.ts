/** Links and times of meetings. Pure. */

/** The state event that marks the room of a meeting, and changes with the meeting. */
export const MEETING_EVENT = "io.alphorn.meeting";

const REMINDER_BEFORE_MS = 5 * 60_000;
const REMINDER_AFTER_MS = 10 * 60_000;

/** Returns the code in the fragment of a link. Messengers and mail programs append punctuation and parameters. */
export const meetingCode = (hash: string): string | null => /^#\/meet\/([\w-]*)/.exec(hash)?.[1] ?? null;

export const isReminderDue = (start: number, now: number): boolean =>
    now >= start - REMINDER_BEFORE_MS && now < start + REMINDER_AFTER_MS;

/** Finds the e-mail addresses in a list, as people type them and as mail programs and spreadsheets copy them. */
export function parseAddresses(text: string): { addresses: string[]; invalid: string | null } {
    const withoutNames = text.replace(/"[^"]*"(?=\s*<)/g, "").replace(/(?<=^|[\s,;>])[^<>;@\n]*<([^<>]*)>/g, " $1 ");
    const words = withoutNames.split(/[\s,;]+/).filter((word) => word !== "");
    const addresses = words.map((word) => word.replace(/^mailto:/i, ""));
    return {
        addresses: [...new Set(addresses)],
        invalid: addresses.find((word) => !/^[^@]+@[^@]+$/.test(word)) ?? null,
    };
}
