/** What the search of encrypted rooms has covered, and buttons to cover more. */
import { Lock } from "lucide-react";
import { serverNow } from "../../client/serverTime.ts";
import { messageSearchOf } from "../../client/search/messageSearch.ts";
import { longDate } from "../../model/time.ts";
import { useStore } from "../../design/useStore.ts";
import { useClient } from "../ClientContext.ts";
import { useLanguage, useTranslation } from "../useTranslation.ts";

/** Without `roomId`, it is about all rooms. */
export function IndexCoverage({ roomId }: { roomId?: string }) {
    const t = useTranslation();
    const client = useClient();
    const language = useLanguage();
    const { indexer } = messageSearchOf(client);
    const view = useStore(indexer);
    const locked = roomId ? (view.locked[roomId] ?? 0) : Object.values(view.locked).reduce((sum, one) => sum + one, 0);
    const hasFailed = roomId ? view.failed.includes(roomId) : view.failed.length > 0;

    const limits = [
        view.since > 0 && t("search.local", { date: longDate(view.since, serverNow(), language) }),
        locked > 0 && t("search.locked", { count: locked }),
        hasFailed && t("search.notLoaded"),
    ].filter(Boolean);
    const words = view.reading ? t("search.reading", { count: view.size }) : limits.join(" ") || t("search.localAll");

    return (
        <div className="reach sm muted">
            <Lock className="i s" aria-hidden="true" />
            <span>
                <span role="status">{words}</span>{" "}
                {(locked > 0 || hasFailed) && !view.reading && (
                    <button type="button" className="as-link" onClick={() => void indexer.retry()}>
                        {t("search.retry")}
                    </button>
                )}{" "}
                {view.hasOlder && !view.reading && (
                    <button type="button" className="as-link" onClick={() => void indexer.readOlder()}>
                        {t("search.older")}
                    </button>
                )}
            </span>
        </div>
    );
}
