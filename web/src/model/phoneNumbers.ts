/** Finds the phone numbers in a line that somebody has typed. Digits that merely stand next to each other are not joined. */

const DIGITS_MIN = 3;
const DIGITS_MAX = 15;

/** With a country or area code, all groups that follow belong to the number, but neither "24/7" nor the "/41" of "40/41". */
const WITH_PREFIX =
    /(?:\+\d|\(?0\d|\(\d{3}(?=\)))(?:\d{0,3}(?:(?: (?:\(0\))?\d{1,4})? ?\/ ?| [–-] )\d)?(?:(?!\D{1,3}24\/7)\)?(?: [–-] (?=\d{1,4}$)|[\p{Zs}.–-])?(?:\((?=\d+\)))?\d)+/u;
/** Without one, spaces only join the whole rest of the line after its label: "Ward 4 4455" must not dial 44455. */
const WHOLE_REST = /^\d{2,4}(?:\p{Zs}\d{2,4})+$/u;
const SINGLE = /\*?\d+(?:-\d+)*/u;
/** "4460-4462" is several extensions. */
const RANGE = /^(([1-9]\d+)\d\d)-\2\d\d$/;

const NUMBER = new RegExp(
    String.raw`(?<![\p{L}\d]|\d[.:–-])(${WITH_PREFIX.source}|${WHOLE_REST.source}|${SINGLE.source})(?![\p{L}\d]|[.:–-]\d)`,
    "u",
);

/** "Room 412: 4455" has one number. */
const LABEL = /^[^:\t]*(?::\s+|\t+)(?=[+*(\d])/u;
const DATE_OR_HOURS = /^(\d\d\.\d\d(\.\d{4}|[–-]\d\d\.\d\d)?|\d\d?[–-]\d\d|\d{4}-\d\d-\d\d)$/;

export interface LinePart {
    text: string;
    /** What to dial, if it is a phone number. */
    number: string | null;
}

function numberOf(text: string): string | null {
    const number = text
        .replace(RANGE, "$1")
        .replace(/(?<=^(?:\+|00).*)\(0\)/, "")
        .replace(/[^\d+*]/g, "");
    const digits = number.replace("+", "").length;

    return digits >= DIGITS_MIN && digits <= DIGITS_MAX && !DATE_OR_HOURS.test(text) ? number : null;
}

export function splitAtNumbers(line: string): LinePart[] {
    const label = LABEL.exec(line)?.[0] ?? "";
    const pieces = line.slice(label.length).split(NUMBER);

    const parts = pieces.map((text, index) => ({ text, number: index % 2 === 1 ? numberOf(text) : null }));
    return [{ text: label, number: null }, ...parts].filter(({ text }) => text !== "");
}
