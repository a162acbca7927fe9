/** One message as a reviewer reads it. It is shown as plain text, so that no markup can hide a part of it. */
import type { OpenedMessage, Problem, ReviewedEvent } from "../../../client/archive/excerpts.ts";
import type { TranslationKey } from "../../../i18n/i18n.ts";
import { dateAndTime } from "../../../model/time.ts";
import { Signer } from "../../approvals/parts.tsx";
import { useLanguage, useTranslation } from "../../useTranslation.ts";

const PROBLEMS: Record<Problem, TranslationKey> = {
    no_key: "review.noKey",
    damaged: "review.damaged",
    gone: "review.gone",
    not_for_you: "review.notForYou",
    altered: "review.altered",
};

/** Senders choose the content, so any field can have any type. */
const field = (value: unknown, name: string): unknown => (value as Record<string, unknown> | null | undefined)?.[name];

function useSummary(event: ReviewedEvent): string {
    const t = useTranslation();
    const { type, state_key, content } = event;
    // Clients differ in which of these they show, so a reviewer sees them all.
    const texts = [field(content, "m.new_content"), content]
        .flatMap((part) => ["body", "formatted_body", "filename"].map((name) => field(part, name)))
        .concat(field(field(content, "m.relates_to"), "key"))
        .filter((text) => typeof text === "string");
    if (type === "m.room.member" && typeof state_key === "string")
        return t(field(content, "membership") === "invite" ? "review.invited" : "review.joined", { user: state_key });
    return [...new Set(texts)].join("\n") || t("review.noText");
}

function Content({ event, withData }: { event: ReviewedEvent; withData: boolean }) {
    const t = useTranslation();
    return (
        <>
            <p className="rv-text" dir="auto">
                <span className="lines">{useSummary(event)}</span>
            </p>
            {withData && (
                <details className="sm">
                    <summary>{t("review.allData")}</summary>
                    <p className="rv-text mono">
                        {JSON.stringify({ type: event.type, content: event.content }, null, 2)}
                    </p>
                </details>
            )}
        </>
    );
}

export function ReviewedMessage({ message, isSelected }: { message: OpenedMessage; isSelected: boolean }) {
    const t = useTranslation();
    const language = useLanguage();
    const { sender, time, isDeleted, isUnencrypted, event, problem } = message;
    return (
        <div className={isSelected ? "rv-message selected" : "rv-message"} aria-current={isSelected || undefined}>
            <div className="row wrap sm">
                {sender && <Signer id={sender} />}
                {time && <span className="muted">{dateAndTime(time, language)}</span>}
                {!!field(event?.content, "m.new_content") && <span className="tag">{t("review.edit")}</span>}
                {isUnencrypted && <span className="tag">{t("review.unencrypted")}</span>}
                {isDeleted && <span className="tag">{t("review.deleted")}</span>}
            </div>
            {event && <Content event={event} withData={isSelected} />}
            {problem && <p className="muted">{t(PROBLEMS[problem])}</p>}
        </div>
    );
}
