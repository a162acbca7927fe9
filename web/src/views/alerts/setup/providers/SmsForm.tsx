/** The form of the SMS gateway. */
import { useState } from "react";
import { Button } from "../../../../design/Button.tsx";
import { Field } from "../../../../design/Field.tsx";
import { Checkbox, Select } from "../../../parts/controls.tsx";
import { useTranslation } from "../../../useTranslation.ts";
import { checkPlaceholders, checkPrefixes, checkTestNumber, checkUrl } from "./checks.ts";
import {
    LinesField,
    MoreSettings,
    PasswordField,
    PLACEHOLDERS,
    ProviderForm,
    TextField,
    useTexts,
    type FormProps,
} from "./ProviderForm.tsx";
import { KINDS, keepsSecrets, settingsOf, textsOf, type Preset, type Settings, type Texts } from "./smsKinds.ts";

const BODY_EXAMPLES = { json: '{"to": "{to}", "text": "{text}"}', form: "to={to}&text={text}" };

type Bind = ReturnType<typeof useTexts<keyof Texts>>[1];

const TOKEN_BYTES = 16;
const PRESETS = Object.entries(KINDS).map(([preset, { name }]) => [preset as Preset, name] as const);

const newToken = (): string =>
    Array.from(crypto.getRandomValues(new Uint8Array(TOKEN_BYTES)), (byte) => byte.toString(16).padStart(2, "0")).join(
        "",
    );

export function SmsForm({ saved, callbackUrl, onClose }: FormProps<Settings> & { callbackUrl: string }) {
    const t = useTranslation();
    const [texts, bind] = useTexts(textsOf(saved));
    const [preset, setPreset] = useState<Preset | null>(saved ? (saved.preset ?? null) : "kannel");
    const [format, setFormat] = useState(saved?.format ?? "json");
    const [reports, setReports] = useState(saved?.has_callback_token ?? false);
    const [token] = useState(newToken);
    const [wantsNewToken, setWantsNewToken] = useState(false);
    const [dropsHeaders, setDropsHeaders] = useState(false);

    const draft = { preset, format, reports, dropsHeaders, texts };
    const isKept = keepsSecrets(draft, saved);
    const keepsToken = isKept && !!saved?.has_callback_token && !wantsNewToken;
    const settings = settingsOf(draft, keepsToken ? null : token);

    return (
        <ProviderForm
            recipient="tel"
            checkRecipient={(to) => checkTestNumber(to, texts.prefixes)}
            save={(api, to) => api.saveSmsGateway(settings, to)}
            onClose={onClose}
        >
            <Select
                label={t("adminProviders.kind")}
                value={preset}
                options={[...PRESETS, [null, t("adminProviders.otherKind")]]}
                onChange={setPreset}
            />
            {preset ? (
                <Account preset={preset} isKept={isKept} bind={bind} />
            ) : (
                <HttpRequest
                    kept={isKept ? saved : null}
                    format={format}
                    onFormat={setFormat}
                    dropsHeaders={dropsHeaders}
                    onDropHeaders={setDropsHeaders}
                    bind={bind}
                />
            )}
            <TextField
                label="adminProviders.prefixes"
                hint={t("adminProviders.prefixesHint")}
                required
                placeholder="+417"
                problem={checkPrefixes(texts.prefixes)}
                {...bind("prefixes")}
            />
            <TextField
                label="adminProviders.perMinute"
                hint={t("adminProviders.perMinuteHint")}
                type="number"
                min={1}
                {...bind("perMinute")}
            />

            <Checkbox label={t("adminProviders.reports")} checked={reports} onChange={setReports} />
            {reports && (
                <CallbackUrl
                    url={keepsToken ? null : `${callbackUrl}?access_token=${token}`}
                    onRenew={() => setWantsNewToken(true)}
                />
            )}
            {reports && !preset && <ReportFields bind={bind} />}

            <MoreSettings>
                <LinesField label="adminProviders.authority" {...bind("authority")} />
                {!preset && <TextField label="adminProviders.successText" {...bind("successText")} />}
            </MoreSettings>
        </ProviderForm>
    );
}

