/** Critical messages of all rooms, above every page until this user confirms them. */
import { OctagonAlert } from "lucide-react";
import { reactionContent } from "../../model/compose.ts";
import { cleanLines } from "../../model/names.ts";
import { plainText } from "../../model/plainText.ts";
import { ACKNOWLEDGEMENT } from "../../model/reactions.ts";
import type { RoomSummary } from "../../model/roomSummary.ts";
import { clockTime } from "../../model/time.ts";
import { Button } from "../../design/Button.tsx";
import { Name } from "../../design/Name.tsx";
import { useStore } from "../../design/useStore.ts";
import { useClient } from "../ClientContext.ts";
import { useMessage } from "../data/useMessage.ts";
import { Link } from "../Link.tsx";
import { MessageSummary } from "../timeline/MessageSummary.tsx";
import { useLanguage, useTranslation } from "../useTranslation.ts";
import { useOutbox } from "../state/connection.ts";

const SHOWN_MAX = 3;
const TEXT_MAX = 300;
const LINES_MAX = 4;

export function CriticalMessages() {
    const client = useClient();
    const rooms = useStore(client.rooms);
    // A confirmation counts as soon as it is on this device.
    const confirmed = new Set(
        useOutbox().items.map((item) => (item.content["m.relates_to"] as { event_id?: string } | undefined)?.event_id),
    );
    const waiting = rooms.flatMap((room) =>
        room.critical && !room.fromCache && !confirmed.has(room.critical.eventId)
            ? [{ room, message: room.critical }]
            : [],
    );
    return (
        <div role="alert">
            {waiting.slice(0, SHOWN_MAX).map(({ room, message }) => (
                <CriticalMessage key={message.eventId} room={room} eventId={message.eventId} />
            ))}
        </div>
    );
}

function CriticalMessage({ room, eventId }: { room: RoomSummary; eventId: string }) {
    const t = useTranslation();
    const language = useLanguage();
    const client = useClient();
    const item = useMessage(room.id, eventId);
    if (!item || item.content.type === "deleted") return null;

    const { content, sender, at } = item;
    const caption = "caption" in content && content.caption ? plainText(content.caption, content.captionHtml) : null;
    const text = content.type === "text" ? plainText(content.body, content.html) : caption;
    const confirm = (): void =>
        void client.messages.send(room.id, "m.reaction", reactionContent(eventId, ACKNOWLEDGEMENT));

    return (
        <section className="critical-message" aria-label={t("timeline.critical")}>
            <OctagonAlert className="i l" aria-hidden="true" />
            <div className="grow">
                <p className="sm">
                    <b>{t("timeline.critical")}</b> ·{" "}
                    {sender.name !== room.name && (
                        <>
                            <Name of={sender.name} />,{" "}
                        </>
                    )}
                    <Link to={{ page: "chats", room: room.id, event: eventId }}>
                        <Name of={room.name} />
                    </Link>
                    , {clockTime(at, language)} {item.edited && t("timeline.edited")}
                </p>
                <p className="text" dir="auto">
                    <span className="lines">
                        {text ? cleanLines(text, TEXT_MAX, LINES_MAX) : <MessageSummary item={item} />}
                    </span>
                </p>
            </div>
            <Button onClick={confirm}>{t("timeline.understood")}</Button>
        </section>
    );
}
