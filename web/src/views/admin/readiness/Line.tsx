/** One answer to "Are we ready?", with the button that closes its gap. */
import { CircleAlert, CircleCheck, Info } from "lucide-react";
import type { ReactNode } from "react";
import type { TranslationKey } from "../../../i18n/i18n.ts";
import type { Route } from "../../../model/route.ts";
import { Link } from "../../Link.tsx";
import { useTranslation } from "../../useTranslation.ts";

export interface LineProps {
    id: string;
    /** A note is worth knowing, but is no gap. */
    state: "ready" | "note" | "gap";
    title: string;
    text: string;
    /** Not shown if the line is ready. */
    step?: ReactNode;
}

const LOOKS = { ready: [CircleCheck, "ok"], note: [Info, "calm"], gap: [CircleAlert, "critical"] } as const;

export function Line({ id, state, title, text, step }: LineProps) {
    const t = useTranslation();
    const [Icon, tone] = LOOKS[state];
    return (
        <li className="adm-card" data-line={id} data-state={state}>
            <Icon className={`i l ct ${tone}`} aria-hidden="true" />
            <div className="grow">
                {state === "gap" && <span className="sr">{t("adminReadiness.gap")} </span>}
                <b>{title}</b>
                <div className="sm muted">{text}</div>
            </div>
            {state !== "ready" && step}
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
