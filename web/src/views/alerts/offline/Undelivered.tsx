/** Says plainly which answers, locations and ticks nobody has received. */
import type { QueuedAction } from "../../../client/alerts/actionQueue.ts";
import { Button } from "../../../design/Button.tsx";
import { Name } from "../../../design/Name.tsx";
import { useStore } from "../../../design/useStore.ts";
import type { TranslationKey } from "../../../i18n/i18n.ts";
import { useQueue } from "../../data/useAlerts.ts";
import { useConnectionStatus } from "../../state/connection.ts";
import { useTranslation } from "../../useTranslation.ts";
import { EmergencyCall } from "./EmergencyCall.tsx";

const WAITING_TEXTS = {
    answer: "alerts.answerWaits",
    location: "alerts.locationWaits",
    tick: "alerts.ticksWait",
} as const;

/** The actions that are overdue or refused: all, or those of one alert or incident. */
export function useUndelivered(subject?: string): QueuedAction[] {
    const isOffline = useConnectionStatus().state === "offline";
    return useStore(useQueue()).filter((one) => (one.isDelayed || isOffline) && (!subject || one.subject === subject));
}

function reasonOf({ kind, refusal }: QueuedAction): TranslationKey {
    if (refusal === "superseded") return "alerts.refusedSuperseded";
    if (refusal === "ended" && kind === "answer") return "alerts.refusedEnded";

    return kind === "tick" ? "alerts.refusedTick" : "alerts.refusedOther";
}

export function Undelivered({ subject }: { subject?: string }) {
    const t = useTranslation();
    const queue = useQueue();
    const actions = useUndelivered(subject);
    if (actions.length === 0) return null;

    const waiting = actions.filter(({ refusal }) => !refusal);
    const refused = actions.filter(({ refusal }) => refusal);
    const sentences = new Set(waiting.map(({ kind, text }) => t(WAITING_TEXTS[kind], { text })));

    return (
        <div className="al-note critical al-undelivered" role="alert">
            <div>
                {[...sentences].map((sentence) => (
                    <p key={sentence} className="b">
                        {sentence}
                    </p>
                ))}
                {waiting.length > 0 && (
                    <p className="sm">
                        {t(waiting.some((one) => one.isUnsaved) ? "alerts.waitsUnsaved" : "alerts.waitsText")}
                    </p>
                )}
                {refused.map((action) => (
                    <div key={action.id} className="row">
                        <p className="grow">
                            <b>{t("alerts.refused", { text: action.text })}</b> (<Name of={action.title} />){" "}
                            {t(reasonOf(action))}
                        </p>
                        <Button size="small" onClick={() => void queue.remove(action.id)}>
                            {t("timeline.understood")}
                        </Button>
                    </div>
                ))}
            </div>
            <EmergencyCall />
        </div>
    );
}
