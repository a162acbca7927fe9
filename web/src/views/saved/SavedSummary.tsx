/** A saved message in short: sender, room, time, and the beginning of its text. */
import { serverNow } from "../../client/serverTime.ts";
import type { SavedMessage } from "../../model/saved.ts";
import { listTime } from "../../model/time.ts";
import { Name } from "../../design/Name.tsx";
import { useRoom } from "../rooms/useRoom.ts";
import { MessageSummary } from "../timeline/MessageSummary.tsx";
import { useMessage } from "../data/useMessage.ts";
import { useLanguage, useTranslation } from "../useTranslation.ts";

export function SavedSummary({ one }: { one: SavedMessage }) {
    const t = useTranslation();
    const language = useLanguage();
    const item = useMessage(one.roomId, one.eventId);
    const room = useRoom(one.roomId);
    if (item === undefined) return <span>{"\u00a0"}</span>;
    if (item === null) return <span className="dim">{t("timeline.notFound")}</span>;
    return (
        <>
            <span className="sm">
                <b>{item.own ? t("timeline.you") : <Name of={item.sender.name} />}</b>
                {room && room.kind === "room" && (
                    <span className="dim">
                        {" "}
                        · <Name of={room.name} />
                    </span>
                )}
                <span className="dim"> · {listTime(item.at, serverNow(), language)}</span>
            </span>
            <span className="saved-text">
                <MessageSummary item={item} />
            </span>
        </>
    );
}
