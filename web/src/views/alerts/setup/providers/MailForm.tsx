/** The form of the mail server. */
import { useState } from "react";
import type { Schemas } from "../../../../client/alerts/api.ts";
import { Select } from "../../../parts/controls.tsx";
import { useTranslation } from "../../../useTranslation.ts";
import { checkEmail, checkHost, checkUrl } from "./checks.ts";
import {
    LinesField,
    MoreSettings,
    PasswordField,
    ProviderForm,
    TextField,
    useTexts,
    type FormProps,
} from "./ProviderForm.tsx";

type Settings = Schemas["MailServerSettings"];
type SignIn = "password" | "oauth" | "none";

const USUAL_PORTS = { starttls: 587, tls: 465, none: 25 };
const PORT_MAX = 65_535;

/** The saved password is kept only while these stay the same. */
const DESTINATION = ["server", "port", "encryption", "authority", "token_url"] as const;

function signInOf(saved: Settings | null): SignIn {
    if (saved?.token_url) return "oauth";
    return saved && !saved.user ? "none" : "password";
}

const textsOf = (saved: Settings | null) => ({
    server: saved?.server ?? "",
    port: String(saved?.port ?? ""),
    sender: saved?.sender ?? "",
    user: saved?.user ?? "",
    password: "",
    tokenUrl: saved?.token_url ?? "",
    clientId: saved?.client_id ?? "",
    scope: saved?.scope ?? "",
    authority: saved?.authority ?? "",
    perMinute: String(saved?.max_per_minute ?? ""),
    connections: String(saved?.max_connections ?? ""),
});

function settingsOf(texts: ReturnType<typeof textsOf>, encryption: Settings["encryption"], signIn: SignIn): Settings {
    const ifOAuth = (text: string): string => (signIn === "oauth" ? text.trim() : "");
    return {
        server: texts.server.trim(),
        encryption,
        port: Number(texts.port) || null,
        sender: texts.sender,
        user: signIn === "none" ? "" : texts.user,
        password: signIn === "none" ? "" : texts.password || null,
        token_url: ifOAuth(texts.tokenUrl),
        client_id: ifOAuth(texts.clientId),
        scope: ifOAuth(texts.scope),
        authority: texts.authority.trim(),
        max_per_minute: Number(texts.perMinute) || null,
        max_connections: Number(texts.connections) || null,
    };
}

export function MailForm({ saved, onClose }: FormProps<Settings>) {
    const t = useTranslation();
    const [texts, bind] = useTexts(textsOf(saved));
    const [encryption, setEncryption] = useState(saved?.encryption ?? "starttls");
    const [signIn, setSignIn] = useState(signInOf(saved));

    const settings = settingsOf(texts, encryption, signIn);
    const isKept = !!saved?.user && DESTINATION.every((name) => settings[name] === saved[name]);
    const isOAuth = signIn === "oauth";

    return (
        <ProviderForm recipient="email" save={(api, to) => api.saveMailServer(settings, to)} onClose={onClose}>
            <TextField
                label="adminProviders.server"
                required
                placeholder="smtp.example.org"
                problem={checkHost(texts.server)}
                {...bind("server")}
            />
            <Select
                label={t("adminProviders.encryption")}
                value={encryption}
                options={[
                    ["starttls", "STARTTLS"],
                    ["tls", "TLS"],
                    ["none", t("adminProviders.unencrypted")],
                ]}
                onChange={setEncryption}
            />
            <TextField
                label="adminProviders.port"
                type="number"
                min={1}
                max={PORT_MAX}
                placeholder={String(USUAL_PORTS[encryption])}
                {...bind("port")}
            />
            <TextField
                label="adminProviders.sender"
                required
                placeholder={t("adminProviders.senderExample")}
                problem={checkEmail(texts.sender)}
                {...bind("sender")}
            />

            <Select
                label={t("adminProviders.signIn")}
                value={signIn}
                options={[
                    ["password", t("adminProviders.withPassword")],
                    ["oauth", "OAuth (Exchange Online)"],
                    ["none", t("adminProviders.withoutSignIn")],
                ]}
                onChange={setSignIn}
            />
            {signIn !== "none" && (
                <TextField
                    label={isOAuth ? "adminProviders.mailbox" : "adminProviders.user"}
                    required
                    {...bind("user")}
                />
            )}
            {isOAuth && <Application bind={bind} />}
            {signIn !== "none" && (
                <PasswordField
                    label={isOAuth ? "adminProviders.clientSecret" : "adminProviders.password"}
                    isKept={isKept}
                    {...bind("password")}
                />
            )}

            <MoreSettings>
                <LinesField label="adminProviders.authority" {...bind("authority")} />
                <TextField label="adminProviders.perMinute" type="number" min={1} {...bind("perMinute")} />
                <TextField label="adminProviders.connections" type="number" min={1} {...bind("connections")} />
                {isOAuth && (
                    <TextField
                        label="adminProviders.scope"
                        placeholder="https://outlook.office365.com/.default"
                        {...bind("scope")}
                    />
                )}
            </MoreSettings>
        </ProviderForm>
    );
}

function Application({ bind }: { bind: ReturnType<typeof useTexts<"tokenUrl" | "clientId">>[1] }) {
    return (
        <>
            <TextField
                label="adminProviders.tokenUrl"
                inputMode="url"
                problem={checkUrl(bind("tokenUrl").value)}
                required
                placeholder="https://login.microsoftonline.com/…/oauth2/v2.0/token"
                {...bind("tokenUrl")}
            />
            <TextField label="adminProviders.clientId" required {...bind("clientId")} />
        </>
    );
}
