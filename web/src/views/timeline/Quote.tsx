/** The message that a reply refers to, on one line, with a link to it. */
import type { Timeline } from "../../client/timeline/timeline.ts";
import { Name } from "../../design/Name.tsx";
import { useMessage } from "../data/useMessage.ts";
import { useTranslation } from "../useTranslation.ts";
import { MessageSummary } from "./MessageSummary.tsx";
import { showMessage } from "./showMessage.ts";

export function Quote({ eventId, timeline }: { eventId: string; timeline: Timeline }) {
    const t = useTranslation();
    const item = useMessage(timeline.roomId, eventId);
    if (item === null) return <span className="quote dim">{t("timeline.quoteGone")}</span>;
    return (
        <button
            type="button"
            className="quote ell"
            title={t("timeline.toQuoted")}
            onClick={() => void showMessage(timeline, eventId)}
        >
            {item ? (
                <>
                    <b>{item.own ? t("timeline.you") : <Name of={item.sender.name} />}</b>{" "}
                    <MessageSummary item={item} />
                </>
            ) : (
                "\u00a0"
            )}
        </button>
    );
}
