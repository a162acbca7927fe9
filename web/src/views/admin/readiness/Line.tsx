/** One answer to "Are we ready?", with the button that closes its gap. */
import { CircleAlert, CircleCheck, CircleMinus, Info } from "lucide-react";
import type { ReactNode } from "react";
import type { Finding } from "../../../client/admin/operation.ts";
import type { TranslationKey } from "../../../i18n/i18n.ts";
import { stateOf, type ReadinessState } from "../../../model/admin/readiness.ts";
import type { Route } from "../../../model/route.ts";
import { Link } from "../../Link.tsx";
import { useTranslation } from "../../useTranslation.ts";
import { AcceptGap } from "./AcceptGap.tsx";
import { ServiceLocations } from "./ServiceLocations.tsx";

export interface LineProps {
    id: string;
    /** The server's check that it stands for. */
    check?: string;
    findings?: Finding[];
    state: ReadinessState;
    title: string;
    text: ReactNode;
    /** Not shown if the line is ready. */
    step?: ReactNode;
    children?: ReactNode;
}

const LOOKS = {
    ready: [CircleCheck, "ok"],
    note: [Info, "calm"],
    accepted: [CircleMinus, "urgent"],
    gap: [CircleAlert, "critical"],
} as const;

export function Line({
    id,
    state,
    title,
    text,
    step,
    findings = [],
    children,
    reload,
}: LineProps & { reload: () => void }) {
    const t = useTranslation();
    const [Icon, tone] = LOOKS[state];
    const worst = findings.find((finding) => stateOf(finding) === state);
    return (
        <li className="adm-card" data-line={id} data-state={state}>
            <Icon className={`i l ct ${tone}`} aria-hidden="true" />
            <div className="grow">
                {state === "gap" && <span className="sr">{t("adminReadiness.gap")} </span>}
                <b>{title}</b>{" "}
                {state === "accepted" && <span className="tag urgent">{t("adminReadiness.accepted")}</span>}
                <div className="sm muted">{text}</div>
                <ServiceLocations services={findings.flatMap(({ services }) => services)} onDone={reload} />
                {children}
                {state !== "ready" && (
                    <div className="row wrap">
                        {step}
                        {worst?.nature === "gap" && <AcceptGap finding={worst} title={title} onDone={reload} />}
                        {state === "gap" && !step && worst?.runbook && (
                            <a
                                className="sm"
                                href={`/manual.html#${worst.runbook.replace(/\.md#?/, "/")}`}
                                target="_blank"
                                rel="noreferrer"
                            >
                                {t("adminReadiness.runbook")}
                            </a>
                        )}
                    </div>
                )}
            </div>
        </li>
    );
}

export function StepLink({ to, label, plain }: { to: Route; label: TranslationKey; plain?: boolean }) {
    const t = useTranslation();
    return (
        <Link to={to} className={plain ? "btn sml" : "btn pri sml"}>
            {t(label)}
        </Link>
    );
}
