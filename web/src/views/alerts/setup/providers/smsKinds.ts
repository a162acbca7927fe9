/** The kinds of SMS gateway, and what the form's texts mean for each. */
import { splitList } from "../../../../client/alerts/alarmNumbers.ts";
import type { Schemas } from "../../../../client/alerts/api.ts";
import type { TranslationKey } from "../../../../i18n/i18n.ts";

export type Settings = Schemas["SmsGatewaySettings"];
export type Preset = Schemas["SmsPreset"];

interface Kind {
    name: string;
    /** An example of its address, if the organisation runs it. */
    address?: string;
    /** A kind without a user has no sender either. */
    user?: TranslationKey;
    password: TranslationKey;
}

export const KINDS: Record<Preset, Kind> = {
    kannel: {
        name: "Kannel",
        address: "http://sms.example.org:13013",
        user: "adminProviders.user",
        password: "adminProviders.password",
    },
    smseagle: { name: "SMSEagle", address: "https://sms.example.org", password: "adminProviders.accessToken" },
    twilio: { name: "Twilio", user: "adminProviders.accountSid", password: "adminProviders.authToken" },
    vonage: { name: "Vonage", user: "adminProviders.apiKey", password: "adminProviders.apiSecret" },
};

export const textsOf = (saved: Settings | null) => ({
    prefixes: saved?.prefixes.join(", ") ?? "",
    address: saved?.url ?? "",
    user: saved?.user ?? "",
    password: "",
    sender: saved?.sender ?? "",
    url: "",
    headers: "",
    body: "",
    successText: saved?.success_text ?? "",
    replyFields: saved?.reply_fields.join(", ") ?? "",
    receiptFields: saved?.receipt_fields.join(", ") ?? "",
    deliveredStatus: saved?.delivered_status ?? "",
    perMinute: String(saved?.max_per_minute ?? ""),
    authority: saved?.authority ?? "",
});

export type Texts = ReturnType<typeof textsOf>;

export interface Draft {
    preset: Preset | null;
    format: Settings["format"];
    reports: boolean;
    /** An empty field keeps the saved headers, so removing them is a choice of its own. */
    dropsHeaders: boolean;
    texts: Texts;
}

/** The scheme, host and port as they are written, which is how the server compares them. */
const originOf = (url: string): string | undefined => /^[^/]*\/\/[^/?#]*/.exec(url)?.[0];

const addressOf = (preset: Preset, texts: Texts): string => (KINDS[preset].address ? texts.address.trim() : "");

/** Whether the server keeps the saved secrets, which it does only for the same gateway. */
export function keepsSecrets({ preset, texts }: Draft, saved: Settings | null): boolean {
    if (!saved || preset !== saved.preset || texts.authority.trim() !== saved.authority) return false;
    if (preset) return addressOf(preset, texts) === (saved.url ?? "");
    return !texts.url.trim() || originOf(texts.url.trim()) === saved.origin;
}

/** `token` is null to keep the saved one. */
export function settingsOf({ preset, format, reports, dropsHeaders, texts }: Draft, token: string | null): Settings {
    const hasUser = preset !== null && KINDS[preset].user !== undefined;
    const namesFields = reports && !preset;
    return {
        preset,
        prefixes: splitList(texts.prefixes),
        url: preset ? addressOf(preset, texts) : texts.url.trim() || null,
        user: hasUser ? texts.user : "",
        password: preset ? texts.password || null : "",
        sender: hasUser ? texts.sender : "",
        format,
        headers: preset || dropsHeaders ? "" : texts.headers.trim() || null,
        body: preset || format === "query" ? "" : texts.body.trim() || null,
        success_text: preset ? "" : texts.successText,
        callback_token: reports ? token : "",
        reply_fields: namesFields ? splitList(texts.replyFields) : [],
        receipt_fields: namesFields ? splitList(texts.receiptFields) : [],
        delivered_status: namesFields ? texts.deliveredStatus.trim() : "",
        max_per_minute: Number(texts.perMinute) || null,
        authority: texts.authority,
        origin: "",
        has_callback_token: reports,
    };
}
