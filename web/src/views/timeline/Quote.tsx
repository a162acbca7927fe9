/** The message that a reply refers to, on one line, with a link to it. */
import { useEffect, useState } from "react";
import type { Timeline } from "../../client/timeline/timeline.ts";
import type { MessageItem } from "../../model/timeline.ts";
import { Name } from "../../design/Name.tsx";
import { useStore } from "../../design/useStore.ts";
import { useClient } from "../ClientContext.ts";
import { useTranslation } from "../useTranslation.ts";
import { MessageSummary } from "./MessageSummary.tsx";
import { showMessage } from "./showMessage.ts";

export function useMessage(timeline: Timeline, eventId: string): MessageItem | null | undefined {
    const client = useClient();
    const ignoring = useStore(client.messages.ignoreListVersion);
    const [found, setFound] = useState<MessageItem | null | undefined>(undefined);
    useEffect(() => {
        let gone = false;
        void client.messages.message(timeline.roomId, eventId).then((item) => !gone && setFound(item));
        return () => {
            gone = true;
        };
    }, [client, timeline, eventId, ignoring]);
    return found;
}

export function Quote({ eventId, timeline }: { eventId: string; timeline: Timeline }) {
    const t = useTranslation();
    const item = useMessage(timeline, eventId);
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
