/** The texts of the API's values, and formats of durations. */
import type { Schemas } from "../../client/alerts/api.ts";
import type { Translate, TranslationKey } from "../../i18n/i18n.ts";

type Labels<Name extends keyof Schemas> = Record<Schemas[Name] & string, TranslationKey>;

export const SEVERITY_LABELS: Labels<"Severity"> = {
    information: "alerts.information",
    urgent: "alerts.urgent",
    critical: "alerts.critical",
};

export const ENDING_LABELS: Labels<"Ending"> = {
    ended: "alerts.ended",
    withdrawn: "alerts.withdrawn",
    expired: "alerts.expired",
};

export const CHANNEL_LABELS: Labels<"Channel"> = {
    chat: "alerts.chat",
    email: "alerts.email",
    sms: "alerts.sms",
    voice: "alerts.voice",
};

export const STAGE_LABELS: Labels<"Stage"> = {
    waiting: "alerts.stageWaiting",
    handed_over: "alerts.stageHandedOver",
    on_device: "alerts.stageOnDevice",
    seen: "alerts.stageSeen",
    answered: "alerts.answered",
};

export const WAY_LABELS: Labels<"AnswerWay"> = {
    app: "alerts.wayApp",
    chat: "alerts.wayChat",
    link: "alerts.wayLink",
    sms: "alerts.waySms",
    officer: "alerts.wayOfficer",
    voice: "alerts.wayVoice",
};

export const OUTCOME_LABELS: Labels<"DeliveryOutcome"> = {
    sent: "alerts.outcomeSent",
    busy: "alerts.outcomeBusy",
    no_answer: "alerts.outcomeNoAnswer",
    unconfirmed: "alerts.outcomeUnconfirmed",
    shared_phone: "alerts.outcomeSharedPhone",
    retrying: "alerts.outcomeRetrying",
    refused: "alerts.outcomeRefused",
    no_address: "alerts.outcomeNoAddress",
    not_configured: "alerts.outcomeNotConfigured",
    over_budget: "alerts.outcomeOverBudget",
    expired: "alerts.outcomeExpired",
    throttled: "alerts.outcomeThrottled",
    undelivered: "alerts.outcomeUndelivered",
    needs_internet: "alerts.causeNeedsInternet",
};

export const CAUSE_LABELS: Labels<"Cause"> = {
    not_connected: "alerts.causeNotConnected",
    no_sound: "alerts.causeNoSound",
    no_screen: "alerts.causeNoScreen",
    no_device: "alerts.causeNoDevice",
    session_ended: "alerts.causeSessionEnded",
    no_notifications: "alerts.causeNoNotifications",
    gateway_failing: "alerts.causeGatewayFailing",
    no_address: "alerts.outcomeNoAddress",
    unusable_address: "alerts.causeUnusableAddress",
    number_not_allowed: "alerts.causeNumberNotAllowed",
    not_configured: "alerts.outcomeNotConfigured",
    provider_failing: "alerts.causeProviderFailing",
    over_budget: "alerts.outcomeOverBudget",
    queued: "alerts.causeQueued",
    needs_internet: "alerts.causeNeedsInternet",
    undelivered: "alerts.outcomeUndelivered",
};

export const SITE_PROBLEM_LABELS: Labels<"SiteProblem"> = {
    unreachable: "alerts.siteUnreachable",
    not_allowed: "alerts.siteNotAllowed",
    refused: "alerts.siteRefused",
    ended: "alerts.siteEnded",
};

export const obstacleText = (t: (key: TranslationKey) => string, { channel, cause }: Schemas["Obstacle"]): string =>
    `${t(CHANNEL_LABELS[channel])} · ${t(CAUSE_LABELS[cause])}`;

/** The names of languages, as a list in the user's own. */
export function languageNames(codes: readonly string[], language: string): string {
    const names = new Intl.DisplayNames(language, { type: "language" });
    return codes.map((code) => names.of(code) ?? code).join(", ");
}

/** `06:42`, or `1:06:42`. */
export function stopwatch(ms: number): string {
    const seconds = Math.max(0, Math.floor(ms / 1_000));
    const rest = [Math.floor(seconds / 60) % 60, seconds % 60].map((part) => String(part).padStart(2, "0")).join(":");
    return seconds < 3_600 ? rest : `${Math.floor(seconds / 3_600)}:${rest}`;
}

const UNITS = Object.entries({ day: 86_400, hour: 3_600, minute: 60 });

export function durationText(seconds: number, language: string): string {
    const [unit, size] = UNITS.find(([, size]) => seconds % size === 0) ?? ["second", 1];
    return new Intl.NumberFormat(language, { style: "unit", unit, unitDisplay: "long" }).format(seconds / size);
}

/** The server calls the gateway from the form "Gateway". Other providers have the names that the configuration gives them. */
export const providerName = (t: Translate, name: string): string =>
    name === "Gateway" ? t("alerts.smsGateway") : name;