function Account({ preset, isKept, bind }: { preset: Preset; isKept: boolean; bind: Bind }) {
    const t = useTranslation();
    const { address, user, password } = KINDS[preset];
    return (
        <>
            {address && (
                <TextField
                    label="adminProviders.address"
                    inputMode="url"
                    problem={checkUrl(bind("address").value)}
                    required
                    placeholder={address}
                    {...bind("address")}
                />
            )}
            {user && <TextField label={user} required {...bind("user")} />}
            <PasswordField label={password} isKept={isKept} {...bind("password")} />
            {user && (
                <TextField
                    label="adminProviders.sender"
                    hint={t("adminProviders.smsSenderHint")}
                    required
                    placeholder="+41445550100"
                    {...bind("sender")}
                />
            )}
        </>
    );
}

interface HttpRequestProps {
    /** The saved gateway, if its secrets are kept. */
    kept: Settings | null;
    format: Settings["format"];
    onFormat: (format: Settings["format"]) => void;
    dropsHeaders: boolean;
    onDropHeaders: (drops: boolean) => void;
    bind: Bind;
}

function HttpRequest({ kept, format, onFormat, dropsHeaders, onDropHeaders, bind }: HttpRequestProps) {
    const t = useTranslation();
    const hint = t(kept ? "adminProviders.kept" : "adminProviders.neverShown");

    const url = bind("url").value;
    const body = format === "query" ? "" : bind("body").value.trim();
    const keepsBody = kept && format !== "query" && !body;
    return (
        <>
            <p className="sm muted">{t("adminProviders.requestHint", PLACEHOLDERS)}</p>
            <TextField
                label="adminProviders.url"
                hint={hint}
                required={!kept}
                placeholder={kept ? `${kept.origin}/…` : "https://sms.example.com/v1/messages"}
                problem={checkUrl(url) ?? (keepsBody ? undefined : checkPlaceholders(url + body))}
                {...bind("url")}
            />
            {!dropsHeaders && (
                <LinesField
                    label="adminProviders.headers"
                    hint={hint}
                    placeholder={kept ? undefined : "Authorization: Bearer …"}
                    {...bind("headers")}
                />
            )}
            {(kept || dropsHeaders) && (
                <Checkbox label={t("adminProviders.dropHeaders")} checked={dropsHeaders} onChange={onDropHeaders} />
            )}
            <Select
                label={t("adminProviders.format")}
                value={format}
                options={[
                    ["json", "POST, JSON"],
                    ["form", "POST, x-www-form-urlencoded"],
                    ["query", "GET"],
                ]}
                onChange={onFormat}
            />
            {format !== "query" && (
                <LinesField
                    label="adminProviders.body"
                    hint={hint}
                    placeholder={BODY_EXAMPLES[format]}
                    {...bind("body")}
                />
            )}
        </>
    );
}

/** `url` is null while the saved one is kept, which cannot be shown. */
function CallbackUrl({ url, onRenew }: { url: string | null; onRenew: () => void }) {
    const t = useTranslation();
    return url ? (
        <Field
            label={t("adminProviders.callbackUrl")}
            hint={t("adminProviders.callbackHint")}
            readOnly
            value={url}
            onFocus={(event) => event.target.select()}
        />
    ) : (
        <div className="row wrap">
            <p className="sm muted">{t("adminProviders.callbackKept")}</p>
            <Button size="small" onClick={onRenew}>
                {t("adminProviders.renewCallback")}
            </Button>
        </div>
    );
}

function ReportFields({ bind }: { bind: Bind }) {
    return (
        <>
            <TextField label="adminProviders.replyFields" placeholder="from, text" {...bind("replyFields")} />
            <TextField
                label="adminProviders.receiptFields"
                placeholder="reference, status"
                {...bind("receiptFields")}
            />
            <TextField label="adminProviders.deliveredStatus" placeholder="delivered" {...bind("deliveredStatus")} />
        </>
    );
}
