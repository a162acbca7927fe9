/** A rota in which the user is on duty: the handover that waits for her, and the open questions. */
import type { Schemas } from "../../../client/alerts/api.ts";
import { shiftFormat } from "../../../client/alerts/rotas.ts";
import { Button } from "../../../design/Button.tsx";
import { ErrorText } from "../../ErrorLine.tsx";
import { Link } from "../../Link.tsx";
import { useAlertAction } from "../../data/useAlerts.ts";
import { useLanguage, useTranslation } from "../../useTranslation.ts";

type Duty = Schemas["OwnDuty"];

export const hasOpenMatters = (duty: Duty): boolean => !!duty.handed_over_at || duty.questions.length > 0;

export function DutyCard({ duty }: { duty: Duty }) {
    const t = useTranslation();
    const format = shiftFormat(useLanguage());
    const action = useAlertAction();

    return (
        <section className="card al-box al-narrow">
            <h2>{t(duty.handed_over_at ? "problems.handover" : "problems.questions", { name: duty.name })}</h2>
            {duty.note && (
                <div className="al-note info">
                    <b>
                        {t("onCall.note")} · <bdi>{duty.note.by.name}</bdi>
                    </b>
                    <p className="al-lines">
                        <span className="lines">{duty.note.text}</span>
                    </p>
                </div>
            )}
            {duty.alerts.map(({ id, title }) => (
                <p key={id}>
                    <bdi>{title}</bdi>
                </p>
            ))}
            {duty.questions.map(({ room_id, asker, since }) => (
                <p key={room_id}>
                    <Link to={{ page: "chats", room: room_id }}>
                        {t("problems.questionFrom", { name: asker.name })}
                    </Link>{" "}
                    <span className="sm muted">{format.format(since)}</span>
                </p>
            ))}
            {action.error && <ErrorText text={action.error} />}
            {duty.handed_over_at && (
                <div className="row wrap">
                    <Button
                        variant="primary"
                        disabled={action.busy}
                        onClick={() => action.run((api) => api.acceptHandover(duty.id))}
                    >
                        {t("problems.takeOver")}
                    </Button>
                    <p className="hint">{t("problems.takeOverHint")}</p>
                </div>
            )}
        </section>
    );
}
