/** One answer to "Are we ready?", with the button that closes its gap. */
import { CircleAlert, CircleCheck, CircleMinus, Info, TriangleAlert } from "lucide-react";
import { useState, type ReactNode } from "react";
import type { Finding } from "../../../client/admin/operation.ts";
import { Button } from "../../../design/Button.tsx";
import type { TranslationKey } from "../../../i18n/i18n.ts";
import { stateOf, type ReadinessState } from "../../../model/admin/readiness.ts";
import type { Route } from "../../../model/route.ts";
import { Link } from "../../Link.tsx";
import { useTranslation } from "../../useTranslation.ts";
import { AcceptGap } from "./AcceptGap.tsx";
import { remedyOf } from "./remedies.ts";
import { ServiceLocations } from "./ServiceLocations.tsx";

/** The button that leads to the remedy. Only that of the next thing to do is primary. */
export type Step = (isPrimary: boolean) => ReactNode;

export interface LineProps {
    id: string;
    /** The server's check that it stands for. */
    check?: string;
    findings?: Finding[];
    state: ReadinessState;
    /** Something does not work now, so the line is never folded. */
    isFailing?: boolean;
    /** The title does not say what is wrong, so the text is always shown. */
    needsText?: boolean;
    title: string;
    text: ReactNode;
    /** Without it, the line leads to the remedy of its check. */
    step?: Step;
    children?: ReactNode;
}

const LOOKS = {
    ready: [CircleCheck, "ok"],
    note: [Info, "calm"],
    accepted: [CircleMinus, "urgent"],
    gap: [TriangleAlert, "urgent"],
    failing: [CircleAlert, "critical"],
} as const;

export function Line({ isNext = false, reload, ...line }: LineProps & { isNext?: boolean; reload: () => void }) {
    const t = useTranslation();
    const [deciding, setDeciding] = useState<Finding | null>(null);
    const { id, check = "", state, isFailing, needsText, title, text, findings = [] } = line;
    const [Icon, tone] = LOOKS[isFailing ? "failing" : state];
    const worst = findings.find((finding) => stateOf(finding) === state);

    const services = findings.flatMap((finding) => finding.services);
    const hasQuestion = services.some(({ inside }) => inside === null);
    const isBrief = state === "gap" && !(isNext || isFailing || needsText || hasQuestion);

    const { page, manual } = remedyOf(worst ?? { id, check, runbook: "" });
    const step = line.step ?? (page && stepLink(page, "adminReadiness.fix"));

    const heading = (
        <>
            <b>{title}</b>{" "}
            {worst?.without_internet && <span className="tag">{t("adminReadiness.withoutInternet")}</span>}{" "}
            {isFailing && <span className="tag critical">{t("adminReadiness.failing")}</span>}
        </>
    );
    const explanation = (
        <>
            <div className="sm muted">{text}</div>
            <ServiceLocations services={services} onDone={reload} />
            {worst?.nature === "gap" && state !== "ready" && (
                <Button variant="plain" size="small" className="flush accept" onClick={() => setDeciding(worst)}>
                    {t(worst.accepted ? "adminReadiness.reopen" : "adminReadiness.accept")}
                </Button>
            )}
        </>
    );

    return (
        <li className={isNext ? `card adm-card next tone ${tone}` : "card adm-card"} data-line={id} data-state={state}>
            <Icon className={`i l ct ${tone}`} aria-hidden="true" />
            <div className="grow">
                {isNext && <p className="sm">{t("adminReadiness.next")}</p>}
                {isBrief ? (
                    <details className="brief">
                        <summary>{heading}</summary>
                        {explanation}
                    </details>
                ) : (
                    <>
                        {heading}
                        {explanation}
                    </>
                )}
                {line.children}
            </div>
            {state !== "ready" && (
                <div className="row wrap remedy">
                    {step?.(isNext)}
                    {(!step || isFailing || needsText) && (
                        <a
                            className={buttonClass(isNext && !step)}
                            href={`/manual.html#${manual}`}
                            target="_blank"
                            rel="noreferrer"
                        >
                            {t("adminReadiness.runbook")}
                        </a>
                    )}
                </div>
            )}
            {deciding && (
                <AcceptGap finding={deciding} title={title} onDone={reload} onClose={() => setDeciding(null)} />
            )}
        </li>
    );
}

const buttonClass = (isPrimary: boolean): string => (isPrimary ? "btn pri sml" : "btn sml");

function StepLink({ to, label, isPrimary }: { to: Route; label: TranslationKey; isPrimary: boolean }) {
    const t = useTranslation();
    return (
        <Link to={to} className={buttonClass(isPrimary)}>
            {t(label)}
        </Link>
    );
}

export function stepLink(to: Route, label: TranslationKey): Step {
    return (isPrimary) => <StepLink to={to} label={label} isPrimary={isPrimary} />;
}
