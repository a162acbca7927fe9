/** A message of a source, with its outcome and the reason for it. */
import type { ReactNode } from "react";
import type { Schemas } from "../../../../client/alerts/api.ts";
import { dateAndTime } from "../../../../model/time.ts";
import { useLanguage, useTranslation } from "../../../useTranslation.ts";
import { OUTCOMES, REASONS } from "./labels.ts";

interface Props {
    entry: Schemas["SourceInboxEntry"];
    /** In a preview: its outcome without the rule. */
    before?: Schemas["MessageOutcome"];
    children?: ReactNode;
}

export function MessageCard({ entry: { at, message, outcome, verdict }, before = outcome, children }: Props) {
    const t = useTranslation();
    const language = useLanguage();
    const origin = verdict.rule?.startsWith("standard:") ? "sources.byStandardRule" : "sources.byRule";

    return (
        <article className={`al-note ${OUTCOMES[outcome].tone}`} aria-label={message.subject}>
            <div className="row">
                <b className="grow">
                    <bdi>{message.subject}</bdi>
                </b>
                {children}
            </div>
            <p className="sm">
                {before !== outcome && `${t(OUTCOMES[before].label)} → `}
                <b>{t(OUTCOMES[outcome].label)}</b> · {t(REASONS[verdict.reason], { problem: verdict.problem ?? "" })}
            </p>
            <p className="sm">
                {[dateAndTime(at, language), verdict.rule && t(origin), message.sender].filter(Boolean).join(" · ")}
            </p>
            {message.text && (
                <details className="sm">
                    <summary>{t("sources.text")}</summary>
                    <p className="al-lines">
                        <span className="lines">{message.text}</span>
                    </p>
                </details>
            )}
        </article>
    );
}
