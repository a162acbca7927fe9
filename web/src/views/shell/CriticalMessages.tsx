/** Critical messages of all rooms, above every page until this user confirms them. */
import { OctagonAlert } from "lucide-react";
import { reactionContent } from "../../model/compose.ts";
import { ACKNOWLEDGEMENT } from "../../model/reactions.ts";
import { clockTime } from "../../model/time.ts";
import { Button } from "../../design/Button.tsx";
import { Name } from "../../design/Name.tsx";
import { useStore } from "../../design/useStore.ts";
import { useClient } from "../ClientContext.ts";
import { Link } from "../Link.tsx";
import { useLanguage, useTranslation } from "../useTranslation.ts";
import { useOutbox } from "../state/connection.ts";

const SHOWN_MAX = 3;

export function CriticalMessages() {
    const t = useTranslation();
    const language = useLanguage();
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
                <section key={message.eventId} className="critical-message" aria-label={t("timeline.critical")}>
                    <OctagonAlert className="i l" aria-hidden="true" />
                    <div className="grow">
                        <p className="sm">
                            <b>{t("timeline.critical")}</b> ·{" "}
                            {message.sender !== room.name && (
                                <>
                                    <Name of={message.sender} />,{" "}
                                </>
                            )}
                            <Link to={{ page: "chats", room: room.id, event: message.eventId }}>
                                <Name of={room.name} />
                            </Link>
                            , {clockTime(message.at, language)}
                        </p>
                        <p className="text" dir="auto">
                            {message.text}
                        </p>
                    </div>
                    <Button
                        onClick={() =>
                            void client.messages.send(
                                room.id,
                                "m.reaction",
                                reactionContent(message.eventId, ACKNOWLEDGEMENT),
                            )
                        }
                    >
                        {t("timeline.understood")}
                    </Button>
                </section>
            ))}
        </div>
    );
}
