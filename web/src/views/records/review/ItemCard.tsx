/** An item of the review queue: why it was selected, the message with its context, and the decision. */
import { useState } from "react";
import type { Reasons } from "../../../client/archive/excerpts.ts";
import { isOpened, type OpenedItem, type Outcome, type ReviewQueue } from "../../../client/archive/review.ts";
import { Button } from "../../../design/Button.tsx";
import { Field } from "../../../design/Field.tsx";
import { Name } from "../../../design/Name.tsx";
import { dateAndTime } from "../../../model/time.ts";
import { FormDialog } from "../../parts/controls.tsx";
import { Signer } from "../../approvals/parts.tsx";
import { ErrorLine } from "../../ErrorLine.tsx";
import { useLanguage, useTranslation } from "../../useTranslation.ts";
import { ReviewedMessage } from "./ReviewedMessage.tsx";
import { useServerData } from "../../data/useServerData.ts";
import { alertsApiOf } from "../../data/useAlerts.ts";

const NOTE_CHARS_MAX = 1_000;

interface Props {
    queue: ReviewQueue;
    item: OpenedItem;
}

export function ItemCard({ queue, item }: Props) {
    const t = useTranslation();
    const language = useLanguage();
    const [showsContext, setShowsContext] = useState(false);
    const [outcome, setOutcome] = useState<Outcome | null>(null);
    const { opened, decision } = item;
    return (
        <section className="card al-box al-narrow">
            <h2 className="ell">
                <Name of={item.room_name || t("review.unnamedRoom")} />
            </h2>
            {opened?.reasons && <ReasonTags reasons={opened.reasons} />}
            {!opened?.sender && <Signer id={item.sender} />}
            {!opened && <p className="muted">{t("review.notForYou")}</p>}
            {opened &&
                (showsContext ? (
                    <Context queue={queue} item={item} />
                ) : (
                    <ReviewedMessage message={opened} isSelected />
                ))}
            {item.left_out > 0 && <p className="al-note urgent">{t("review.leftOut", { count: item.left_out })}</p>}
            {decision && (
                <div>
                    <p className="sm">
                        <b>{t(decision.outcome === "cleared" ? "review.clearedBy" : "review.escalatedBy")}</b>{" "}
                        <Signer id={decision.user_id} /> · {dateAndTime(decision.decided_at_ms, language)}
                    </p>
                    {opened?.note && <p className="rv-text">{opened.note}</p>}
                </div>
            )}
            <div className="row wrap">
                {!decision && isOpened(item) && (
                    <Button size="small" onClick={() => setOutcome("cleared")}>
                        {t("review.clear")}
                    </Button>
                )}
                {!decision && (
                    <Button size="small" onClick={() => setOutcome("escalated")}>
                        {t("review.escalate")}
                    </Button>
                )}
                {isOpened(item) && (
                    <Button size="small" aria-expanded={showsContext} onClick={() => setShowsContext(!showsContext)}>
                        {t(showsContext ? "review.hideContext" : "review.showContext")}
                    </Button>
                )}
            </div>
            {outcome && <DecisionDialog queue={queue} item={item} outcome={outcome} onClose={() => setOutcome(null)} />}
        </section>
    );
}

function ReasonTags({ reasons }: { reasons: Reasons }) {
    const t = useTranslation();
    const labels = [
        ...reasons.words.map((word) => t("review.word", word)),
        reasons.is_outside_contact && t("review.outsideContact"),
        reasons.is_edit && t("review.editOfItem"),
        reasons.is_unreadable && t("review.unreadable"),
        reasons.is_sample && t("review.sample"),
    ];
    return (
        <div className="row wrap rv-reasons">
            {[...new Set(labels)].map(
                (label) =>
                    label && (
                        <span key={label} className="tag info">
                            {label}
                        </span>
                    ),
            )}
        </div>
    );
}

function Context({ queue, item }: Props) {
    const { value, error } = useServerData(alertsApiOf, ["review context", item.item_id], () =>
        queue.context(item.item_id),
    );
    const messages = value ?? (item.opened ? [item.opened] : []);
    return (
        <div>
            <ErrorLine error={error} />
            {messages.map((message) => (
                <ReviewedMessage
                    key={message.position}
                    message={message}
                    isSelected={message.position === item.item_id}
                />
            ))}
        </div>
    );
}

function DecisionDialog({ queue, item, outcome, onClose }: Props & { outcome: Outcome; onClose: () => void }) {
    const t = useTranslation();
    const [note, setNote] = useState("");
    const clears = outcome === "cleared";
    const label = t(clears ? "review.clear" : "review.escalate");
    const needsNote = isOpened(item) && !(clears && item.is_readable);
    return (
        <FormDialog
            title={label}
            label={label}
            disabled={needsNote && !note.trim()}
            submit={() => queue.decide(item, outcome, note)}
            onClose={onClose}
        >
            <p>{t(clears ? "review.clearHint" : "review.escalateHint")}</p>
            {isOpened(item) && (
                <Field
                    label={t(needsNote ? "review.note" : "review.optionalNote")}
                    hint={t("review.noteHint")}
                    maxLength={NOTE_CHARS_MAX}
                    value={note}
                    onChange={(event) => setNote(event.target.value)}
                />
            )}
        </FormDialog>
    );
}
