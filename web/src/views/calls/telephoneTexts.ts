/** The states of a phone, and why one is not dialled, in words and tones. */
import { DiallingRefused } from "../../client/calls/meetingsApi.ts";
import type { Telephone } from "../../client/calls/telephonesApi.ts";
import { toFailure } from "../../client/failures.ts";
import { toasts } from "../../design/Toasts.tsx";
import { t, type TranslationKey } from "../../i18n/i18n.ts";
import { errorMessage } from "../errorMessage.ts";
import { playCallTone } from "./callTones.ts";

export const PHONE_STATES: Record<Telephone["state"], TranslationKey> = {
    dialling: "telephones.dialling",
    ringing: "telephones.ringing",
    confirming: "telephones.confirming",
    waiting: "telephones.waiting",
    connected: "telephones.connected",
    calling_back: "telephones.callingBack",
    busy: "telephones.busy",
    no_answer: "telephones.noAnswer",
    unconfirmed: "telephones.unconfirmed",
    unknown_number: "telephones.unknownNumber",
    failed: "telephones.failed",
    cancelled: "telephones.ended",
    hung_up: "telephones.hungUp",
    removed: "telephones.ended",
    closed: "telephones.ended",
    timed_out: "telephones.timedOut",
    lost: "telephones.lost",
};

const FAILURE_TONES: Partial<Record<Telephone["state"], Parameters<typeof playCallTone>[0]>> = {
    busy: "busy",
    no_answer: "unanswered",
    unconfirmed: "unanswered",
    unknown_number: "failed",
    failed: "failed",
};

const REFUSALS: Record<string, TranslationKey> = {
    unavailable: "telephones.unavailable",
    forbidden: "telephones.forbidden",
    off: "telephones.off",
    locked: "meetings.doorLocked",
    over: "meetings.doorOver",
    full: "telephones.full",
    invalid_number: "telephones.invalidNumber",
    no_number: "telephones.noNumber",
    not_allowed: "telephones.notAllowed",
    no_line: "telephones.noLine",
    busy: "telephones.inConference",
};

export function whyNotDialled(error: unknown): TranslationKey {
    const reason = error instanceof DiallingRefused ? REFUSALS[error.reason] : undefined;
    return reason ?? errorMessage(toFailure(error).kind);
}

export const describePhone = ({ name, state }: Telephone): string =>
    t("telephones.stateOf", { name, state: t(PHONE_STATES[state]) });

/** Nothing for a phone that has joined. */
export function announceFailure(phone: Telephone | null): void {
    const tone = phone && FAILURE_TONES[phone.state];
    if (!tone) return;

    playCallTone(tone);
    toasts.show({ title: describePhone(phone) });
}
