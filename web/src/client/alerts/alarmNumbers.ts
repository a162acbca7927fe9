/** Alarm numbers in a form. The server never returns a PIN: null keeps it, and an empty text removes it. */
import type { Schemas } from "./api.ts";

export interface AlarmDraft {
    number: string;
    template: string;
    callers: string;
    asksPin: boolean;
    pin: string;
    /** The number for which the server has a PIN. */
    pinStoredFor: string | null;
}

export const splitList = (text: string): string[] =>
    text
        .split(/[,;]/)
        .map((item) => item.trim())
        .filter(Boolean);

export function toAlarmDraft({
    number = "",
    template = "",
    callers = [],
    has_pin: asksPin = false,
}: Partial<Schemas["AlarmNumber"]>): AlarmDraft {
    return { number, template, callers: callers.join(", "), asksPin, pin: "", pinStoredFor: asksPin ? number : null };
}

export function fromAlarmDraft({ number, template, callers, asksPin, pin }: AlarmDraft): Schemas["AlarmNumber"] {
    return {
        number,
        template,
        callers: splitList(callers),
        has_pin: asksPin,
        pin: asksPin ? pin || null : "",
        saved_by: "",
    };
}
