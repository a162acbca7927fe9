/** Those who follow an alert can be among its recipients, and answer it on the board. */
import type { InboxEntry } from "../../../client/alerts/api.ts";
import { Button } from "../../../design/Button.tsx";
import { useAnswerButton } from "../offline/useAnswer.ts";
import { useTranslation } from "../../useTranslation.ts";
import { useSeen } from "../../data/useAlerts.ts";

export function OwnAnswer({ entry }: { entry: InboxEntry }) {
    const t = useTranslation();
    const answerButton = useAnswerButton(entry.alert);
    const { answers } = entry.alert;
    useSeen(entry);
    return (
        <div className="row wrap al-own" role="group" aria-label={t("alerts.ownAnswerMissing")}>
            <p className="b">{t("alerts.ownAnswerMissing")}</p>
            {answers.map((answer, index) => (
                <Button key={answer} {...answerButton(index + 1)}>
                    {answer}
                </Button>
            ))}
        </div>
    );
}
