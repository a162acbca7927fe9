/** Asks for the organisation and the server's name, which can never change. */
import { useState } from "react";
import { Field } from "../../design/Field.tsx";
import { isDomain, isServerName, serverNameOf } from "../../model/serverName.ts";
import { useTranslation } from "../useTranslation.ts";
import { StepFrame } from "./StepFrame.tsx";
import type { StepProps } from "./stepProps.ts";

export function NameStep({ suggestions, answers, error, onDone, ...frame }: StepProps) {
    const t = useTranslation();
    const [organisation, setOrganisation] = useState(answers.organisation);
    // The machine's own name is only a suggestion if it is a domain.
    const [typed, setTyped] = useState(
        answers.serverName || (isDomain(suggestions.hostName) ? suggestions.hostName : ""),
    );
    const [localOnly, setLocalOnly] = useState(false);
    const [asked, setAsked] = useState(false);
    const name = serverNameOf(typed);
    const isValid = isServerName(name);
    const questionable = isValid && !isDomain(name);
    const next = (): void => {
        setAsked(true);
        if (isValid && (!questionable || localOnly)) onDone({ organisation, serverName: name });
    };
    const fault = asked && (!isValid ? t("setup.badServerName") : questionable && !localOnly);
    return (
        <StepFrame {...frame} title={t("setup.nameTitle")} onNext={next}>
            <Field
                label={t("setup.organisation")}
                hint={t("setup.organisationHint")}
                name="organisation"
                autoComplete="organization"
                autoFocus
                maxLength={100}
                value={organisation}
                onChange={(event) => setOrganisation(event.target.value)}
            />
            <Field
                label={t("setup.serverName")}
                hint={t("setup.serverNameHint", { address: `@anna:${name || "example.org"}` })}
                name="serverName"
                autoComplete="off"
                autoCapitalize="none"
                spellCheck={false}
                value={typed}
                onChange={(event) => setTyped(event.target.value)}
                error={fault === true ? t("setup.localNameNeeded") : fault || (error && t(error))}
            />
            <p className="notice urgent">{t("setup.serverNameForever")}</p>
            {questionable && (
                <label className="row check">
                    <input
                        type="checkbox"
                        name="localOnly"
                        checked={localOnly}
                        onChange={(event) => setLocalOnly(event.target.checked)}
                    />
                    <span>
                        {t("setup.localName")}
                        <span className="hint">{t("setup.localNameHint", { name })}</span>
                    </span>
                </label>
            )}
        </StepFrame>
    );
}
