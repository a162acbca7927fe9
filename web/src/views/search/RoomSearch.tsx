/** Searches one room, in the panel next to it. */
import { useDeferredValue } from "react";
import { EmptyState } from "../../design/Empty.tsx";
import { useStore } from "../../design/useStore.ts";
import { useClient } from "../ClientContext.ts";
import { searchWords } from "../quickSwitcher/quickSwitcherStore.ts";
import { Link } from "../Link.tsx";
import { PanelFrame } from "../roomPanel/PanelFrame.tsx";
import { router } from "../router.ts";
import { useTranslation } from "../useTranslation.ts";
import { SearchHits } from "./SearchHits.tsx";
import { IndexCoverage } from "./IndexCoverage.tsx";
import { SearchField } from "./SearchField.tsx";
import { useSearch } from "./useSearch.ts";
import "../people/people.css";
import "./search.css";

export default function RoomSearch({ roomId }: { roomId: string }) {
    const t = useTranslation();
    const client = useClient();
    const room = useStore(client.rooms).find((one) => one.id === roomId);
    const words = useStore(searchWords);
    const deferred = useDeferredValue(words);
    const found = useSearch({ words: deferred, room: roomId, since: 0 });
    const label = t("search.inRoom", { name: room ? `\u2068${room.name}\u2069` : "" });
    return (
        <PanelFrame title={label} onClose={() => router.go({ page: "chats", room: roomId })} flat>
            <div className="room-search">
                <SearchField label={label} words={words} onWords={(value) => searchWords.set(value)} />
                <p className="row sm">
                    <span className="dim" role="status">
                        {found.query !== "" && found.query === words && t("search.foundRoom", { count: found.total })}
                    </span>
                    <Link className="end" to={{ page: "chats", view: "search" }}>
                        {t("search.everywhere")}
                    </Link>
                </p>
            </div>
            <div className="room-hits">
                {found.partial && <p className="sm muted">{t("search.partial")}</p>}
                <SearchHits hits={found.hits} words={deferred} heads={false} />
                {found.query !== "" && found.query === words && found.hits.length === 0 && !found.partial && (
                    <EmptyState title={t("search.noneTitle")}>{t("search.noneText")}</EmptyState>
                )}
                {room?.encrypted && <IndexCoverage roomId={roomId} />}
            </div>
        </PanelFrame>
    );
}
