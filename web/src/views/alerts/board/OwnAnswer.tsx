/** Those who follow an alert can be among its recipients, and answer it on the board. */
import type { InboxEntry } from "../../../client/alerts/api.ts";
import { Button } from "../../../design/Button.tsx";
import { ErrorText } from "../../ErrorLine.tsx";
import { useTranslation } from "../../useTranslation.ts";
import { useAlertAction, useInboxStore, useSeen } from "../../data/useAlerts.ts";

export function OwnAnswer({ entry }: { entry: InboxEntry }) {
    const t = useTranslation();
    const inbox = useInboxStore();
    const action = useAlertAction();
    const { id, answers } = entry.alert;
    useSeen(entry);
    return (
        <div className="row wrap al-own" role="group" aria-label={t("alerts.ownAnswerMissing")}>
            <p className="b">{t("alerts.ownAnswerMissing")}</p>
            {answers.map((answer, index) => (
                <Button
                    key={answer}
                    disabled={action.busy}
                    onClick={() => action.run(() => inbox.answer(id, index + 1))}
                >
                    {answer}
                </Button>
            ))}
            {action.error && <ErrorText text={`${t("alerts.answerFailed")} ${action.error}`} />}
        </div>
    );
}
