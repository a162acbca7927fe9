/** The end of the setup: the invitation for everybody, and how devices trust the server. */
import { Copy } from "lucide-react";
import { useEffect, useState, type MouseEvent } from "react";
import { toFailure } from "../../client/failures.ts";
import { signIn } from "../../client/session/session.ts";
import { serverStarted, type Answers, type Finished } from "../../client/setup.ts";
import { Button } from "../../design/Button.tsx";
import { Name } from "../../design/Name.tsx";
import { QrCode } from "../security/QrCode.tsx";
import { deviceName } from "../signin/deviceName.ts";
import { Trans } from "../Trans.tsx";
import { useTranslation } from "../useTranslation.ts";
import "../security/security.css";
import { SetupFrame } from "./SetupFrame.tsx";
import { TrustGuide } from "./TrustGuide.tsx";

/** After this time, the browser probably does not trust the new certificate. The link opens the server in any case. */
const START_MS = 15_000;

/** Opens the client as the new administrator. If that fails, the client asks for the password. */
async function enter({ name, password }: Answers["administrator"]): Promise<void> {
    try {
        await signIn({ user: name, password, shared: false, deviceName: deviceName(false) });
    } catch (error) {
        // The server's page for the second factor is already opening.
        if (toFailure(error).kind === "given-up") return;
    }
    location.replace("/");
}

export function Invite({ finished, answers }: { finished: Finished; answers: Answers }) {
    const t = useTranslation();
    const [starting, setStarting] = useState(true);
    const [copied, setCopied] = useState(false);
    useEffect(() => {
        // The code is used up.
        history.replaceState(null, "", "/");
        void serverStarted(START_MS).then(() => setStarting(false));
    }, []);
    const link = `${finished.url}/#/join/${finished.invitation}`;
    // A certificate of another authority is only valid for the public address.
    const home = finished.authorityPem || location.protocol === "http:" ? "/" : finished.url;
    const copy = (): void => {
        navigator.clipboard?.writeText(link).then(
            () => setCopied(true),
            () => undefined,
        );
    };
    const open = (event: MouseEvent): void => {
        // A new tab leaves the invitation on this page.
        if (event.ctrlKey || event.metaKey || event.shiftKey) return;
        // A session belongs to the address at which it was made.
        if (starting || new URL(home, location.href).origin !== location.origin) return;
        event.preventDefault();
        setStarting(true);
        void enter(answers.administrator);
    };
    return (
        <SetupFrame>
            <div>
                <h1>{t("setup.doneTitle")}</h1>
                <p className="muted lead">
                    <Trans of="setup.doneText" name={<Name of={answers.organisation || finished.serverName} />} />
                </p>
            </div>
            <div className="invitation">
                <div className="row">
                    <output className="mono grow" aria-label={t("setup.link")} tabIndex={0}>
                        {link}
                    </output>
                    <Button size="small" onClick={copy}>
                        <Copy className="i s" aria-hidden="true" />
                        {t(copied ? "setup.copied" : "setup.copy")}
                    </Button>
                </div>
                <QrCode of={link} label={t("setup.qr")} />
            </div>
            <p className="sm muted">{t("setup.importHint")}</p>
            {finished.authorityPem && finished.url.startsWith("https:") && (
                <details>
                    <summary className="b">{t("setup.trustFirst")}</summary>
                    <p>
                        <Trans of="setup.trustFirstText" address={<b>{`${finished.url}/certificate`}</b>} />
                    </p>
                    <TrustGuide pem={finished.authorityPem} />
                </details>
            )}
            <a
                className="btn pri big wide"
                href={starting ? undefined : home}
                onClick={open}
                aria-disabled={starting || undefined}
                aria-busy={starting || undefined}
            >
                {t(starting ? "setup.busy" : "setup.open")}
            </a>
        </SetupFrame>
    );
}
