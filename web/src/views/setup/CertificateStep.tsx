/** Asks where the server's certificate comes from: its own authority, Let's Encrypt, or the organisation. */
import { useState } from "react";
import { isDomain } from "../../model/serverName.ts";
import { useTranslation } from "../useTranslation.ts";
import { StepFrame } from "./StepFrame.tsx";
import type { StepProps } from "./stepProps.ts";

type Source = "authority" | "acme" | "files";

export function CertificateStep({ answers, error, errorDetail, onDone, ...frame }: StepProps) {
    const t = useTranslation();
    const { protocol, hostname: host } = new URL(answers.address);
    const hasDomain = protocol === "https:" && isDomain(host);
    const previous = answers.certificate ? "files" : answers.acme && hasDomain ? "acme" : "authority";
    const [source, setSource] = useState<Source>(previous);
    const [certificate, setCertificate] = useState(answers.certificate?.certificate ?? "");
    const [key, setKey] = useState(answers.certificate?.key ?? "");
    const [asked, setAsked] = useState(false);
    const complete = certificate.includes("BEGIN CERTIFICATE") && key.includes("PRIVATE KEY");
    const next = (): void => {
        setAsked(true);
        if (source !== "files") onDone({ certificate: null, acme: source === "acme" });
        else if (complete) onDone({ certificate: { certificate, key }, acme: false });
    };
    const refusal = source === previous ? error : null;
    const fault = source === "files" && asked && !complete ? "setup.badCertificate" : refusal;
    const choices: [Source, string, string][] = [
        ["authority", t("setup.ownAuthority"), t("setup.ownAuthorityHint")],
        ["acme", t("setup.acme"), hasDomain ? t("setup.acmeHint", { host }) : t("setup.acmeNeedsDomain")],
        ["files", t("setup.ownFiles"), t("setup.ownFilesHint")],
    ];
    return (
        <StepFrame
            {...frame}
            title={t("setup.certificateTitle")}
            text={t("setup.certificateText")}
            error={fault && t(fault)}
            detail={source === "acme" ? errorDetail : ""}
            onNext={next}
        >
            <div className="choices" role="radiogroup" aria-label={t("setup.certificateTitle")}>
                {choices.map(([value, label, hint]) => (
                    <label className="choice" key={value}>
                        <input
                            type="radio"
                            name="certificate"
                            checked={source === value}
                            disabled={value === "acme" && !hasDomain}
                            onChange={() => setSource(value)}
                        />
                        <span className="grow">
                            {label}
                            <span className="hint">{hint}</span>
                        </span>
                    </label>
                ))}
            </div>
            {source === "files" && (
                <>
                    <FileField label={t("setup.certificateFile")} onText={setCertificate} />
                    <FileField label={t("setup.keyFile")} onText={setKey} />
                </>
            )}
        </StepFrame>
    );
}

function FileField({ label, onText }: { label: string; onText: (text: string) => void }) {
    return (
        <label className="field">
            <span className="lab">{label}</span>
            <input
                className="in"
                type="file"
                accept=".pem,.crt,.cer,.key"
                onChange={(event) => void event.target.files?.[0]?.text().then(onText)}
            />
        </label>
    );
}
