/** A step of the setup: title, questions, and the buttons Back and Next. */
import { useEffect, type ReactNode } from "react";
import { Button } from "../../design/Button.tsx";
import { useTranslation } from "../useTranslation.ts";
import { SetupFrame } from "./SetupFrame.tsx";
import type { StepProps } from "./stepProps.ts";

interface Props extends Pick<StepProps, "position" | "busy" | "onBack"> {
    title: string;
    text?: string;
    /** An error that belongs to no field. */
    error?: string | null;
    /** The server's explanation of the error. */
    detail?: string;
    onNext: () => void;
    children: ReactNode;
}

const focus = (selector: string): void => document.querySelector<HTMLElement>(`.setup ${selector}`)?.focus();

export function StepFrame({ title, text, error, detail, position, busy, onBack, onNext, children }: Props) {
    const t = useTranslation();
    const last = position.step === position.steps;
    // In steps without a text field, Enter accepts the selected choice.
    useEffect(() => {
        if (document.activeElement === document.body) focus("input:checked");
    }, []);
    const submit = (): void => {
        onNext();
        requestAnimationFrame(() => focus('[aria-invalid="true"]'));
    };
    return (
        <SetupFrame onSubmit={submit}>
            <div>
                <p className="sm muted">{t("setup.step", { ...position })}</p>
                <h1>{title}</h1>
                {text && <p className="muted lead">{text}</p>}
            </div>
            {children}
            {error && (
                <p className="notice critical" role="alert">
                    {error}
                </p>
            )}
            {error && detail && (
                <p className="sm muted mono setup-detail" lang="en">
                    {detail}
                </p>
            )}
            <div className="actions">
                {onBack && (
                    <Button size="big" onClick={onBack} disabled={busy}>
                        {t("setup.back")}
                    </Button>
                )}
                <Button variant="primary" size="big" type="submit" busy={busy} disabled={busy}>
                    {busy ? t("setup.busy") : t(last ? "setup.finish" : "setup.next")}
                </Button>
            </div>
        </SetupFrame>
    );
}
