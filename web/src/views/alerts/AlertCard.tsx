/** How an alert looks. Severities differ in colour, symbol and word; a drill has its own colour and frame. */
import { GraduationCap, Info, OctagonAlert, TriangleAlert, VolumeX } from "lucide-react";
import type { ReactNode } from "react";
import type { Schemas, Summary } from "../../client/alerts/api.ts";
import { Name } from "../../design/Name.tsx";
import { clockTime, dateAndTime } from "../../model/time.ts";
import { Trans } from "../Trans.tsx";
import { useTranslation, useLanguage } from "../useTranslation.ts";
import { SEVERITY_LABELS, ENDING_LABELS } from "../parts/alertLabels.ts";

type Kind = Pick<Summary, "severity" | "drill">;

const ICONS = { information: Info, urgent: TriangleAlert, critical: OctagonAlert };

/** The class with the colours of an alert. */
export const toneOf = ({ severity, drill }: Kind): string =>
    drill ? "drill" : severity === "information" ? "info" : severity;

export function SeverityIcon({ of }: { of: Kind }) {
    const t = useTranslation();
    const Icon = of.drill ? GraduationCap : ICONS[of.severity];
    return (
        <span className={`sev ${toneOf(of)}`} role="img" aria-label={t(SEVERITY_LABELS[of.severity])}>
            <Icon className="i" aria-hidden="true" />
        </span>
    );
}

export function AlertTitle({ of }: { of: { title: ReactNode; drill: boolean } }) {
    const t = useTranslation();
    return (
        <>
            {of.drill && `${t("alerts.drillMark")} · `}
            <bdi>{of.title}</bdi>
        </>
    );
}

/** The newest comes first, because it may overrule all that follows. */
export function UpdateList({ updates }: Pick<Summary, "updates">) {
    const t = useTranslation();
    const language = useLanguage();

    return (
        <div className="al-updates" aria-live="polite">
            {[...updates.entries()].reverse().map(([number, { text, at, by }]) => (
                <div key={number} className="al-note urgent">
                    <p className="sm">
                        {t("alerts.update")} · {clockTime(at, language)}
                        {by && (
                            <>
                                {" "}
                                · <Name of={by} />
                            </>
                        )}
                    </p>
                    <p className="al-text b" dir="auto">
                        <span className="lines">{text}</span>
                    </p>
                </div>
            ))}
        </div>
    );
}

type Content = Kind & Record<"title" | "text", ReactNode> & Partial<Pick<Summary, "updates" | "silent" | "language">>;

export function AlertHead({ of, children }: { of: Content; children?: ReactNode }) {
    const t = useTranslation();
    const Icon = ICONS[of.severity];
    return (
        <div className={`al-head ${toneOf(of)}`}>
            <p className="row b">
                <Icon className="i l" aria-hidden="true" />
                {t(SEVERITY_LABELS[of.severity])}
                {of.silent && (
                    <>
                        <VolumeX className="i l" aria-hidden="true" />
                        {t("alerts.silentMark")}
                    </>
                )}
            </p>
            <h2 tabIndex={-1} lang={of.language}>
                <AlertTitle of={of} />
            </h2>
            {of.updates && <UpdateList updates={of.updates} />}
            {of.text && (
                <p className="al-text" dir="auto" lang={of.language}>
                    <span className="lines">{of.text}</span>
                </p>
            )}
            {children}
        </div>
    );
}

export function SentBy({ alert, deputyOf }: { alert: Summary; deputyOf?: Schemas["Person"] | null }) {
    const t = useTranslation();
    const language = useLanguage();
    return (
        <p className="sm">
            <Name of={alert.sender.name} /> · {dateAndTime(alert.raised_at, language)}
            {alert.journaled && ` · ${t("alerts.journaled")}`}
            {deputyOf && (
                <>
                    {" "}
                    · <Trans of="alerts.deputyOf" name={<Name of={deputyOf.name} />} />
                </>
            )}
        </p>
    );
}

/** Says that an alert is over, or needs no more answers. */
export function AlertState({ alert: { closure, filled } }: { alert: Summary }) {
    const t = useTranslation();
    const language = useLanguage();
    if (!closure) return filled && <p className="al-note ok">{t("alerts.filled")}</p>;
    return (
        <p className="al-note offline">
            <b>{t(ENDING_LABELS[closure.ending])}</b> · {dateAndTime(closure.at, language)}
            {closure.note && (
                <>
                    {" "}
                    · <bdi>{closure.note}</bdi>
                </>
            )}
        </p>
    );
}
