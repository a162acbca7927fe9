/** Creates the first administrator, and asks whether they send alerts. */
import { isWeakPassword } from "../../client/session/passwordProof.ts";
import { useState } from "react";
import { Field } from "../../design/Field.tsx";
import type { TranslationKey } from "../../i18n/i18n.ts";
import { usernameOf } from "../../model/inviteLink.ts";
import { PasswordField } from "../PasswordField.tsx";
import { useTranslation } from "../useTranslation.ts";
import { StepFrame } from "./StepFrame.tsx";
import type { StepProps } from "./stepProps.ts";

export function AdministratorStep({ suggestions, answers, error, onDone, ...frame }: StepProps) {
    const t = useTranslation();
    const [name, setName] = useState(answers.administrator.name);
    const [password, setPassword] = useState(answers.administrator.password);
    const [again, setAgain] = useState(answers.administrator.password);
    const [sendsAlerts, setSendsAlerts] = useState(answers.sendsAlerts);
    const [fault, setFault] = useState<TranslationKey | null>(error);
    const shown = fault ?? error;
    const next = async (): Promise<void> => {
        const user = usernameOf(name);
        const found =
            user === null
                ? "errors.badName"
                : password.length < suggestions.passwordMin ||
                    (await isWeakPassword(password, [name, answers.organisation]))
                  ? "errors.weakPassword"
                  : password !== again
                    ? "signin.passwordsDiffer"
                    : null;
        setFault(found);
        if (user !== null && found === null) onDone({ administrator: { name: user, password }, sendsAlerts });
    };
    const at = (key: TranslationKey): string | null => (shown === key ? t(key) : null);
    const other =
        shown !== null && !["errors.badName", "errors.weakPassword", "signin.passwordsDiffer"].includes(shown);
    return (
        <StepFrame
            {...frame}
            title={t("setup.adminTitle")}
            text={t("setup.adminText")}
            error={other ? t(shown) : null}
            onNext={next}
        >
            <Field
                label={t("signin.chooseUser")}
                hint={t("signin.userHint")}
                name="user"
                autoComplete="username"
                autoCapitalize="none"
                spellCheck={false}
                autoFocus
                value={name}
                onChange={(event) => setName(event.target.value)}
                error={at("errors.badName")}
            />
            <PasswordField
                label={t("signin.newPassword")}
                hint={t("signin.passwordHint", { count: suggestions.passwordMin })}
                name="password"
                autoComplete="new-password"
                value={password}
                onChange={(event) => setPassword(event.target.value)}
                error={at("errors.weakPassword")}
            />
            <PasswordField
                label={t("signin.passwordAgain")}
                name="again"
                autoComplete="new-password"
                value={again}
                onChange={(event) => setAgain(event.target.value)}
                error={at("signin.passwordsDiffer")}
            />
            <label className="row check">
                <input
                    type="checkbox"
                    name="sendsAlerts"
                    checked={sendsAlerts}
                    onChange={(event) => setSendsAlerts(event.target.checked)}
                />
                <span>
                    {t("setup.sendAlerts")}
                    <span className="hint">{t("setup.sendAlertsHint")}</span>
                </span>
            </label>
        </StepFrame>
    );
}
